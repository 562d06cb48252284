package describe

import (
	"encoding/json"
	"slices"
	"strings"

	"chaosctl/describe/internal/jq"
)

// WithUnsent calls a function while each acknowledged operation has a twin that was never sent. To an invariant, the twins look like
// lost operations. A control uses that where it cannot take the service's data.
func (a auditor) WithUnsent(do func()) {
	l := a.ledger
	l.mu.Lock()
	var twins []*ledgerEntry
	for _, e := range l.entries {
		if e.ackedAt > 0 {
			twins = append(twins, unsentTwin(*e))
		}
	}
	l.entries = append(l.entries, twins...)
	l.mu.Unlock()

	do()

	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = slices.DeleteFunc(l.entries, func(e *ledgerEntry) bool { return slices.Contains(twins, e) })
}

// unsentTwin changes all that may identify an operation: its key, its values and its response.
func unsentTwin(e ledgerEntry) *ledgerEntry {
	var seen sighting
	_ = json.Unmarshal([]byte(e.text), &seen) // the ledger has encoded it
	if seen.Key != "" {
		_ = json.Unmarshal([]byte(strings.ReplaceAll(e.text, seen.Key, otherDigits(seen.Key))), &seen) // only digits change
	}
	var response any
	if json.Unmarshal(seen.Response, &response) == nil {
		seen.Response = jq.Encode(otherIDs(response))
	}
	twin := progress{seen: seen, value: e.progress.value, owner: e.progress.owner, drawn: map[string]string{}}
	for name, text := range e.progress.drawn {
		twin.drawn[name] = otherDigits(text)
	}
	saved := map[string]any{}
	for name, value := range e.progress.saved {
		var plain any
		_ = json.Unmarshal(jq.Encode(value), &plain) // jq has several types of numbers
		saved[name] = otherIDs(plain)
	}
	twin.save(saved)
	e.progress = twin
	e.text = twin.seen.String()
	return &e
}

// otherIDs changes the numbers and the digits of a decoded JSON value in place.
func otherIDs(value any) any {
	const beyondCounters = 500_000
	switch v := value.(type) {
	case string:
		return otherDigits(v)
	case float64:
		return v + beyondCounters
	case []any:
		for i := range v {
			v[i] = otherIDs(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = otherIDs(v[name])
		}
	}
	return value
}

// otherDigits keeps the format of a text, which the service may check. It adds no zero, with which a number must not begin.
func otherDigits(text string) string {
	return strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return r
		}
		return rune("5678912345"[r-'0'])
	}, text)
}
