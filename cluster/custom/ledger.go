package custom

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/custom/internal/expand"
	"chaosctl/cluster/custom/internal/jq"
	"chaosctl/cluster/custom/internal/request"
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

func (s *sighting) addStep(r *request.Request, v expand.Variables) {
	s.addValues(v)
	line, body, args := r.Preview(v)
	next := seenStep{Request: line, Args: args}
	if body != "" {
		next.Body = jq.AsJSON(body)
	}
	s.Steps = append(s.Steps, next)
	if len(s.Steps) == 1 {
		s.seenStep = next
	}
}

func (s *sighting) addResponse(text string, v expand.Variables) {
	s.addValues(v)
	s.Response = nil
	if len(text) > maxStoredResponse {
		s.IsCut = true
	} else if text != "" {
		s.Response = jq.AsJSON(text)
	}
	s.Steps[len(s.Steps)-1].Response = s.Response
}

func (s *sighting) addValues(v expand.Variables) {
	s.Values = map[string]json.RawMessage{}
	for name, value := range v.Values {
		s.Values[name] = jq.AsJSON(value)
	}
	maps.Copy(s.Values, v.Saved) // unlike the output of a template, they have a type
}

func (s *sighting) String() string {
	short := *s
	if len(s.Steps) == 1 {
		short.Steps = nil
	}
	text, _ := json.Marshal(short) // all its parts are valid
	return string(text)
}

// ledger remembers what clients have sent to a cluster. It is safe for concurrent use.
type ledger struct {
	isUsed bool // by an invariant

	mu      sync.Mutex // guards the fields below
	clock   int        // counts the ends of attempts
	entries []*ledgerEntry
	byID    map[[3]string]*ledgerEntry
	hasCut  bool
	excused time.Time // operations that began up to then may have been lost
}

// ledgerEntry joins the attempts of an operation.
type ledgerEntry struct {
	text             string    // of its sighting
	unrefused        int       // attempts, also those in flight
	ackedAt, endedAt int       // 0 for never
	began            time.Time // of the first attempt
}

func newLedger(invariants map[string]invariantRequest) *ledger {
	l := &ledger{byID: map[[3]string]*ledgerEntry{}}
	for _, i := range invariants {
		l.isUsed = l.isUsed || slices.ContainsFunc(request.Lists(), func(name string) bool { return strings.Contains(i.Condition(), name) })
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
		l.byID[id] = &ledgerEntry{text: s.String(), began: time.Now()}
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
	e.endedAt = l.clock
	if outcome == cluster.Refused {
		e.unrefused--
	}
	if e.ackedAt == 0 {
		e.text = s.String()
		l.hasCut = l.hasCut || s.IsCut
		if outcome == cluster.Acknowledged {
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
	items := map[string][]string{}
	lists := map[string]string{}
	for _, e := range l.entries {
		name := request.UnknownList
		if e.ackedAt > 0 && e.ackedAt <= asked && e.began.After(l.excused) {
			name = request.AckedList
		} else if e.unrefused == 0 && e.endedAt <= asked {
			name = request.RefusedList
		}
		items[name] = append(items[name], e.text)
	}
	for _, name := range request.Lists() {
		if strings.Contains(condition, name) {
			lists[name] = "[" + strings.Join(items[name], ",") + "]"
		}
	}
	return lists, nil
}

// excuse moves the acknowledged operations that began up to a time to the unknown ones.
func (l *ledger) excuse(until time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if until.After(l.excused) {
		l.excused = until
	}
}

func (l *ledger) size() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.entries)
}

func (l *ledger) clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = nil
	l.hasCut = false
	clear(l.byID)
}
