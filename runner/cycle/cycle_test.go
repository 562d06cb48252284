package cycle

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/schedule"
)

func TestLaterAttemptsLastLonger(t *testing.T) {
	t.Parallel()
	fault, err := parse("partition(for=500ms)")
	if err != nil {
		t.Fatal(err)
	}
	for attempt, want := range map[int]time.Duration{
		1: 500 * time.Millisecond, 2: time.Second, 3: 1500 * time.Millisecond, 4: 2 * time.Second, 9: 2 * time.Second,
	} {
		got := faultDuration(fault.LongestFault(), 0, attempt)
		if got != want {
			t.Errorf("attempt %d lasts %v, want %v", attempt, got, want)
		}
		if limit := WriteTimeout(Settings{}, fault); limit <= got {
			t.Errorf("clients wait %v, less than the fault of attempt %d", limit, attempt)
		}
	}
}

// Requests that are blocked from the start of a fault do not count as contained, so those after them must end during the fault, too.
func TestLaterAttemptsOutlastBlockedRequests(t *testing.T) {
	t.Parallel()
	const planned, timeout = 500 * time.Millisecond, 2 * time.Second
	for attempt, want := range map[int]time.Duration{1: planned, 2: 2*timeout + planned, maxAttempts: 2*timeout + planned} {
		if got := faultDuration(planned, timeout, attempt); got != want {
			t.Errorf("attempt %d lasts %v, want %v", attempt, got, want)
		}
	}
	if got := faultDuration(0, timeout, maxAttempts); got != 0 {
		t.Errorf("a kill lasts %v, want no time", got)
	}
	if got := faultDuration(time.Minute, timeout, maxAttempts); got != maxFaultFactor*time.Minute {
		t.Errorf("a long fault lasts %v, want %v", got, maxFaultFactor*time.Minute)
	}
}

// TestFaultWaitsForAcknowledgement has a service without automatic failover, which acknowledges nothing after the kill of its primary.
// So each fault must start after the first acknowledgement. One has come when more writes were sent than there are clients.
func TestFaultWaitsForAcknowledgement(t *testing.T) {
	t.Parallel()
	const writes, clients = 40, 8
	for seed := range Seed(50) {
		p := &plan{}
		p.Settings = Settings{
			Writes: writes, Concurrency: clients, Seed: seed, Guarantees: history.Guarantees{ManualFailover: true},
		}
		if at := drawTrigger(p, &scheduledFault{}, writes, trigger{}); at.sent <= clients || at.sent > writes {
			t.Errorf("seed %v: the fault starts after %d writes, want more than %d", seed, at.sent, clients)
		}
	}
}

func TestSeed(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{"0": "0000000000000000", "5F3a": "0000000000005f3a", "ffffffffffffffff": "ffffffffffffffff"} {
		seed, err := ParseSeed(text)
		if err != nil || seed.String() != want {
			t.Errorf("ParseSeed(%q) = %v, %v, want %s", text, seed, err, want)
		}
		encoded, err := json.Marshal(seed)
		var decoded Seed
		if err != nil || json.Unmarshal(encoded, &decoded) != nil || decoded != seed {
			t.Errorf("%v became %s and %v, %v", seed, encoded, decoded, err)
		}
	}
	for _, text := range []string{"", "0x1", "-1", "g", "10000000000000000"} {
		if _, err := ParseSeed(text); err == nil {
			t.Errorf("ParseSeed(%q) accepted it", text)
		}
	}
}

// unreadableStore is an Inspector on a host that cannot read the nodes' data.
type unreadableStore struct{ cluster.Inspector }

func (unreadableStore) Integrity(context.Context, cluster.NodeConfig) ([]string, error) {
	return nil, fs.ErrPermission
}

func TestUnreadableDataIsNotDamaged(t *testing.T) {
	t.Parallel()
	c := onFakeCluster(Settings{Nodes: 1})
	c.inspector.checkIntegrity(t.Context(), unreadableStore{})
	if len(c.rec.history.Integrity) > 0 {
		t.Errorf("integrity %+v, want nothing about the system", c.rec.history.Integrity)
	}
	if diff := cmp.Diff([]string{"cannot check the data of node 0: permission denied"}, c.rec.history.HostErrors); diff != "" {
		t.Errorf("problems of the host (-want +got):\n%s", diff)
	}
}

