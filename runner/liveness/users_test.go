package liveness

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/load"
)

const testUsers = 3

// checkAfterOrders returns the check that follows one order of each user at node 0, right after a fault.
func (s *service) checkAfterOrders(ctx context.Context) history.LivenessCheck {
	s.hasUsers = true
	config := s.config()
	config.TakesSample = func() bool { return false }
	config.Workload.Begin = func(load.Call) load.Request {
		send := func(ctx context.Context, n cluster.NodeConfig, _ func()) load.Result {
			return s.send(ctx, "order", n.Index)
		}
		return load.Request{ID: "order", Send: send}
	}
	config.Clients.Load = clients.New(clients.Config{
		Workload: config.Workload, Operations: testUsers, Clients: testUsers, Nodes: config.Nodes, Elapsed: s.elapsed,
	})
	m := Start(ctx, config)
	s.faultAt = s.elapsed()
	config.Clients.Load.Take(testUsers).Run(ctx, 0)
	stop := m.Watch(ctx)
	m.Await(ctx)
	stop()
	return s.checks[1]
}

// hitUser returns a service that fails the first order of user 1 with status 500. A function gives the later responses to that user.
func hitUser(later func(call) int) func(call) int {
	return func(c call) int {
		switch {
		case c.user != 1:
			return 200
		case c.since == 0:
			return 500
		}
		return later(c)
	}
}

func always(status int) func(call) int { return func(call) int { return status } }

func TestFailedUserMustSucceedAgain(t *testing.T) {
	for name, test := range map[string]struct {
		respond func(call) int
		want    string
	}{
		"it recovers":         {hitUser(always(200)), ""},
		"it stays broken":     {hitUser(after(500, orders)), "order at 0 overdue user"},
		"it hangs":            {hitUser(after(hangs, orders)), "order at 0 overdue user"},
		"it recovers in time": {hitUser(after(500, func(c call) bool { return orders(c) && c.since < testLimit/2 })), "order at 0 served user"},
		"it recovers late": {
			hitUser(after(500, func(c call) bool { return orders(c) && c.since < 3*testLimit/2 })), "order at 0 overdue served user",
		},
		"another operation breaks": {hitUser(after(500, func(c call) bool { return !orders(c) })), "browse at 0 overdue user"},
		"it stays refused":         {hitUser(after(409, orders)), "order at 0 overdue declined 409 user"},
		"refused at once":          {after(409, func(c call) bool { return orders(c) && c.user == 1 }), "order at 0 overdue declined 409 user"},
		"a listed refusal":         {hitUser(always(listed)), ""},
		"a rate limit":             {hitUser(after(429, func(c call) bool { return orders(c) && c.since < testLimit/2 })), "order at 0 served user"},
		"throttled for ever":       {hitUser(after(429, orders)), "order at 0 overdue declined 429 user"},
		"throttled at once":        {after(429, func(c call) bool { return orders(c) && c.user == 1 }), "order at 0 overdue declined 429 user"},
		"the spare user is broken": {after(500, func(c call) bool { return orders(c) && c.user == spareUser && c.node == 0 }), "order at 0 overdue user"},
		"everybody is broken":      {after(500, func(c call) bool { return orders(c) && c.node == 0 }), "order at 0 overdue"},
		"everybody breaks later": {
			after(500, func(c call) bool { return orders(c) && (c.user == 1 || c.since > time.Second) }), "order at 0 overdue",
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			if got := describeWaits(newService(test.respond).checkAfterOrders(t.Context())); got != test.want {
				t.Errorf("%s: got the waits %q, want %q", name, got, test.want)
			}
		})
	}
}

func TestOnlyFailedUsersCostRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var requests [testUsers]int
		newService(func(c call) int {
			if c.user != spareUser {
				requests[c.user]++
			}
			return hitUser(always(200))(c)
		}).checkAfterOrders(t.Context())
		if want := [...]int{1, 3, 1}; requests != want {
			t.Errorf("the users sent %v requests, want %v", requests, want)
		}
	})
}
