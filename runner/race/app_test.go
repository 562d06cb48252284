package race_test

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/sqlstate"
	"chaosctl/metrics/history"
	"chaosctl/runner/effects"
	"chaosctl/runner/load"
	"chaosctl/runner/race"
)

// handler is the code of an operation with one step. It returns the status.
type handler func(a *app, object int) int

// app is a race.Service in memory. Each row of its tables has a key and a value.
type app struct {
	handle  handler
	started time.Time
	lock    chan struct{}

	mu      sync.Mutex
	tables  map[string]map[int]int
	serial  int // the last key or object
	object  int // of the last first operation
	log     []logged
	hold    *hold
	races   history.Races
	held    []string
	isOver  bool
	isWrong func(*app) bool // an invariant; may be nil

	isLoserBlocked bool // a user whom the handler has refused is no longer served
}

type logged struct {
	race.Request
	at time.Duration
}

type hold struct {
	race.Request
	held, released chan struct{}
}

func newApp(handle handler) *app {
	tables := map[string]map[int]int{"stock": {0: 1000}, "payments": {}, "invoices": {}, "posts": {}, "audit_log": {}}
	return &app{handle: handle, started: time.Now(), lock: make(chan struct{}, 1), tables: tables}
}

// request runs a statement, which takes a millisecond unless it is held.
func (a *app) request(name string, isRead bool, do func()) {
	a.mu.Lock()
	a.log = append(a.log, logged{race.Request{From: "web", To: "db", Name: name, IsRead: isRead}, a.Elapsed()})
	h := a.hold
	isHit := h != nil && h.Name == name
	if isHit {
		a.hold = nil
	}
	a.mu.Unlock()
	if isHit {
		close(h.held)
		<-h.released
	}
	time.Sleep(time.Millisecond)
	a.mu.Lock()
	defer a.mu.Unlock()
	do()
}

func (a *app) get(table string, key int) (value int) {
	a.request("SELECT FROM "+table, true, func() { value = a.tables[table][key] })
	return value
}

func (a *app) set(table string, key, value int) {
	a.request("UPDATE "+table, false, func() { a.tables[table][key] = value })
}

func (a *app) insert(table string, value int) {
	a.request("INSERT INTO "+table, false, func() {
		a.serial++
		a.tables[table][a.serial] = value
	})
}

// claim marks an invoice as paid in one statement, and reports whether it was open.
func (a *app) claim(invoice int) (wasOpen bool) {
	a.request("UPDATE invoices", false, func() {
		wasOpen = a.tables["invoices"][invoice] == 0
		a.tables["invoices"][invoice] = 1
	})
	return wasOpen
}

func (a *app) Send(_ context.Context, _ string, cue *load.Cue) history.Operation {
	a.mu.Lock()
	if cue.First == nil {
		a.serial++
		a.object = a.serial
		a.tables["invoices"][a.object] = 0
	}
	object := a.object
	a.mu.Unlock()
	time.Sleep(time.Millisecond)
	if cue.Before() {
		result := cluster.WriteResult{Outcome: cluster.Refused, Code: a.handle(a, object)}
		if result.Code < 300 {
			result.Outcome = cluster.Acknowledged
		}
		cue.After(result, strconv.FormatBool(cue.IsOtherClient))
	}
	return history.Operation{}
}

func (a *app) WarmUp(_ context.Context, mayReplace bool) (hasReplaced bool) {
	hasReplaced = mayReplace && a.isLoserBlocked
	a.isLoserBlocked = a.isLoserBlocked && !hasReplaced
	return hasReplaced
}

func (a *app) WaiveBroken(context.Context) {}
func (a *app) IsOver() bool                { return a.isOver }
func (a *app) Elapsed() time.Duration      { return time.Since(a.started) }

func (a *app) IsUndamaged(context.Context) bool { return a.isWrong == nil || !a.isWrong(a) }

func (a *app) Record(races history.Races, hit history.RequestHit) {
	a.races = races
	a.held = append(a.held, hit.Name)
}

func (a *app) RequestsSince(since time.Duration) (all []race.Request) {
	for _, l := range a.log {
		if l.at >= since {
			all = append(all, l.Request)
		}
	}
	return all
}

func (a *app) Hold(at race.Request) (<-chan struct{}, func() *history.RequestHit) {
	h := &hold{at, make(chan struct{}), make(chan struct{})}
	a.hold = h
	return h.held, func() *history.RequestHit {
		close(h.released)
		return &history.RequestHit{Name: at.Name}
	}
}

// database is the part of an effects.Service that a race uses.
type database struct {
	effects.Service
	app *app
}

func (d database) Elapsed() time.Duration { return d.app.Elapsed() }

func (d database) Read(context.Context) (*sqlstate.Sample, error) {
	d.app.mu.Lock()
	defer d.app.mu.Unlock()
	sample := &sqlstate.Sample{Tables: map[sqlstate.Object]*sqlstate.SampledTable{}}
	for name, rows := range d.app.tables {
		table := &sqlstate.SampledTable{}
		table.Columns = []sqlstate.Column{{Name: "key", IsKey: true}, {Name: "value", IsNumber: true}}
		for _, key := range slices.Sorted(maps.Keys(rows)) {
			table.AddRow([][]byte{[]byte(strconv.Itoa(key)), []byte(strconv.Itoa(rows[key]))})
		}
		sample.Tables[sqlstate.Object{Kind: sqlstate.KindTable, Table: name}] = table
	}
	return sample, nil
}
