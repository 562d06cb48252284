package live

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/injection"
)

// ErrNeverReached reports faults that have disturbed the nodes, but cannot have tested anything.
var ErrNeverReached = errors.New("the faults have tested nothing, because no caller has ever reached the cluster: " +
	"the test may use another server, so give it the address in CHAOS_ADDRESS")

// messagesByCaller returns nil if the connections of the command are not traced.
func (d *deployment) messagesByCaller() map[int]int64 {
	if d.proxy == nil {
		return nil
	}
	return d.proxy.MessagesByCaller()
}

// sendersSince returns the processes of the command that have sent data after an earlier messagesByCaller.
func (d *deployment) sendersSince(earlier map[int]int64) []int {
	now := d.messagesByCaller()
	maps.DeleteFunc(now, func(pid int, messages int64) bool { return messages == earlier[pid] })
	return slices.Sorted(maps.Keys(now))
}

// taker describes another test process that has taken an ended fault from its owner, or returns "". A fault also counts as taken
// if only other tests have sent anything meanwhile.
func (r *run) taker(owner int) string {
	d := r.deployment
	if d.Callers == nil || r.active == nil || !injection.SeesCaller(r.Fault) {
		return ""
	}
	for _, hit := range injection.Hits(r.active) {
		if other := d.Callers.OtherTest(owner, hit.Caller); other != "" && slices.Contains(r.senders, hit.Caller) {
			return other
		}
	}
	other := ""
	for _, pid := range r.senders {
		other = d.Callers.OtherTest(owner, pid)
		if other == "" {
			return ""
		}
	}
	return other
}

// otherThan describes a client of the API if it is another test than the living one that has started some faults, or returns "".
func (g *group) otherThan(client int) string {
	callers := g.deployment.Callers
	if callers == nil || g.isShared || !callers.Lives(g.owner) {
		return ""
	}
	return callers.OtherTest(g.owner, client)
}

// noteInterruption precedes a request that ends the faults of all tests. It reports whether these are of another one.
func (g *group) noteInterruption(client int) (isOfOther bool) {
	other := g.otherThan(client)
	isActive := slices.ContainsFunc(g.runs, func(r *run) bool { return !wait.IsClosed(r.ended) })
	if other != "" && isActive {
		g.interrupter.CompareAndSwap(nil, &other)
	}
	return other != ""
}

// whyUntested returns how another test has kept a fault from this one, or "".
func (g *group) whyUntested(r *run) string {
	const remedy = "run the tests of one cluster one after the other"
	if other := g.interrupter.Load(); other != nil {
		return fmt.Sprintf("another test, %s, has ended it: %s", *other, remedy)
	}
	if other := r.taker(g.owner); other != "" && !g.isShared {
		return fmt.Sprintf("another test, %s, has taken it: %s", other, remedy)
	}
	return ""
}

// unhealedMisses follows the end of all faults. It names those without an effect that no test has healed; mu is held.
func (s *Session) unhealedMisses() (err error) {
	for _, g := range s.groupsInOrder() {
		isForgotten := !g.isShared && g.deployment == s.newest.Load() // a reset is a way to end faults
		for _, r := range g.runs {
			if effect, _ := r.result(); !effect.Effective && isForgotten {
				err = errors.Join(err, fmt.Errorf("%s was never healed, and had no effect: %s", effect.Fault, effect.Reason))
			}
		}
	}
	return err
}

// WasReached reports whether the command has ever tried to connect to a node, in this cluster or in one before it.
func (s *Session) WasReached(ctx context.Context) bool {
	host, hasCaller := s.config.Blueprint.Lab.(sandboxlab.CallerHost)
	if !s.wasReached.Load() && (!hasCaller || host.WasReached(ctx, s.config.Settings.Nodes)) {
		s.wasReached.Store(true)
	}
	return s.wasReached.Load()
}

// noteFault follows the heal of a fault that had an effect. Its test may still make its first connection.
func (s *Session) noteFault() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hadFault = true
}

// checkReached follows a test. It returns ErrNeverReached at most once for each fault; mu is held.
func (s *Session) checkReached(ctx context.Context) error {
	hadFault := s.hadFault
	s.hadFault = false
	if hadFault && !s.WasReached(ctx) {
		return ErrNeverReached
	}
	return nil
}