func TestCorruptionIsNotHostError(t *testing.T) {
	t.Parallel()
	c := onFakeCluster(Settings{Nodes: 2})
	c.rec.history.FaultWindows = []history.FaultWindow{{Nodes: []int{0}, Killed: true, Disk: history.DiskCorrupt}}
	c.inspector.checkIntegrity(t.Context(), unreadableStore{})
	if diff := cmp.Diff([]string{"cannot check the data of node 1: permission denied"}, c.rec.history.HostErrors); diff != "" {
		t.Errorf("problems of the host (-want +got):\n%s", diff)
	}
}

func TestCleanupRunsEveryStepInReverse(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		var steps cleanupStack
		var ran []string
		for _, name := range []string{"first", "second", "third"} {
			steps.push(func(ctx context.Context) error {
				ran = append(ran, name)
				return errors.Join(ctx.Err(), errors.New(name+" failed"))
			})
		}
		err := steps.run(ctx)
		if diff := cmp.Diff([]string{"third", "second", "first"}, ran); diff != "" {
			t.Errorf("steps (-want +got):\n%s", diff)
		}
		for _, name := range ran {
			if !strings.Contains(err.Error(), name+" failed") {
				t.Errorf("%v does not contain the error of the %s step", err, name)
			}
		}
		if errors.Is(err, context.Canceled) {
			t.Error("a step ran with the cancelled context")
		}
		if steps.run(ctx) != nil || len(ran) != 3 {
			t.Errorf("the steps ran again: %v", ran)
		}
	})
}

func TestCrashRecord(t *testing.T) {
	t.Parallel()
	fault, err := parse("pause")
	if err != nil {
		t.Fatal(err)
	}
	settings := Settings{Nodes: 3, Quorum: 2, Writes: 10}
	runner := Runner{Inputs: Inputs{Try: Try{Settings: settings, Schedule: fault}}}
	info := runner.NewInfo(7, 1, time.Now())
	if r := runner.CrashRecord(info, false, "killed"); r.Interrupted || r.HarnessError == nil || r.Cycle != 7 {
		t.Errorf("record of a shard that died: %+v", r)
	}
	if r := runner.CrashRecord(info, true, "killed"); !r.Interrupted || r.HarnessError != nil {
		t.Errorf("record of a shard that was killed on request: %+v", r)
	}
}

// parse reads a schedule of faults that do nothing.
func parse(text string) (schedule.Schedule, error) {
	var kinds []fault.Kind
	for _, name := range []string{"partition", "pause"} {
		kinds = append(kinds, fault.Kind{
			Spec: fault.Spec{Name: name, Params: []fault.Param{fault.DurationParam("for", "500ms", "how long")}},
			New:  func(*fault.Params) fault.Injector { return struct{ fault.Injector }{} },
		})
	}
	return schedule.Parse(kinds, text)
}

// onFakeCluster returns a cycle whose nodes run.
func onFakeCluster(s Settings) *cycle {
	d := newDeployment()
	d.nodes.cluster = fakeCluster{size: s.Nodes}
	return newCycle(&plan{Inputs: Inputs{Try: Try{Settings: s}}}, d, &pastCycles{})
}

// fakeCluster is a lab.Cluster without processes.
type fakeCluster struct {
	lab.Cluster
	size int
}

func (c fakeCluster) Nodes() []lab.Node {
	nodes := make([]lab.Node, c.size)
	for i := range nodes {
		nodes[i] = fakeNode{index: i}
	}
	return nodes
}

type fakeNode struct {
	lab.Node
	index int
}

func (n fakeNode) Config() cluster.NodeConfig { return cluster.NodeConfig{Index: n.index} }
func (fakeNode) Kill(context.Context) error   { return nil }
func (fakeNode) Running() bool                { return true }
