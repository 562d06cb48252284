package search

import (
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/profile"
	"chaosctl/metrics/history"
)

const (
	// OpeningClusters is the number of clusters that need no profile, and so can start at once.
	OpeningClusters = 2

	// leadTime lets the service acknowledge writes before the only fault of a cycle.
	leadTime = 500 * time.Millisecond
	// New requests must follow those that hang in a short election. Otherwise their timeout would count as the failover time.
	measuringLoad = 1200 * time.Millisecond
)

// opening returns the short cycles that test the promises, and record the first profiles. The very first one times the failover.
func (p *promises) opening(cluster int) []Cycle {
	if cluster > 0 {
		return slices.Concat(p.later, p.held(0, p.remaining/firstHoldFactor))
	}
	d := p.plainDraft()
	d.options.Load = leadTime + measuringLoad
	if restart := p.kindFor(fault.OnRestart); restart != nil {
		d.put(d.aimed(restart.first(), "primary"), leadTime)
	} else if !p.isThorough() {
		return nil
	}
	return append([]Cycle{{Schedule: d.String(), IsProfiled: true}}, p.first...)
}

// planOpening writes a cycle for each promise that the end of the leader does not test.
func (p *promises) planOpening(given history.Guarantees) {
	holders := p.plainDraft().holders("all")
	if p.nodes > 1 { // it also shows how each role starts
		durable := ""
		if given.Durable {
			durable = "durable"
		}
		p.later = p.promiseCycle(durable, p.kindFor(fault.OnRestart), "all")
	}
	if given.Durable && !given.Unsynced {
		p.first = p.promiseCycle("synced", p.kindFor(fault.OnSync), holders)
	}
	for _, name := range p.settings.OtherWorkloads {
		p.first = append(p.first, p.workloadOpening(name)...)
	}
	holder := p.plainDraft().holders("any")
	if given.RejoinsAfterDataLoss {
		p.later = append(p.later, p.promiseCycle("rejoins-after-data-loss", p.kindFor(fault.OnRejoin), holder)...)
	}
	for _, k := range slices.Concat(p.common, p.deck) {
		if promise := k.Spec.Needs.Promise; promise != "" { // it is offered only to a system that gives the promise
			p.later = append(p.later, p.promiseCycle(promise, k, holder)...)
		}
	}
}

// promiseCycle returns no cycle without a kind. The promise may be "".
func (p *promises) promiseCycle(promise string, k *kind, victims string) []Cycle {
	if k == nil {
		return nil
	}
	d := p.plainDraft()
	at := leadTime
	if k.suits(fault.OnRestart) { // the profile needs one longer look at the undisturbed service
		at += measuringLoad
	}
	d.put(d.aimed(k.first(), victims), at)
	c := Cycle{Schedule: d.String(), IsProfiled: k.suits(fault.OnRestart) || k.suits(fault.OnSync)}
	if promise != "" {
		c.targets = map[int]*target{0: p.targets.add(profile.PromisePrefix+promise, &place{group: promiseTargets}, nil)}
	}
	return []Cycle{c}
}
