package service_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/service"
	"chaosctl/server/internal/store"
)

// node is a node without a network: the test transfers its changes with sendTo.
type node struct {
	*service.Service
	store store.Store
}

// sendTo merges all items into those of the other node.
func (n node) sendTo(t *testing.T, other node) {
	t.Helper()
	other.merge(t, n.changes(t))
}

func (n node) changes(t *testing.T) []replication.Change {
	t.Helper()
	changes, err := n.store.Changes(0, 1000, nil)
	if err != nil {
		t.Fatal(err)
	}
	return changes
}

func (n node) merge(t *testing.T, changes []replication.Change) {
	t.Helper()
	err := n.store.Update(func(tx replication.Tx) error {
		for _, c := range changes {
			if c.IsLocal() {
				continue
			}
			if _, err := merge.Apply(tx, c.Item); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// newNode returns a node that reacts to the changes of others.
func newNode(t *testing.T) node {
	t.Helper()
	return newNodeWith(t, nil)
}

func newNodeWith(t *testing.T, r service.Replication) node {
	t.Helper()
	s, st := newService(t, r)
	if _, err := st.Start(rand.Uint64()); err != nil {
		t.Fatal(err)
	}
	st.Observe(s.Observe(noObserver{}))
	ctx, stop := context.WithCancel(context.Background())
	var reactions sync.WaitGroup
	reactions.Go(func() { s.ReactToChanges(ctx) })
	t.Cleanup(func() {
		stop()
		reactions.Wait()
	})
	return node{s, st}
}

type noObserver struct{}

func (noObserver) Prepared([]replication.Change) {}
func (noObserver) Committed(int64)               {}
func (noObserver) Failed(replication.Start)      {}

// Two nodes get one of the two necessary votes each. After they exchange changes, one of them executes the
// action once.
func TestConsensusAcrossNodes(t *testing.T) {
	t.Parallel()
	a, b := newNode(t), newNode(t)
	register(t, a.Service, "amy", "bob")
	createPolicy(t, a.Service, "approve", `{"consensus":2}`)
	id := queueCreate(t, a.Service, "title")
	a.sendTo(t, b)
	for agent, n := range map[string]node{"amy": a, "bob": b} {
		if d, err := n.Approve(t.Context(), id, agent); err != nil || d.Decided {
			t.Fatalf("%s: %+v, %v", agent, d, err)
		}
	}
	for began := time.Now(); getPending(t, a.Service, id).Status == memory.StatusPending && time.Since(began) < time.Minute; {
		a.sendTo(t, b)
		b.sendTo(t, a)
	}
	a.sendTo(t, b)
	b.sendTo(t, a)
	want := getPending(t, a.Service, id)
	if want.Status != memory.StatusApproved || len(want.Approvals) != 2 {
		t.Errorf("pending action %+v", want)
	}
	if diff := cmp.Diff(want, getPending(t, b.Service, id)); diff != "" {
		t.Errorf("the nodes differ (-a +b):\n%s", diff)
	}
	for _, n := range []node{a, b} {
		memories, err := n.List(t.Context(), service.Query{Namespace: new("gov"), Limit: 10})
		if err != nil || len(memories) != 2 {
			t.Errorf("memories %+v (%v), want the policy and the new one", memories, err)
		}
	}
}

// The node with the last vote dies before it gets the other vote. No node executes the action by itself,
// but a repeated vote does.
func TestConsensusWithoutLastVoter(t *testing.T) {
	t.Parallel()
	a, b := newNode(t), newNode(t)
	register(t, a.Service, "amy", "bob")
	createPolicy(t, a.Service, "approve", `{"consensus":2}`)
	id := queueCreate(t, a.Service, "title")
	a.sendTo(t, b)
	if _, err := a.Approve(t.Context(), id, "amy"); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Approve(t.Context(), id, "bob"); err != nil {
		t.Fatal(err)
	}
	b.sendTo(t, a)
	if p := getPending(t, a.Service, id); p.Status != memory.StatusPending || len(p.Approvals) != 2 {
		t.Errorf("pending action %+v", p)
	}
	if d, err := a.Approve(t.Context(), id, "amy"); err != nil || !d.Decided || d.MemoryID == "" {
		t.Errorf("decision %+v, %v", d, err)
	}
}

// Two nodes execute the same action before they exchange changes.
func TestApproveOnTwoNodes(t *testing.T) {
	t.Parallel()
	a, b := newNode(t), newNode(t)
	createPolicy(t, a.Service, "approve", `"human"`)
	id := queueCreate(t, a.Service, "title")
	a.sendTo(t, b)
	var ids []string
	for _, n := range []node{a, b} {
		d, err := n.Approve(t.Context(), id, "boss")
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, d.MemoryID)
	}
	if ids[0] != ids[1] {
		t.Errorf("memory IDs differ: %q", ids)
	}
	for range 2 {
		a.sendTo(t, b)
		b.sendTo(t, a)
	}
	onA, errA := a.Get(t.Context(), ids[0])
	onB, errB := b.Get(t.Context(), ids[0])
	if err := errors.Join(errA, errB); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(onA, onB); diff != "" {
		t.Errorf("the nodes differ (-a +b):\n%s", diff)
	}
}

// An approval wins because the action was already executed.
func TestApprovalWinsOverRejection(t *testing.T) {
	t.Parallel()
	a, b := newNode(t), newNode(t)
	createPolicy(t, a.Service, "approve", `"human"`)
	id := queueCreate(t, a.Service, "title")
	a.sendTo(t, b)
	if _, err := b.Reject(t.Context(), id, "rejecter"); err != nil {
		t.Fatal(err)
	}
	if _, err := a.Approve(t.Context(), id, "approver"); err != nil {
		t.Fatal(err)
	}
	a.sendTo(t, b)
	b.sendTo(t, a)
	for _, n := range []node{a, b} {
		if p := getPending(t, n.Service, id); p.Status != memory.StatusApproved || p.DecidedBy != "approver" {
			t.Errorf("pending action %+v", p)
		}
	}
}
