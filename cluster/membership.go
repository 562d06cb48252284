package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Membership is a Server whose members can be replaced. Each method is called with one running node after the other until it
// succeeds. So it must also succeed if an earlier call has had its effect.
type Membership interface {
	// Leave removes a member that is down.
	Leave(ctx context.Context, c MemberChange) error
	// Join adds the member again. It then starts without data, and with NodeConfig.Replaced.
	Join(ctx context.Context, c MemberChange) error
}

// MemberChange is a request to one node about another one.
type MemberChange struct {
	Member NodeConfig // that leaves or joins
	Via    NodeConfig // that gets the request
	Run    RunFunc    // of Via
}

// The steps of a replacement.
const (
	original int32 = iota
	leaving
	joining
	replaced
)

const memberInterval = 100 * time.Millisecond

// Replace removes a node that is down from its cluster. The caller removes its data. The next Start adds it as a new member, and
// first completes the removal if ctx has ended too soon.
func (n *Node) Replace(ctx context.Context, m Membership) error {
	n.membership.Store(&m)
	n.replacement.Store(leaving)
	return n.advance(ctx, leaving, "leave", Membership.Leave)
}

// MustJoin reports whether the next Start needs the other nodes to complete a replacement.
func (n *Node) MustJoin() bool {
	step := n.replacement.Load()
	return step == leaving || step == joining
}

func (n *Node) completeReplacement(ctx context.Context) error {
	if err := n.advance(ctx, leaving, "leave", Membership.Leave); err != nil {
		return err
	}
	return n.advance(ctx, joining, "join", Membership.Join)
}

// advance repeats a step of the replacement until it succeeds, if it is the next one.
func (n *Node) advance(ctx context.Context, step int32, verb string, change func(Membership, context.Context, MemberChange) error) error {
	if n.replacement.Load() != step {
		return nil
	}
	err := Await(ctx, memberInterval, func(ctx context.Context) error {
		err := errors.New("no other node runs")
		for _, via := range n.cluster.nodes {
			if via == n || !via.Running() {
				continue
			}
			if err = change(*n.membership.Load(), ctx, MemberChange{Member: n.config, Via: via.config, Run: via.run}); err == nil {
				break
			}
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("%s the cluster: %w", verb, err)
	}
	n.replacement.Store(step + 1)
	return nil
}
