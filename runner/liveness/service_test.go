package liveness

import (
	"context"
	"fmt"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/load"
)

const (
	testLimit = 2 * time.Second
	latency   = time.Millisecond

	// Statuses of a service that no real one has.
	hangs  = -1
	listed = 499 // its description names this refusal
	locked = 498 // status 409, with other words than usual

	spareUser = -1
)

// call is a request as a service sees it.
type call struct {
	operation string
	node      int
	user      int           // spareUser unless a client is named
	number    int           // among those of its operation, from 1
	since     time.Duration // the fault; negative before it
}

// service is an application with the operations order and browse, on two nodes. A function gives the status of each response.
type service struct {
	respond    func(call) int
	began      time.Time
	hasUsers   bool
	isThorough bool
	later      int // checks after the same fault

	mu      sync.Mutex
	counts  map[string]int
	faultAt time.Duration
	logins  int
	checks  []history.LivenessCheck
}

func newService(respond func(call) int) *service {
	return &service{respond: respond, began: time.Now(), counts: map[string]int{}, faultAt: history.Unbounded}
}

func (s *service) elapsed() time.Duration { return time.Since(s.began) }

func (s *service) send(ctx context.Context, operation string, node int) load.Result {
	s.mu.Lock()
	s.counts[operation]++
	user, isNamed := load.ClientOf(ctx)
	if !isNamed {
		user = spareUser
	}
	status := s.respond(call{operation, node, user, s.counts[operation], s.elapsed() - s.faultAt})
	s.mu.Unlock()
	time.Sleep(latency)
	result := cluster.WriteResult{Outcome: cluster.Refused, Code: status, NotLeader: status == 421}
	switch {
	case status == hangs:
		select {
		case <-ctx.Done():
		case <-time.After(testLimit):
		}
		result = cluster.WriteResult{Err: context.DeadlineExceeded}
	case status == locked:
		result.Code = 409
		result.Body = `{"error": "the lock is held"}`
	case status == 200:
		result.Outcome = cluster.Acknowledged
	case status >= 500:
		result.Outcome = cluster.Unknown
	}
	return load.Result{WriteResult: result, IsListed: status == listed}
}

func (s *service) step(check load.Check, operation string, kind history.OpKind) load.Step {
	try := func(ctx context.Context, node int) (a load.Attempt) {
		if check.Occasion == load.BeforeLoad {
			result := s.send(ctx, operation, node)
			a = load.Attempt{WriteResult: result.WriteResult, IsListed: result.IsListed}
		} else {
			a = check.Do(ctx, node, func(c load.Call) (load.Request, bool) {
				client, isNamed := load.ClientOf(ctx)
				if !isNamed {
					client = spareUser
				}
				send := func(ctx context.Context, n cluster.NodeConfig, _ func()) load.Result {
					return s.send(load.WithClient(ctx, client), operation, n.Index)
				}
				return load.Request{Kind: kind, ID: operation, Key: fmt.Sprint(c.Index), Send: send}, true
			})
		}
		a.IsDeclined = a.Outcome == cluster.Refused && !a.NotLeader && a.Code != 429
		return a
	}
	return load.Step{
		Operation: operation, Try: try, IsRead: kind == history.Read, IsRequired: true, IsSampled: true, IsIndependent: true, HasUsers: s.hasUsers,
	}
}

func (s *service) config() Config {
	nodes := []cluster.NodeConfig{{Index: 0}, {Index: 1}}
	both := func() []int { return []int{0, 1} }
	workload := load.Workload{Liveness: func(check load.Check) load.Checklist {
		return load.Checklist{Steps: []load.Step{s.step(check, "order", history.Write), s.step(check, "browse", history.Read)}}
	}}
	return Config{
		Clients:  clients.Direct{Load: clients.New(clients.Config{Workload: workload, Clients: 1, Nodes: nodes, Elapsed: s.elapsed})},
		Workload: workload, Nodes: nodes, Serving: both(), Known: Known{},
		Limit: testLimit, IsJudged: true, IsThorough: s.isThorough, LaterChecks: s.later, Interval: 50 * time.Millisecond,
		Elapsed: s.elapsed, Owing: both, Survivors: both,
		TakesSample:  func() bool { return true },
		Record:       func(c history.LivenessCheck) { s.checks = append(s.checks, c) },
		Usual:        Usual{},
		FirstFault:   func() time.Duration { return s.faultAt },
		Recovered:    func() time.Duration { return s.faultAt },
		ExpireLogins: func() { s.logins++ },
	}
}

// checkAfterFault learns the baseline, and returns the check that follows a fault.
func (s *service) checkAfterFault(ctx context.Context) history.LivenessCheck {
	m := Start(ctx, s.config())
	s.mu.Lock()
	s.faultAt = s.elapsed()
	s.mu.Unlock()
	stop := m.Watch(ctx)
	m.Await(ctx)
	stop()
	return s.checks[1]
}
