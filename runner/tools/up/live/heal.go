package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/tools/up/api"
)

// heal ends some started faults, once.
func (s *Session) heal(nodesCtx, ctx context.Context, id string, allowsNoEffect bool) (api.Evidence, error) {
	s.mu.Lock()
	g := cmp.Or(s.groups[id], s.healed[id])
	delete(s.groups, id)
	delete(s.healed, id)
	s.mu.Unlock()
	if g == nil {
		return api.Evidence{}, &api.Error{Code: api.NotFound, Message: fmt.Sprintf("no fault has the id %q, or it is healed already", id)}
	}
	return s.healGroups(nodesCtx, ctx, []*group{g}, allowsNoEffect)
}

// groupsInOrder returns the faults that wait for their heal, the newest first; mu is held.
func (s *Session) groupsInOrder() []*group {
	return slices.SortedFunc(maps.Values(s.groups), func(a, b *group) int { return cmp.Compare(b.number, a.number) })
}

// takeOwn returns the faults that a client of the API may answer for. It also returns those of other tests, which stay for their own heals.
func (s *Session) takeOwn(client int) (own, others []*group) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.healed = map[string]*group{}
	for _, g := range s.groupsInOrder() {
		if g.noteInterruption(client) {
			others = append(others, g)
			continue
		}
		own = append(own, g)
		s.healed[g.id] = g
		delete(s.groups, g.id)
	}
	return own, others
}

// healAll ends a test. It heals all faults, and waits for the nodes. The context of the nodes outlasts the request.
func (s *Session) healAll(nodesCtx, ctx context.Context, client int, allowsNoEffect bool) (api.Evidence, error) {
	groups, ofOthers := s.takeOwn(client)
	for _, g := range ofOthers {
		_, _ = g.heal(ctx) // its own test gets the result
	}
	groups = slices.DeleteFunc(groups, (*group).endIfOrphaned)
	evidence, healErr := s.healGroups(nodesCtx, ctx, groups, allowsNoEffect)
	_, err := s.finishTest(nodesCtx)
	if err := errors.Join(healErr, err); err != nil {
		return evidence, &api.Error{Code: codeOf(err), Message: err.Error(), Evidence: &evidence}
	}
	return evidence, nil
}

func (s *Session) healGroups(nodesCtx, ctx context.Context, groups []*group, allowsNoEffect bool) (api.Evidence, error) {
	evidence := api.Evidence{Effective: true, Faults: []api.Effect{}, Down: []int{}}
	var errs []error
	var misses []string
	for _, g := range groups {
		effects, err := g.heal(ctx)
		errs = append(errs, err)
		evidence.Faults = append(evidence.Faults, effects...)
		for _, effect := range effects {
			evidence.Effective = evidence.Effective && effect.Effective
			switch {
			case allowsNoEffect:
			case !effect.Effective:
				misses = append(misses, fmt.Sprintf("%s had no effect: %s", effect.Fault, effect.Reason))
			case !g.isShared:
				s.noteFault()
			}
		}
	}
	if d := s.newest.Load(); d != nil && slices.ContainsFunc(groups, func(g *group) bool { return g.deployment == d && !wait.IsClosed(d.closing) }) {
		errs = append(errs, d.keeper.restartExited(nodesCtx))
		evidence.Down = d.keeper.down()
		errs = append(errs, d.keeper.takeCrashes())
	}
	err := errors.Join(errs...)
	if err == nil && misses != nil {
		err = &api.Error{Code: api.NoEffect, Message: strings.Join(misses, "; ")}
	}
	if err != nil {
		return evidence, &api.Error{Code: codeOf(err), Message: err.Error(), Evidence: &evidence}
	}
	return evidence, nil
}

// resetFor is Reset for a client of the API, which may end the faults of other tests.
func (s *Session) resetFor(ctx context.Context, client int) (api.Cluster, error) {
	s.mu.Lock()
	for _, g := range s.groups {
		g.noteInterruption(client)
	}
	s.mu.Unlock()
	return s.Reset(ctx)
}

// finishTest is awaitReady at the end of a test.
func (s *Session) finishTest(ctx context.Context) (api.Cluster, error) {
	nodes, err := s.awaitReady(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	return nodes, errors.Join(err, s.checkReached(ctx))
}
