package providers_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/faults/proxy"
	"chaosctl/internal/input/opkey"
	"chaosctl/metrics/history"
	"chaosctl/runner/providers"
)

const patience = 5 * time.Second

// The nodes.
const (
	web = iota
	worker
	provider
)

// order is an attempt of an operation.
type order struct {
	key     string
	number  int // as in the shop's database
	items   int // a random value, from 1 to 3
	isHit   bool
	isRetry bool
}

// shop is an application with its provider and the proxy between them. It needs the clock of synctest.
type shop struct {
	handlers map[string]func(*shop, order)
	started  time.Time

	transcripts []proxy.Transcript
	operations  []history.Operation
	faults      []history.FaultWindow
	orders      map[string]order
	objects     int
	jobs        []job
}

// job is the work of a worker.
type job struct {
	at time.Time
	do func()
}

func newShop(handlers map[string]func(*shop, order)) (*shop, *providers.Observer) {
	s := &shop{handlers: handlers, started: time.Now(), orders: map[string]order{}}
	config := providers.Config{Patience: patience, Started: s.started, Roles: history.Roles{
		{Name: "web", Count: 1, Serves: true}, {Name: "worker", Count: 1}, {Name: "bank", Count: 1, External: true},
	}}
	config.MayBeKnown = func(route string) bool { return strings.HasSuffix(route, "/accepted") }
	for name := range handlers {
		config.Operations = append(config.Operations, name)
	}
	slices.Sort(config.Operations)
	return s, providers.New(s, config)
}

func (s *shop) newID() string {
	s.objects++
	return fmt.Sprint("ob_", s.objects)
}

// exchange records a request with a whole response, such as "200 OK\n\n{}".
func (s *shop) exchange(from int, line, body, response string) *proxy.Transcript {
	time.Sleep(time.Millisecond)
	s.transcripts = append(s.transcripts, proxy.Transcript{
		Logged: proxy.Logged{
			Link: proxy.Link{From: from, To: provider}, Name: line, Sent: time.Now(), Keys: opkey.Find([]byte(body), 16), Response: history.ResponseOK,
		},
		Input:  fmt.Appendf(nil, "%s HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s", line, len(body), body),
		Output: []byte("HTTP/1.1 " + strings.Replace(response, "\n\n", "\r\n\r\n", 1)),
	})
	return &s.transcripts[len(s.transcripts)-1]
}

// post returns the id of a new object.
func (s *shop) post(from int, path string, subject any) (id string) {
	id = s.newID()
	s.exchange(from, "POST "+path, fmt.Sprintf(`{"for": "%v"}`, subject), `200 OK`+"\n\n"+`{"id": "`+id+`"}`)
	return id
}

func (s *shop) loseResponse() { s.transcripts[len(s.transcripts)-1].Outcome = proxy.ResponseLost }

func (s *shop) after(delay time.Duration, do func()) {
	s.jobs = append(s.jobs, job{time.Now().Add(delay), do})
}

// pass lets some time pass, in which the workers do the jobs that are due.
func (s *shop) pass(d time.Duration) {
	time.Sleep(d)
	jobs := s.jobs
	s.jobs = nil
	for _, j := range jobs {
		if j.at.After(time.Now()) {
			s.jobs = append(s.jobs, j)
		} else {
			j.do()
		}
	}
}

func (s *shop) run(name string, o order) history.Operation {
	s.pass(10 * time.Millisecond)
	if !o.isRetry {
		o.number = len(s.operations)
		o.key = fmt.Sprint("chaos-c1.", o.number)
	}
	s.orders[o.key] = o
	op := history.Operation{ID: name, Key: o.key, Invoked: time.Since(s.started) + 1, Outcome: history.OK}
	s.handlers[name](s, o)
	op.Returned = time.Since(s.started)
	s.operations = append(s.operations, op)
	s.pass(time.Millisecond)
	return op
}

// hit runs an operation under a fault.
func (s *shop) hit(name string, items int) history.Operation {
	time.Sleep(time.Millisecond)
	began := time.Since(s.started)
	op := s.run(name, order{items: items, isHit: true})
	s.faults = append(s.faults, history.FaultWindow{InjectStarted: began, Healed: time.Since(s.started)})
	return op
}

func (s *shop) TakeTranscripts() (all []proxy.Transcript) {
	s.pass(0)
	all, s.transcripts = s.transcripts, nil
	return all
}

func (s *shop) Progress() ([]history.Operation, []history.FaultWindow) { return s.operations, s.faults }

func (s *shop) Send(_ context.Context, name string) history.Operation {
	return s.run(name, order{items: 1})
}

func (s *shop) Repeat(_ context.Context, like history.Operation) history.Operation {
	return s.run(like.ID, order{items: s.orders[like.Key].items})
}
