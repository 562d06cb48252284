package custom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
)

// memberTimeout is the default timeout of a step of leave or join. Another node is asked after it.
const memberTimeout = 3 * time.Second

// member is the node that leaves or joins, in templates.
type member struct {
	Node                int
	Name, Host, Address string
}

// checkMaintenance finds the mistakes in actions, leave and join.
func (d *Definition) checkMaintenance(m *mistakes) {
	v := d.variables(d.exampleNode())
	check := func(path string, s *step) {
		d.checkOperation(m, path, s.operation())
		m.checkOperationTemplates(path, s.operation(), v)
	}
	for name, s := range d.Actions {
		named := fault.Kind{Spec: fault.Spec{Name: name}, New: func(*fault.Params) fault.Injector { return &injector{} }}
		if err := named.Validate(); err != nil {
			m.add("actions."+name, "%w", errors.Unwrap(err))
		}
		check("actions."+name, s)
	}
	for key, steps := range map[string][]step{"leave": d.Leave, "join": d.Join} {
		if len(steps) == 0 && len(d.Leave)+len(d.Join) > 0 {
			m.add(map[string]string{"leave": "join", "join": "leave"}[key], "%s is missing: replace_member needs both", key)
		}
		for i := range steps {
			check(stepName(key, i, steps), &steps[i])
		}
	}
}

// actor is the part of all adapters that runs actions. Unlike the definition, an adapter has the values of --set.
type actor interface {
	act(ctx context.Context, s *step, t system.ActionTarget) error
}

func (a *adapter) act(ctx context.Context, s *step, t system.ActionTarget) error {
	return a.provision(ctx, s, a.service.variables(t.Node), t.Run)
}

func (d *Definition) actions() (all []system.Action) {
	for _, name := range slices.Sorted(maps.Keys(d.Actions)) {
		s := d.Actions[name]
		all = append(all, system.Action{
			Name: name, Summary: "an action of the description", RunsCommands: s.Command != "", Interval: 100 * time.Millisecond,
			Run: func(ctx context.Context, t system.ActionTarget) error {
				if a, ok := t.Server.(actor); ok {
					return a.act(ctx, s, t)
				}
				a := d.newAdapter(0)
				defer a.CloseIdle()
				return a.act(ctx, s, t)
			},
		})
	}
	return all
}

var _ cluster.Membership = (*adapter)(nil)

// Leave implements cluster.Membership.
func (a *adapter) Leave(ctx context.Context, c cluster.MemberChange) error {
	return a.changeMembers(ctx, "leave", a.service.Leave, c)
}

// Join implements cluster.Membership.
func (a *adapter) Join(ctx context.Context, c cluster.MemberChange) error {
	return a.changeMembers(ctx, "join", a.service.Join, c)
}

func (a *adapter) changeMembers(ctx context.Context, key string, steps []step, c cluster.MemberChange) error {
	if !a.service.roles.Of(c.Member.Index).HoldsData { // it is no member
		return nil
	}
	v, of := a.service.variables(c.Via), a.service.variables(c.Member)
	v.Member = member{of.Node, of.Name, of.Host, of.Address}
	for i, s := range steps {
		s.Timeout = cmp.Or(s.Timeout, memberTimeout)
		if err := a.provision(ctx, &s, v, c.Run); err != nil {
			return fmt.Errorf("%s on %s: %w", stepName(key, i, steps), a.service.roles.LabelOf(v.Name), err)
		}
	}
	return nil
}
