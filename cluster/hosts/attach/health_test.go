package attach_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

const patience = 10 * time.Second

// service has three nodes, of which some fail the probe.
type service struct {
	attach.Server
	failing atomic.Pointer[[]int]
	gaveUp  atomic.Pointer[attach.UnhealthyError]
}

func (s *service) fail(nodes ...int)         { s.failing.Store(&nodes) }
func (s *service) Attached() *attach.Service { return &attach.Service{HealthInterval: time.Second} }

func (s *service) Health(_ context.Context, n cluster.NodeConfig) error {
	if slices.Contains(*s.failing.Load(), n.Index) {
		return errors.New("no response")
	}
	return nil
}

type node struct {
	lab.Node
	index int
}

func (n node) Running() bool { return true }
func (n node) Config() cluster.NodeConfig {
	return cluster.NodeConfig{Index: n.index, Addresses: []string{"a:1", "b:1", "c:1"}}
}

func watch(t *testing.T, failing ...int) (*service, *attach.Monitor) {
	t.Helper()
	s := &service{}
	s.fail(failing...)
	m := attach.Watch(t.Context(), s, []lab.Node{node{index: 0}, node{index: 1}, node{index: 2}}, patience, s.gaveUp.Store)
	t.Cleanup(m.Stop)
	return s, m
}

type injection struct {
	fault.Injection
	nodes []int
}

func (i injection) Window() history.FaultWindow { return history.FaultWindow{Nodes: i.nodes} }

func hit(t *testing.T, m *attach.Monitor, nodes ...int) {
	t.Helper()
	if _, err := m.Inject(t.Context(), fault.Fault{}, func() (fault.Injection, error) { return injection{nodes: nodes}, nil }); err != nil {
		t.Fatal(err)
	}
}

func TestUnhealthyBeforeAFault(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		_, m := watch(t, 1)
		const want = "the service is unhealthy, so no fault is injected: node 1 (b:1): no response"
		inject := func() (fault.Injection, error) { return nil, errors.New("it was injected") }
		if _, err := m.Inject(t.Context(), fault.Fault{}, inject); err == nil || err.Error() != want {
			t.Errorf("error %v, want %s", err, want)
		}
	})
}

func TestUnhealthyDuringAFault(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		hit, failing []int
		givesUp      bool
	}{
		{[]int{0}, []int{0}, false},
		{[]int{0}, []int{0, 2}, true},
		{[]int{0, 1, 2}, []int{0, 1}, false},
		{[]int{0, 1, 2}, []int{0, 1, 2}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, m := watch(t)
			hit(t, m, test.hit...)
			s.fail(test.failing...)
			time.Sleep(2 * patience)
			if err := s.gaveUp.Load(); (err != nil) != test.givesUp || err != nil && !err.AfterFault {
				t.Errorf("the fault hit %v, and %v fail: the monitor says %v", test.hit, test.failing, err)
			}
		})
	}
}

func TestServiceGetsTimeToRecover(t *testing.T) {
	t.Parallel()
	for recovery, givesUp := range map[time.Duration]bool{patience - 2*time.Second: false, patience + 2*time.Second: true} {
		synctest.Test(t, func(t *testing.T) {
			s, m := watch(t)
			hit(t, m, 0)
			s.fail(0, 1)
			time.Sleep(patience / 2)
			m.Healed()
			s.fail(0)
			defer time.AfterFunc(recovery, func() { s.fail() }).Stop()
			if err := m.Await(t.Context()); (err != nil) != givesUp {
				t.Errorf("after a recovery of %v, the monitor says %v", recovery, err)
			}
		})
	}
}

type forwarded struct{ attach.Server }

func (forwarded) Attached() *attach.Service {
	return &attach.Service{Nodes: []attach.Node{{Address: "node0:80", Container: "web", IsForwarded: true}}}
}

func (forwarded) Health(_ context.Context, n cluster.NodeConfig) error {
	return errors.New("dial " + n.Address())
}

func TestProbeNamesTheContainer(t *testing.T) {
	want := node{}.Config().Label() + " (web:80): dial web:80"
	if err := attach.Probe(t.Context(), forwarded{}, []lab.Node{node{}})[0]; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
