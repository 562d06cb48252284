package sweep_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/input/opkey"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/race"
	"chaosctl/runner/sweep"
	"chaosctl/runner/sweep/rows"
)

// shop is a fake application with one operation, for a bubble of synctest. It has no invariants, so those methods are absent.
type shop struct {
	sweep.Service
	t     *testing.T
	began time.Time
	// order reports whether it acknowledges.
	order func(s *shop, key string) bool

	attempts, users, rounds int
	requests                []sweep.Request
	changes                 []timedChange
	stored                  map[string]bool
	fault                   *injection
	isDown, isKilled        bool
	restarts                int
	problems                []sweep.Problem
}

type timedChange struct {
	sweep.Change
	at time.Duration
}

type injection struct {
	sweep.Round
	window string
	healed chan struct{}
	hasHit bool
}

func (i *injection) HasHit() bool            { return i.hasHit }
func (i *injection) Healed() <-chan struct{} { return i.healed }
func (i *injection) End() (string, error)    { return i.window, nil }

// request returns whether the server has got it, and whether the caller has learned that.
func (s *shop) request(name string) (isDone, isAnswered bool) {
	if s.isKilled {
		return false, false
	}
	time.Sleep(5 * time.Millisecond)
	s.requests = append(s.requests, sweep.Request{Request: race.Request{From: "web", To: "db", Name: name}, Sent: s.Elapsed()})
	f := s.fault
	if f == nil || f.hasHit || f.Fault.Param("request") != name {
		return true, true
	}
	f.hasHit = true
	close(f.healed)
	s.isKilled = f.Fault.Name == "kill"
	return f.Fault.Name == "drop_acks" || s.isKilled, false
}

// write inserts a row into each of some tables in one request, unless the key has it. It reports whether the caller has learned that.
func (s *shop) write(key string, tables ...string) bool {
	isDone, isAnswered := s.request("INSERT INTO " + tables[0])
	for _, table := range tables {
		if isDone && !s.stored[table+key] {
			s.insert(key, table, 0)
		}
	}
	return isAnswered
}

// insert adds a row after some time, as a worker would.
func (s *shop) insert(key, table string, delay time.Duration) {
	s.stored[table+key] = true
	c := sweep.Change{Transaction: fmt.Sprint(len(s.stored), s.Elapsed()), IsOfWorker: delay > 0}
	c.Table = table
	var err error
	c.New, c.Key, err = rows.Parse(fmt.Appendf(nil, `{"id":%d,"key":%q}`, len(s.requests), key), opkey.NewFinder("chaos-c1"), time.Now())
	if err != nil {
		s.t.Fatal(err)
	}
	c.Identify([]string{"id"})
	s.changes = append(s.changes, timedChange{c, s.Elapsed() + delay})
}

// resize stores the size of a row of orders, in a transaction of its own.
func (s *shop) resize(id, from, to int) {
	c := sweep.Change{Transaction: fmt.Sprint("resize", id, s.Elapsed()), Key: -1}
	c.Table = "orders"
	for row, size := range map[*rows.Row]int{&c.Old: from, &c.New: to} {
		var err error
		if *row, _, err = rows.Parse(fmt.Appendf(nil, `{"id":%d,"size":%d}`, id, size), opkey.NewFinder("chaos-c1"), time.Now()); err != nil {
			s.t.Fatal(err)
		}
	}
	c.Identify([]string{"id"})
	s.changes = append(s.changes, timedChange{c, s.Elapsed()})
}

func (s *shop) attempt(key string) history.Operation {
	op := history.Operation{ID: "order", Index: s.attempts, Key: key, Outcome: history.Unknown, Code: 500}
	s.attempts++
	if !s.isDown && s.order(s, key) && !s.isKilled {
		op.Outcome, op.Code = history.OK, 200
	}
	return op
}

func (s *shop) Send(_ context.Context, _ int, _ string, cue *load.Cue) history.Operation {
	cue.Began(s.attempts)
	return s.attempt(fmt.Sprint("chaos-c1.", s.attempts))
}

func (s *shop) Retry(_ context.Context, failed history.Operation) history.Operation {
	return s.attempt(failed.Key)
}

func (s *shop) TakeChanges(context.Context) (due []sweep.Change, _ error) {
	s.changes = slices.DeleteFunc(s.changes, func(c timedChange) bool {
		if c.at <= s.Elapsed() {
			due = append(due, c.Change)
		}
		return c.at <= s.Elapsed()
	})
	return due, nil
}

func (s *shop) RequestsSince(since time.Duration) []sweep.Request {
	return slices.DeleteFunc(slices.Clone(s.requests), func(q sweep.Request) bool { return q.Sent < since })
}

func (s *shop) Inject(_ context.Context, r sweep.Round) (sweep.Injection, error) {
	s.rounds++
	s.fault = &injection{Round: r, window: fmt.Sprint(s.rounds), healed: make(chan struct{})}
	return s.fault, nil
}

func (s *shop) NewUser() int {
	s.users++
	return s.users
}

func (s *shop) Report(_ context.Context, p sweep.Problem) bool {
	s.problems = append(s.problems, p)
	return true
}

func (s *shop) Restart(context.Context) bool {
	s.isDown, s.isKilled = false, false
	s.restarts++
	return true
}

func (s *shop) Elapsed() time.Duration           { return time.Since(s.began) }
func (s *shop) FindExit() (isDown, isCrash bool) { return s.isDown || s.isKilled, s.isDown }
func (s *shop) Rotation() (int, func() bool)     { return 1, nil }
func (s *shop) TakeSources() []string            { return nil }
func (s *shop) Suspect(history.Effect)           {}
func (s *shop) Clear(string, bool)               {}
func (s *shop) Waive([]string, *history.Pair)    {}
func (s *shop) ExcuseUser(int)                   {}
func (s *shop) Plan(int)                         {}

// found returns the problems, as in "drop_acks at INSERT INTO orders: done twice".
func (s *shop) found() string {
	var all []string
	for _, p := range s.problems {
		kind := history.EffectKind("crash")
		if p.Effect != nil {
			kind = p.Effect.Kind()
		}
		all = append(all, fmt.Sprintf("%s at %s: %s", p.Round.Fault.Name, p.Round.Fault.Param("request"), kind))
	}
	return strings.Join(all, "; ")
}
