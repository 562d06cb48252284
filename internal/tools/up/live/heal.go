package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/internal/sys/wait"
	"chaosctl/internal/tools/up/api"
)

// heal ends some started faults, once.
func (s *Session) heal(ctx context.Context, id string, allowsNoEffect bool) (api.Evidence, error) {
	s.mu.Lock()
	g := cmp.Or(s.groups[id], s.healed[id])
	delete(s.groups, id)
	delete(s.healed, id)
	s.mu.Unlock()
	if g == nil {
		return api.Evidence{}, &api.Error{Code: api.NotFound, Message: fmt.Sprintf("no fault has the id %q, or it is healed already", id)}
	}
	return s.healGroups(ctx, []*group{g}, allowsNoEffect)
}

// healAll ends a test. It heals all faults, the newest first, and waits for the nodes. The context of the nodes outlasts the request.
func (s *Session) healAll(nodesCtx, ctx context.Context, allowsNoEffect bool) (api.Evidence, error) {
	s.mu.Lock()
	groups := slices.SortedFunc(maps.Values(s.groups), func(a, b *group) int { return cmp.Compare(b.number, a.number) })
	s.healed = s.groups
	s.groups = map[string]*group{}
	s.mu.Unlock()
	groups = slices.DeleteFunc(groups, (*group).endIfOrphaned)
	evidence, healErr := s.healGroups(ctx, groups, allowsNoEffect)
	_, err := s.finishTest(nodesCtx)
	if err := errors.Join(healErr, err); err != nil {
		return evidence, &api.Error{Code: codeOf(err), Message: err.Error(), Evidence: &evidence}
	}
	return evidence, nil
}

func (s *Session) healGroups(ctx context.Context, groups []*group, allowsNoEffect bool) (api.Evidence, error) {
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

// finishTest is awaitReady at the end of a test.
func (s *Session) finishTest(ctx context.Context) (api.Cluster, error) {
	nodes, err := s.awaitReady(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	return nodes, errors.Join(err, s.checkReached(ctx))
}
