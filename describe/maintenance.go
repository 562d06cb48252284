package describe

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
	"chaosctl/faults/fault"
)

// checkMaintenance finds the mistakes in actions, leave and join.
func checkMaintenance(s *service, m *mistakes) {
	r := s.requests
	v := exampleVariables(s)
	for name, action := range r.actions {
		named := fault.Kind{Spec: fault.Spec{Name: name}, New: func(*fault.Params) fault.Injector { return &injector{} }}
		if err := named.Validate(); err != nil {
			m.add(action.Path(), "%w", errors.Unwrap(err))
		}
		m.addFindings(request.CheckTemplates(action, v))
	}
	if len(r.leave) > 0 && len(r.join) == 0 {
		m.add("leave", "join is missing: replace_member needs both")
	}
	if len(r.join) > 0 && len(r.leave) == 0 {
		m.add("join", "leave is missing: replace_member needs both")
	}
	checkSteps(m, v, r.leave)
	checkSteps(m, v, r.join)
}

// actor is the part of all adapters that runs actions. Unlike the definition, an adapter has the values of --set.
type actor interface {
	act(ctx context.Context, r *request.Request, t system.ActionTarget) error
}

func actionsOf(s *service) (all []system.Action) {
	for _, name := range slices.Sorted(maps.Keys(s.requests.actions)) {
		r := s.requests.actions[name]
		all = append(all, system.Action{
			Name: name, Summary: "an action of the description", RunsCommands: r.Spec().Command != "", Interval: 100 * time.Millisecond,
			Run: func(ctx context.Context, t system.ActionTarget) error {
				if a, ok := t.Server.(actor); ok {
					return a.act(ctx, r, t)
				}
				a := maintainer{newSession(s, 0)}
				defer a.CloseIdle()
				return a.act(ctx, r, t)
			},
		})
	}
	return all
}

// maintainer runs actions, and replaces members.
type maintainer struct{ *session }

var _ cluster.Membership = (*adapter)(nil)

func (m maintainer) act(ctx context.Context, r *request.Request, t system.ActionTarget) error {
	v := m.variables(t.Node)
	return m.provision(ctx, r, &v, t.Run)
}

// Leave implements cluster.Membership.
func (m maintainer) Leave(ctx context.Context, c cluster.MemberChange) error {
	return m.changeMembers(ctx, m.requests.leave, c)
}

// Join implements cluster.Membership.
func (m maintainer) Join(ctx context.Context, c cluster.MemberChange) error {
	return m.changeMembers(ctx, m.requests.join, c)
}

func (m maintainer) changeMembers(ctx context.Context, steps []*request.Request, c cluster.MemberChange) error {
	if !m.topology.roles.Of(c.Member.Index).HoldsData { // it is no member
		return nil
	}
	v := m.variables(c.Via)
	of := m.variables(c.Member)
	v.Member = expand.Member{Node: of.Node, Name: of.Name, Host: of.Host, Address: of.Address}
	for _, r := range steps {
		if err := m.provision(ctx, r, &v, c.Run); err != nil {
			return fmt.Errorf("%s on %s: %w", r.Path(), m.topology.roles.LabelOf(v.Name), err)
		}
	}
	return nil
}
