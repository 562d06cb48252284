package describe

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/jq"
	"chaosctl/describe/internal/request"
	"chaosctl/runner/load/application"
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
	// Attempts has the steps that failed and were sent again, with their responses.
	Attempts []seenStep `json:"attempts,omitempty"`

	responseErr error // why a response is left out
}

type seenStep struct {
	Request  string          `json:"request,omitempty"`
	Body     json.RawMessage `json:"body,omitempty"`
	BodySize int             `json:"omitted_body_bytes,omitempty"`
	Args     []string        `json:"args,omitempty"` // of a command or a method
	Response json.RawMessage `json:"response,omitempty"`
}

// setStep records the request of a step, in place of an earlier attempt.
func (s *sighting) setStep(index int, r *request.Request, v expand.Variables, keepsBodies bool) {
	line, body, args := r.Preview(v)
	next := seenStep{Request: line, Args: args}
	if len(body) > maxStoredBody && !keepsBodies {
		next.BodySize = len(body)
	} else if body != "" {
		next.Body = jq.AsJSON(body)
	}
	s.Steps = append(slices.Clip(s.Steps[:index]), next)
	if len(s.Steps) == 1 {
		s.seenStep = next
	}
}

func (s *sighting) addResponse(got request.Response) {
	text := got.Text
	s.responseErr = cmp.Or(s.responseErr, got.BodyErr)
	s.Response = nil
	if len(text) > maxStoredResponse {
		s.IsCut = true
		s.responseErr = &cluster.LimitError{What: "the response to an operation", Limit: maxStoredResponse, Unit: "bytes"}
	} else if text != "" {
		s.Response = jq.AsJSON(text)
	}
	s.Steps[len(s.Steps)-1].Response = s.Response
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
	isUsed      bool // by an invariant
	keepsBodies bool // of any size, because a check may read them

	mu          sync.Mutex // guards the fields below
	clock       int        // counts the ends of attempts
	entries     []*ledgerEntry
	unrewound   []*ledgerEntry // all entries; nil before the first rewind
	byID        map[[3]string]*ledgerEntry
	unfinished  map[application.Call]*progress // operations that a retry may continue
	responseErr error                          // of the first sighting that has one
	excused     time.Time                      // operations that began up to then may have been lost
}

// ledgerEntry joins the attempts of an operation.
type ledgerEntry struct {
	text             string // of its sighting
	unrefused        int    // attempts, also those in flight
	ackedAt, endedAt int    // 0 for never
	beganAt          int
	began            time.Time // of the first attempt
	acked, ended     time.Time
	name             string
	progress         progress // of an operation of an application, as far as text shows it
}

func newLedger(invariants map[string]invariantRequest) *ledger {
	l := &ledger{byID: map[[3]string]*ledgerEntry{}, unfinished: map[application.Call]*progress{}}
	for _, i := range invariants {
		l.isUsed = l.isUsed || usesLists(i.Condition()) || i.each != ""
		l.keepsBodies = l.keepsBodies || mayReadBodies(i.Condition())
	}
	return l
}

func usesLists(condition string) bool {
	return slices.ContainsFunc(request.Lists(), func(name string) bool { return strings.Contains(condition, name) })
}

// withoutBodies matches the usual ways to read a part of the entries that has no body. After a pipe, the next bracket must follow at
// once, because anything up to it gets the whole entry.
func withoutBodies() *regexp.Regexp {
	const (
		list  = `\$(acked|unknown|refused)`
		field = `\.(name|key|values?|request|response)\b[\w.]*`
		named = `select\(\.name == "\w+"\)`
	)
	forms := []string{
		`\$operation` + field,
		list + `\[\]` + field,
		list + `\[\]( \| ` + named + `)? \| ` + field + `[\])]`,
		list + `( \| map\(` + named + `\))? \| (length|map\(` + field + `\))\)`,
	}
	return regexp.MustCompile(strings.Join(forms, "|"))
}

// mayReadBodies errs on the side of yes, which only costs memory.
func mayReadBodies(condition string) bool {
	rest := withoutBodies().ReplaceAllString(condition, "")
	return usesLists(rest) || strings.Contains(rest, request.OperationVariable)
}

