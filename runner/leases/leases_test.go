package leases_test

import (
	"context"
	"reflect"
	"runtime"
	"testing"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/injection"
	"chaosctl/runner/leases"
)

func newFault(conflictKey string, needs ...lab.Capability) *fault.Fault {
	return &fault.Fault{Spec: fault.Spec{ConflictKey: conflictKey, Needs: fault.Needs{Lab: needs}}}
}

func TestBootKeepsOnlyChangesOfTheProcessAway(t *testing.T) {
	var table leases.Table
	aim := fault.Aim{Among: []int{0}, Count: 1}
	release := table.Boot(nil, 0)
	if conflict := table.Acquire(newFault(injection.DiskKey, lab.LocalProcesses), aim); conflict != nil {
		t.Errorf("a disk fault has the conflict %+v", conflict)
	}
	tracing := newFault("process", lab.LocalProcesses)
	conflict := table.Acquire(tracing, aim)
	if conflict == nil || !conflict.IsBoot {
		t.Fatalf("a fault on the process has the conflict %+v", conflict)
	}
	release()
	if err := conflict.Await(t.Context()); err != nil || table.Acquire(tracing, aim) != nil {
		t.Fatalf("after the boot: %v", err)
	}
	if conflict := table.Acquire(newFault("process"), aim); conflict == nil || conflict.Holder != tracing {
		t.Errorf("a second fault has the conflict %+v", conflict)
	}
}

type healCounter struct {
	fault.Injection
	heals chan struct{}
}

func (h healCounter) Heal(context.Context) error {
	h.heals <- struct{}{}
	return nil
}

func TestDiskIsNotHealedDuringAStart(t *testing.T) {
	var table leases.Table
	active := healCounter{heals: make(chan struct{}, 2)}
	release := table.KeepMounts()
	if err := table.Heal(t.Context(), newFault("links"), active); err != nil {
		t.Fatal(err)
	}
	<-active.heals
	go table.Heal(t.Context(), newFault(injection.DiskKey), active)
	// The heal of the disk either waits already, or will find the start under way.
	for range 100 {
		runtime.Gosched()
	}
	if len(active.heals) > 0 {
		t.Error("the disk was healed during the start")
	}
	release()
	<-active.heals
}

type dependent struct {
	cluster.Server
	needs map[int][]int
}

func (d dependent) DependsOn(node int) []int { return d.needs[node] }

type member struct {
	lab.Node
	config cluster.NodeConfig
}

func (m member) Config() cluster.NodeConfig { return m.config }

func TestStartOrder(t *testing.T) {
	roles := history.Roles{
		{Name: "web", Count: 1, Serves: true}, {Name: "poller", Count: 1}, {Name: "db", Count: 2, HoldsData: true}, {Name: "indexer", Count: 1},
	}
	var members []lab.Node
	for i := range roles.Size() {
		members = append(members, member{config: cluster.NodeConfig{Index: i, Roles: roles}})
	}
	server := dependent{needs: map[int][]int{1: {0}, 4: {2, 3}}}
	got := leases.StartOrder(server, members, []int{0, 1, 2, 3, 4})
	if want := [][]int{{2, 3}, {4}, {0}, {1}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
