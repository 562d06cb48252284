package live

import (
	"context"
	"errors"
	"maps"
	"slices"

	"chaosctl/internal/cluster/sandboxlab"
	"chaosctl/internal/runner/injection"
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

// taker describes another test process that has taken an ended fault from its owner, or returns "". If the fault has hit no request of
// the command itself, it counts as taken when only other tests have sent anything meanwhile.
func (r *run) taker(owner int) string {
	d := r.deployment
	if d.Callers == nil || r.active == nil || !injection.SeesCaller(r.Fault) {
		return ""
	}
	for _, hit := range injection.Hits(r.active) {
		if other := d.Callers.OtherTest(owner, hit.Caller); other != "" {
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