// begin precedes each attempt. With isSeparate, it does not join the other attempts with its key.
func (l *ledger) begin(s sighting, isSeparate bool) *ledgerEntry {
	if !l.isUsed {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	id := [...]string{s.Name, s.Key, s.Value}
	e := l.byID[id]
	if e == nil || isSeparate {
		e = &ledgerEntry{text: s.String(), began: time.Now(), beganAt: l.clock, name: s.Name}
		l.entries = append(l.entries, e)
	}
	if !isSeparate {
		l.byID[id] = e
	}
	e.unrefused++
	return e
}

// update shows the steps and values of an operation in flight.
func (l *ledger) update(e *ledgerEntry, p *progress) {
	if e == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if e.ackedAt == 0 {
		e.text = p.seen.String()
		e.progress = *p
	}
}

// suspend keeps an operation for its retry. With isSeparate, the attempt so far keeps its entry, and the retry gets another one.
func (l *ledger) suspend(c application.Call, p *progress, isSeparate bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unfinished[c] = p
	if isSeparate {
		delete(l.byID, [...]string{c.Name, c.Key, ""})
	}
}

// resume returns a suspended operation, or nil.
func (l *ledger) resume(c application.Call) *progress {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.unfinished[c]
	delete(l.unfinished, c)
	return p
}

func (l *ledger) end(e *ledgerEntry, s sighting, outcome cluster.Outcome) {
	if e == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clock++
	e.endedAt = l.clock
	e.ended = time.Now()
	if outcome == cluster.Refused {
		e.unrefused--
	}
	if e.ackedAt == 0 {
		e.text = s.String()
		l.responseErr = cmp.Or(l.responseErr, s.responseErr)
		if outcome == cluster.Acknowledged {
			e.ackedAt = l.clock
			e.acked = e.ended
		}
	}
}

// record remembers a change of another workload.
func (l *ledger) record(name, key, value string, send func() cluster.WriteResult) cluster.WriteResult {
	s := sighting{Name: name, Key: key, Value: value}
	e := l.begin(s, false)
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
// operation that has begun by now may show in that. Those that began before since do not count as acknowledged.
func (l *ledger) lists(condition string, asked int, since time.Time) (map[string]string, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.responseErr != nil && strings.Contains(condition, "response") {
		return nil, l.responseErr
	}
	items := map[string][]string{}
	lists := map[string]string{}
	if !usesLists(condition) {
		return lists, nil
	}
	for _, e := range l.entries {
		name := l.listOf(e, asked)
		if name == request.AckedList && e.began.Before(since) {
			name = request.UnknownList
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

// listOf returns the list that has an entry, for a request that was sent at a time. The caller holds mu.
func (l *ledger) listOf(e *ledgerEntry, asked int) string {
	switch {
	case e.ackedAt > 0 && e.ackedAt <= asked && e.began.After(l.excused):
		return request.AckedList
	case e.unrefused == 0 && e.endedAt <= asked:
		return request.RefusedList
	}
	return request.UnknownList
}

// find returns copies of the entries of an operation that are in some lists.
func (l *ledger) find(name string, lists ...string) (found []ledgerEntry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range l.entries {
		if e.name == name && slices.Contains(lists, l.listOf(e, l.clock)) {
			found = append(found, *e)
		}
	}
	return found
}

// excuse moves the acknowledged operations that began up to a time to the unknown ones.
func (l *ledger) excuse(until time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if until.After(l.excused) {
		l.excused = until
	}
}

// replaceExcuse sets the time until which losses are excused, and returns the previous one. Unlike excuse, it can move that time back.
func (l *ledger) replaceExcuse(until time.Time) (former time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	former, l.excused = l.excused, until
	return former
}

// rewind hides the operations that began after a time, and makes those unknown that were in flight. It also ends all excuses.
func (l *ledger) rewind(to time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unrewound == nil {
		l.unrewound = l.entries
	}
	l.entries = nil
	l.excused = time.Time{}
	for _, e := range l.unrewound {
		then := *e
		if e.acked.After(to) {
			then.ackedAt = 0
		}
		if e.ended.After(to) {
			then.unrefused++
		}
		if !e.began.After(to) {
			l.entries = append(l.entries, &then)
		}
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
	l.unrewound = nil
	l.responseErr = nil
	clear(l.byID)
	clear(l.unfinished)
}
