//go:build integration

package simulation

import (
	"fmt"
	"testing"
	"time"
)

// staleCoordinator has node 1 miss an acknowledged update, and then refuse a request that the others have stored.
const staleCoordinator = `
	0 create a
	@20ms 1 deafen 0
	@20ms 1 deafen 2
	@21ms 0 content a
	@30ms 1 %s a
	%s`

func runStaleCoordinator(t *testing.T, seed uint64, verb, then string) *cluster {
	t.Helper()
	steps, err := ParseHistory(fmt.Sprintf(staleCoordinator, verb, then))
	if err != nil {
		t.Fatal(err)
	}
	c := newCluster(Config{Seed: seed, Nodes: 3, Writes: 2, KeepDeleted: time.Hour}, nil)
	if err := c.run(steps, tracer{}); err != nil {
		t.Fatalf("seed %d: %v", seed, err)
	}
	return c
}

func TestRefusedWriteKeepsUnknownUpdate(t *testing.T) {
	t.Parallel()
	for name, then := range map[string]string{
		"no other fault":    "",
		"peers restart":     "@50ms 0 crash\n@50ms 2 crash",
		"all nodes restart": "0 crash\n1 crash\n2 crash",
		"long partition":    "0 sleep 2000",
		"lost disk":         "0 wipe\n2 crash",
	} {
		for _, verb := range []string{"create", "content", "delete", "forget"} {
			t.Run(verb+", "+name, func(t *testing.T) {
				t.Parallel()
				for i := range uint64(10) {
					c := runStaleCoordinator(t, 2*i+1, verb, then) // odd seeds write nothing after the history
					if got, want := c.final()["a"], c.requests[1].value; got != want {
						t.Fatalf("seed %d: the content is %q, want %q:\n%s", c.Seed, got, want, c.dump())
					}
				}
			})
		}
	}
}

func TestUndoLogsEmptyInHealthyCluster(t *testing.T) {
	t.Parallel()
	c := runStaleCoordinator(t, 1, "content", "")
	entries := func() (count int) {
		for _, n := range c.nodes {
			count += len(n.disk.image.undo.entries)
		}
		return count
	}
	if entries() == 0 {
		t.Fatal("no node has logged a state")
	}
	if c.runUntil(c.now + int64(time.Second)); entries() > 0 {
		t.Errorf("%d entries remain", entries())
	}
}

func TestCheckerRejectsEffectOfRefusedWrite(t *testing.T) {
	t.Parallel()
	c := runStaleCoordinator(t, 1, "content", "0 crash\n1 crash\n2 crash")
	for _, wrong := range []string{"", c.requests[0].value, c.requests[2].value} {
		if c.isExplained("a", wrong) {
			t.Errorf("the checker accepts %q instead of the acknowledged update", wrong)
		}
	}
}

// TestRefusedArchivingKeepsAcknowledgedCopy archives a memory twice. Both records have the same time, that of the memory.
func TestRefusedArchivingKeepsAcknowledgedCopy(t *testing.T) {
	t.Parallel()
	steps, err := ParseHistory(`
		0 create a
		@20ms 1 isolate
		1 forget a
		0 forget a`)
	if err != nil {
		t.Fatal(err)
	}
	c := newCluster(Config{Seed: 1, Nodes: 3, Writes: 2, KeepDeleted: time.Hour}, nil)
	if err := c.run(steps, tracer{}); err != nil {
		t.Fatal(err)
	}
	if c.isExplained("archive id-v1", "") {
		t.Error("the checker accepts an archive without the memory")
	}
}

func TestRefusedRenameCanBeRepeated(t *testing.T) {
	t.Parallel()
	steps, err := ParseHistory("0 create a\n0 isolate\n0 rename a\n0 connect\n0 sleep 200\n0 rename a")
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(20) {
		c := newCluster(Config{Seed: seed, Nodes: 3, Writes: 2, KeepDeleted: time.Hour}, nil)
		if err := c.run(steps, tracer{}); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if repeated := c.requests[2]; repeated.outcome != acknowledged || repeated.tries > 0 {
			t.Fatalf("seed %d: %v after %d retries:\n%s", seed, repeated.outcome, repeated.tries, c.dump())
		}
	}
}

// TestWriteOnRefusedOneRunsAgain has an upsert take over the higher priority of one that is refused while it waits.
func TestWriteOnRefusedOneRunsAgain(t *testing.T) {
	t.Parallel()
	c := newCluster(Config{Seed: 1, Nodes: 3, Writes: 2, KeepDeleted: time.Hour}, nil)
	create := func(at time.Duration, value string, extraPriority int32) *request {
		c.runUntil(int64(at))
		r := &request{Step: Step{Verb: Create}, value: value, extraPriority: extraPriority}
		c.start(c.nodes[0], r)
		return r
	}
	create(5*time.Millisecond, "first", 0)
	c.settle()
	c.nodes[0].isolated = true
	high, later := create(20*time.Millisecond, "high", 4), create(160*time.Millisecond, "later", 1)
	c.runUntil(int64(190 * time.Millisecond))
	if err := c.recover(); err != nil {
		t.Fatal(err)
	}
	m := c.nodes[1].disk.image.items[0].Memory
	if high.outcome != refused || later.outcome != acknowledged || m.Content != "later" || m.Priority != 6 {
		t.Errorf("the priority is %d, want 6:\n%s", m.Priority, c.dump())
	}
}
