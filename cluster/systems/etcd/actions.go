package etcd

import (
	"context"
	"time"

	"chaosctl/cluster/system"
)

func actions() []system.Action {
	return []system.Action{
		{Name: "compact", Summary: "discard all revisions but the current one", Run: withAdapter((*Adapter).compact)},
		{Name: "defragment", Summary: "rewrite the database file of one member", Run: withAdapter((*Adapter).defragment)},
		{
			Name: "move_leader", Summary: "hand the lead to one member, or from it to the next one",
			MinNodes: 2, Interval: 500 * time.Millisecond, Run: withAdapter((*Adapter).moveLeader),
		},
	}
}

// withAdapter gives an action connections of its own, so that it also works if a user wraps the adapter.
func withAdapter(run func(*Adapter, context.Context, system.ActionTarget) error) func(context.Context, system.ActionTarget) error {
	return func(ctx context.Context, t system.ActionTarget) error {
		a := New(Options{})
		defer a.CloseIdle()
		return run(a, ctx, t)
	}
}

// compact waits until the revisions are removed, so that compactions do not pile up.
func (a *Adapter) compact(ctx context.Context, t system.ActionTarget) error {
	s, err := a.status(ctx, t.Node)
	if err != nil {
		return err
	}
	return a.call(ctx, t.Node, "/v3/kv/compaction", map[string]any{"revision": s.Header.Revision, "physical": true})
}

func (a *Adapter) defragment(ctx context.Context, t system.ActionTarget) error {
	return a.call(ctx, t.Node, "/v3/maintenance/defragment", struct{}{})
}

func (a *Adapter) moveLeader(ctx context.Context, t system.ActionTarget) error {
	ctx, cancel := context.WithTimeout(ctx, system.FailoverTimeout) // etcd keeps waiting after a transfer has failed
	defer cancel()
	leader, err := a.Leader(ctx, t.Nodes)
	if err != nil {
		return err
	}
	successor := t.Node
	if leader == successor.Index {
		successor = t.Nodes[(leader+1)%len(t.Nodes)]
	}
	s, err := a.status(ctx, successor)
	if err != nil {
		return err
	}
	return a.call(ctx, t.Nodes[leader], "/v3/maintenance/transfer-leadership", map[string]any{"targetID": s.Header.Member})
}
