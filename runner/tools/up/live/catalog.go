// Package live keeps a cluster running without a workload, and starts and heals faults on request.
package live

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/labs/plainlab"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/injection"
	"chaosctl/runner/schedule"
)

// The roles of the user's command, and of the nodes of a system without roles.
const (
	CallerRole  = sandboxlab.CallerRole
	defaultRole = sandboxlab.DefaultRole
)

// Catalog has the faults that a cluster can get.
type Catalog struct {
	Service system.Kind
	Place   lab.Kind
	// Refused says, by the name of a kind, why the nodes are not prepared for it.
	Refused map[string]*fault.UnsupportedError

	kinds []fault.Kind
	roles history.Roles // without the caller
}

// NewCatalog returns the catalog for a cluster of a size.
func NewCatalog(r runner.Registry, service system.Kind, place lab.Kind, nodes int) *Catalog {
	// The command may send any kind of traffic, whatever the nodes send each other.
	ofCaller := []system.Capability{system.DelayableMessages, system.SeparateRequests, system.HTTPBetweenNodes, system.ResolvesNames}
	service.Capabilities = slices.Concat(service.Capabilities, ofCaller)
	if place.Name == plainlab.Name && !place.Can(lab.Connections) { // the command is a further role
		place.Capabilities = append(slices.Clone(place.Capabilities), lab.Connections)
	}
	c := &Catalog{Service: service, Place: place, Refused: map[string]*fault.UnsupportedError{}, kinds: r.FaultsFor(service), roles: service.Roles}
	if len(c.roles) == 0 {
		c.roles = history.Roles{{Name: defaultRole, Count: nodes, Serves: true, HoldsData: true}}
	}
	return c
}

func (c *Catalog) rolesWithCaller() history.Roles {
	return append(slices.Clone(c.roles), history.Role{Name: CallerRole, Count: 1, External: true, Caller: true})
}

// sizeFor returns the number of nodes that a fault sees.
func (c *Catalog) sizeFor(f fault.Fault) int {
	if injection.SeesCaller(f) {
		return c.roles.Size() + 1
	}
	return c.roles.Size()
}

// timedFault is a fault with the times that its text states.
type timedFault struct {
	fault.Fault
	delay time.Duration // before it begins
	limit time.Duration // after which it ends by itself; 0 for none
}

// parse returns the faults of a text that suit the system and the lab.
func (c *Catalog) parse(text string) ([]timedFault, error) {
	s, err := schedule.Parse(fault.WithRoles(c.kinds, c.rolesWithCaller()), text)
	if err != nil {
		return nil, err
	}
	if problem := whyNeedsCampaign(s); problem != "" {
		return nil, &fault.ScheduleError{Schedule: text, Problem: problem}
	}
	if err := runner.CheckSuitable(s, c.Service, c.Place); err != nil {
		return nil, err
	}
	var all []timedFault
	written := s.Written()
	for i, f := range s.Faults() {
		if !injection.SeesCaller(f) {
			f, err = fault.Parse(fault.WithRoles(c.kinds, c.roles), f.String())
		}
		if err := errors.Join(err, f.CheckNodes(c.sizeFor(f))); err != nil {
			return nil, err
		}
		timed := timedFault{Fault: f, delay: s.Rounds[0].Start(i).Delay(), limit: f.Down}
		if written[i].Has("for") {
			timed.limit += f.Duration
		}
		all = append(all, timed)
	}
	return all, nil
}

func whyNeedsCampaign(s schedule.Schedule) string {
	isEvent := func(w schedule.Wait) bool { return w.Event != "" }
	switch {
	case len(s.Rounds) > 1:
		return `"then" needs a campaign: heal the first fault, and start the next one`
	case s.Options != schedule.Options{}:
		return `"with" has the settings of a campaign: remove it`
	case slices.ContainsFunc(slices.Concat(s.Rounds[0].Starts...), isEvent):
		return `"on" needs a campaign: wait for the event in the test, or give a delay with "after"`
	}
	return ""
}

// standby returns the faults for which the nodes are prepared, because any of their kinds may be wanted later.
func (c *Catalog) standby() (all []fault.Fault) {
	for _, k := range c.kinds {
		widest := k.Widest
		if len(widest) == 0 {
			widest = []string{""}
		}
		for _, params := range widest {
			parsed, err := c.parse(fmt.Sprintf("%s(%s)", k.Spec.Name, params))
			if err != nil || c.Refused[k.Spec.Name] != nil { // a request for it gets the reason
				continue
			}
			if _, isPreparer := parsed[0].Injector.(fault.Preparer); isPreparer {
				all = append(all, parsed[0].Fault)
			}
		}
	}
	slices.SortStableFunc(all, injection.PreparationOrder)
	return all
}

// Preflight refuses the kinds whose preparation the host lacks. It could otherwise keep the nodes from starting.
func (c *Catalog) Preflight(ctx context.Context) {
	for _, f := range c.standby() {
		if err := f.Preflight(ctx, c.Place.Host); err != nil {
			c.refuse(f, err)
		}
	}
}

// RefuseAll leaves the nodes unprepared for every kind.
func (c *Catalog) RefuseAll(reason string) {
	for _, k := range c.kinds {
		c.Refused[k.Spec.Name] = &fault.UnsupportedError{Fault: k.Spec.Name, Reason: reason}
	}
}

func (c *Catalog) refuse(f fault.Fault, err error) {
	refusal, ok := errors.AsType[*fault.UnsupportedError](err)
	if !ok {
		refusal = &fault.UnsupportedError{Fault: f.Spec.Name, Reason: err.Error(), Remedy: "see chaosctl doctor"}
	}
	c.Refused[f.Spec.Name] = refusal
}

// check returns why the host or the nodes cannot take a fault.
func (c *Catalog) check(ctx context.Context, f fault.Fault) error {
	if refusal := c.Refused[f.Spec.Name]; refusal != nil {
		return refusal
	}
	return f.Preflight(ctx, c.Place.Host)
}

// Janitors returns the programs that clean up after any of the faults.
func (c *Catalog) Janitors() (names []string) {
	for _, k := range c.kinds {
		name := k.Spec.Needs.Janitor
		if name != "" && c.Refused[k.Spec.Name] == nil && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
