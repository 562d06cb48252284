package search

import (
	"math/rand/v2"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/sys/each"
)

const (
	maxOtherCycles = 6 // of a random cluster
	stallUnits     = 6 // a failover, and then a few seconds for leases to expire
	actionRuns     = 20
)

// with returns a copy that writes its cycles for another workload.
func (p *promises) with(workload string) *promises {
	narrowed := *p.state
	narrowed.settings.Workloads = []string{workload}
	changed := *p
	changed.state = &narrowed
	return &changed
}

// workloadOpening returns the cycle without which a search has not tested the promise of a workload.
func (p *promises) workloadOpening(workload string) []Cycle {
	restart := p.kindFor(fault.OnRestart)
	if restart == nil {
		return nil
	}
	d := p.with(workload).plainDraft()
	d.put(d.aimed(restart.first(), "primary"), leadTime)
	promised := p.targets.add(profile.PromisePrefix+workload, &place{group: promiseTargets}, nil)
	return []Cycle{{Schedule: d.String(), targets: map[int]*target{0: promised}}}
}

// workloadCluster alternates between the events that the sessions of clients must outlive, and random faults.
func (p *promises) workloadCluster(turn int) ([]Cycle, time.Duration) {
	var cycles []Cycle
	if turn%2 == 0 && p.isThorough() {
		cycles = p.sessionCycles(turn / 2)
	}
	if len(cycles) == 0 {
		texts := p.swarm(turn / 2)
		cycles = each.Map(texts[:min(len(texts), maxOtherCycles)], func(text string) Cycle { return Cycle{Schedule: text} })
	}
	return cycles, p.costOf(cycles)
}

// sessionCycles stalls the leader in each way, runs the maintenance, and keeps a node away for long.
func (p *promises) sessionCycles(turn int) (cycles []Cycle) {
	random := rand.New(rand.NewPCG(p.seed, 1<<61+uint64(turn)))
	add := func(write func(*draft)) {
		d := p.plainDraft()
		d.Rand = random
		d.unit = max(time.Second, unitOf(p.speed.failover()))
		write(d)
		if len(d.entries) > 0 {
			cycles = append(cycles, Cycle{Schedule: d.String()})
		}
	}
	for _, t := range supportedTactics(p.all, p.settings.Tactics) {
		if t.target == fault.OnStall {
			add(func(d *draft) {
				stall := d.aimed(t.variants[turn%len(t.variants)], "primary")
				d.put(d.with(stall, params{"for": stallUnits * d.unit}), d.between(0.5, 2))
			})
		}
	}
	for _, k := range p.common {
		if k.Spec.Action {
			add(func(d *draft) {
				for range actionRuns { // clients need the pauses to resume from the state that each run leaves
					d.add(k, d.length()+leadTime, "any", 0)
				}
			})
		}
	}
	if cut := p.separator(); cut != nil {
		add(func(d *draft) {
			d.scale = 1
			d.isAbsence = true
			d.absence(cut)
		})
	}
	if turn > 0 {
		held, _ := p.heldCluster(turn - 1)
		cycles = append(cycles, held...)
	}
	return cycles
}
