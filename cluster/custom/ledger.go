package custom

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"chaosctl/cluster"
)

// sighting is an operation as invariants and checker plug-ins get it. It has the request of the first step, and the last response.
type sighting struct {
	Name  string `json:"name"`
	Key   string `json:"key"`
	Value string `json:"value,omitempty"` // of a write or a message
	seenStep
	Values map[string]json.RawMessage `json:"values,omitempty"`
	Steps  []seenStep                 `json:"steps,omitempty"`
	IsCut  bool                       `json:"response_too_long,omitempty"`
}

type seenStep struct {
	Request  string          `json:"request,omitempty"`
	Body     json.RawMessage `json:"body,omitempty"`
	Args     []string        `json:"args,omitempty"` // of a command or a method
	Response json.RawMessage `json:"response,omitempty"`
}

// asJSON returns a text that is no JSON as a string.
func asJSON(text string) json.RawMessage {
	if json.Valid([]byte(text)) {
		return json.RawMessage(text)
	}
	quoted, _ := json.Marshal(strings.TrimSuffix(text, "\n")) // a string is always valid
	return quoted
}

// addStep ignores mistakes in templates, which the call reports.
func (s *sighting) addStep(c *call, v variables) {
	var next seenStep
	next.Request, _ = expand(c.Request, v)
	if next.Args, _ = c.args(v); c.Command != "" {
		next.Args, _ = words(c.Command, v)
	}
	if s.addValues(v.Values); c.hasJSONBody() {
		v = v.inJSON()
	}
	if body, _ := expand(c.Body, v); body != "" {
		next.Body = asJSON(body)
	}
	if s.Steps = append(s.Steps, next); len(s.Steps) == 1 {
		s.seenStep = next
	}
}

func (s *sighting) addResponse(text string, values map[string]string) {
	s.addValues(values)
	if s.Response = nil; len(text) > maxStoredResponse {
		s.IsCut = true
	} else if text != "" {
		s.Response = asJSON(text)
	}
	s.Steps[len(s.Steps)-1].Response = s.Response
}

func (s *sighting) addValues(values map[string]string) {
	s.Values = map[string]json.RawMessage{}
	for name, value := range values {
		s.Values[name] = asJSON(value)
	}
}

func (s *sighting) String() string {
	short := *s
	if len(s.Steps) == 1 {
		short.Steps = nil
	}
	text, _ := json.Marshal(short) // all its parts are valid
	return string(text)
}

// The lists of operations that invariants get.
const (
	ackedList   = "$acked"
	refusedList = "$refused"
	unknownList = "$unknown"
)

func ledgerVariables() []string { return []string{ackedList, refusedList, unknownList} }

// ledger remembers what clients have sent to a cluster. It is safe for concurrent use.
type ledger struct {
	isUsed bool // by an invariant

	mu      sync.Mutex // guards the fields below
	clock   int        // counts the ends of attempts
	entries []*ledgerEntry
	byID    map[[3]string]*ledgerEntry
	hasCut  bool
}

// ledgerEntry joins the attempts of an operation.
type ledgerEntry struct {
	text             string // of its sighting
	unrefused        int    // attempts, also those in flight
	ackedAt, endedAt int    // 0 for never
}

func (d *Definition) newLedger() *ledger {
	l := &ledger{byID: map[[3]string]*ledgerEntry{}}
	for _, i := range d.Invariants {
		l.isUsed = l.isUsed || slices.ContainsFunc(ledgerVariables(), func(name string) bool { return strings.Contains(i.Result, name) })
	}
	return l
}

// begin precedes each attempt.
func (l *ledger) begin(s sighting) *ledgerEntry {
	if !l.isUsed {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	id := [...]string{s.Name, s.Key, s.Value}
	if l.byID[id] == nil {
		l.byID[id] = &ledgerEntry{text: s.String()}
		l.entries = append(l.entries, l.byID[id])
	}
	l.byID[id].unrefused++
	return l.byID[id]
}

func (l *ledger) end(e *ledgerEntry, s sighting, outcome cluster.Outcome) {
	if e == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clock++
	if e.endedAt = l.clock; outcome == cluster.Refused {
		e.unrefused--
	}
	if e.ackedAt == 0 {
		if e.text, l.hasCut = s.String(), l.hasCut || s.IsCut; outcome == cluster.Acknowledged {
			e.ackedAt = l.clock
		}
	}
}

// record remembers a change of another workload.
func (l *ledger) record(name, key, value string, send func() cluster.WriteResult) cluster.WriteResult {
	s := sighting{Name: name, Key: key, Value: value}
	e := l.begin(s)
	result := send()
	l.end(e, s, result.Outcome)
	return result
}

func (l *ledger) now() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.clock
}

// lists returns, as JSON, the lists that a condition uses. Call it after the response to a request that was sent at a time: any
// operation that has begun by now may show in that.
func (l *ledger) lists(condition string, asked int) (map[string]string, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.hasCut && strings.Contains(condition, "response") {
		return nil, &cluster.LimitError{What: "the response to an operation", Limit: maxStoredResponse}
	}
	items, lists := map[string][]string{}, map[string]string{}
	for _, e := range l.entries {
		name := unknownList
		if e.ackedAt > 0 && e.ackedAt <= asked {
			name = ackedList
		} else if e.unrefused == 0 && e.endedAt <= asked {
			name = refusedList
		}
		items[name] = append(items[name], e.text)
	}
	for _, name := range ledgerVariables() {
		if strings.Contains(condition, name) {
			lists[name] = "[" + strings.Join(items[name], ",") + "]"
		}
	}
	return lists, nil
}

func (l *ledger) size() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.entries)
}

func (l *ledger) clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries, l.hasCut = nil, false
	clear(l.byID)
}
