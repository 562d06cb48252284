package effects_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/metrics/history"
	"chaosctl/runner/load/application"
)

// shop is an effects.Service in memory. Each of its tables has a key and an amount.
type shop struct {
	script   script
	hitsNext bool
	steps    int    // that the running operation has begun
	between  func() // may be nil

	reads      []string // the tables that the operation "read" reads; without any, there is no such operation
	sources    []string
	started    time.Time
	tables     map[string]map[string]int
	taken      int // seats
	jobs       []job
	operations []history.Operation
	requests   []request // of the operations
}

// job is work that is done at the first reading after its time.
type job struct {
	due time.Time
	do  func()
}

type request struct {
	key            string
	number, amount int
	isHit          bool
}

func newShop(code script) *shop {
	tables := map[string]map[string]int{"accounts": {"only": 1}, "users": {}, "addresses": {}, "orders": {}, "payments": {}, "log": {}}
	for _, name := range []string{"sessions", "breadcrumbs", "ledger", "payment_events", "rate_limits"} {
		tables[name] = map[string]int{}
	}
	tables["seats"] = map[string]int{}
	for seat := range 200 {
		tables["seats"][strconv.Itoa(seat)] = 0
	}
	return &shop{script: code, started: time.Now(), tables: tables}
}

func (s *shop) put(table, key string, amount int) { s.tables[table][key] = amount }

func (s *shop) raise(amount int) { s.tables["accounts"]["only"] += amount }

func (s *shop) beginStep() {
	s.steps++
	if s.between != nil {
		s.between()
	}
}

func (s *shop) take() {
	s.put("seats", strconv.Itoa(s.taken), 1000+s.taken)
	s.taken++
}

func (s *shop) has(table, key string) bool {
	_, exists := s.tables[table][key]
	return exists
}

func (s *shop) later(delay time.Duration, do func()) {
	s.jobs = append(s.jobs, job{due: time.Now().Add(delay), do: do})
}

func (s *shop) Read(context.Context) (*sqlstate.Sample, error) {
	var waiting []job
	for _, j := range s.jobs {
		if j.due.After(time.Now()) {
			waiting = append(waiting, j)
		} else {
			j.do()
		}
	}
	s.jobs = waiting
	sample := &sqlstate.Sample{Tables: map[sqlstate.Object]*sqlstate.SampledTable{}}
	for name, rows := range s.tables {
		table := &sqlstate.SampledTable{}
		table.Columns = []sqlstate.Column{{Name: "key", IsKey: true}, {Name: "amount", IsNumber: true}}
		for _, key := range slices.Sorted(maps.Keys(rows)) {
			table.AddRow([][]byte{[]byte(key), []byte(strconv.Itoa(rows[key]))})
		}
		sample.Tables[sqlstate.Object{Kind: sqlstate.KindTable, Table: name}] = table
	}
	return sample, nil
}

func (s *shop) newRequest() request {
	number := len(s.operations)
	return request{key: fmt.Sprint("key", number), number: number, amount: 2 + number*7%13}
}

func (s *shop) TakeSources() (sources []string) {
	sources, s.sources = s.sources, nil
	return sources
}

func (s *shop) Send(ctx context.Context, name string) history.Operation {
	if name == "read" {
		s.sources = s.reads
		return history.Operation{}
	}
	s.between = application.StepObserver(ctx)
	defer func() { s.between = nil }()
	return s.perform(s.newRequest())
}

func (s *shop) Repeat(ctx context.Context, like history.Operation) history.Operation {
	s.between = application.StepObserver(ctx)
	defer func() { s.between = nil }()
	r := s.newRequest()
	r.amount = s.requests[like.Index].amount
	return s.perform(r)
}

func (s *shop) Retry(_ context.Context, failed history.Operation) history.Operation {
	return s.perform(s.requests[failed.Index])
}

func (s *shop) perform(r request) history.Operation {
	r.isHit = s.hitsNext
	s.hitsNext = false
	op := history.Operation{Index: len(s.operations), ID: "op", Key: r.key, Invoked: s.Elapsed()}
	time.Sleep(time.Millisecond) // on the fake clock, so that operations end at different times
	s.steps = 1
	op.Code = s.script(s, r)
	op.Data = fmt.Sprintf(`{"body": {"amount": %d}, "steps": [%s{}]}`, r.amount, strings.Repeat("{}, ", s.steps-1))
	op.Outcome = history.OK
	if op.Code != 200 {
		op.Outcome = history.Refused
	}
	op.Returned = s.Elapsed()
	s.operations = append(s.operations, op)
	s.requests = append(s.requests, r)
	return op
}

func (s *shop) Ended(since time.Duration) (ended []history.Operation, isIdle bool) {
	return slices.DeleteFunc(slices.Clone(s.operations), func(op history.Operation) bool { return op.Returned <= since }), true
}

func (s *shop) InvariantsHold(context.Context) bool { return true }

func (s *shop) Elapsed() time.Duration { return time.Since(s.started) }
