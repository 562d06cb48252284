package search

import (
	"slices"
	"strconv"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/sys/filecall"
)

const (
	maxWrites     = 20_000 // per cycle
	fillPerSecond = 1000
	firstFill     = 4 * time.Second
	longestFill   = time.Minute
	// No fill and no cycle with crash points takes more than this part of the search.
	fillTimeShare = 5
)

func fillWrites(length time.Duration) int { return min(maxWrites, fillPerSecond*int(length.Seconds())) }

// absenceOf returns how long a node stays away during a fill, so that it needs more than the log of its peers.
func absenceOf(fill time.Duration) time.Duration { return min(fill*3/4, 10*time.Second) }

// growing returns a length that triples with each turn.
func (c *coverage) growing(first time.Duration, turn int) time.Duration {
	length := first
	for range turn {
		length = min(3*length, longestFill)
	}
	return max(time.Second, min(length, (c.limit/fillTimeShare).Round(time.Second)))
}

// fill writes a cluster that is observed under full load and without faults, until it rotates logs, compacts or takes snapshots. Its
// nodes then start on that data, and one catches up from far behind. Until such work appears, longer fills follow quickly.
func (c *coverage) fill(turn int) ([]Cycle, time.Duration) {
	if !c.isTraced || turn > 1 && len(c.targets.steps) == 0 {
		return nil, 0
	}
	length := c.growing(firstFill, turn)
	var cycles []Cycle
	loaded := func(d *draft, load time.Duration) Cycle {
		d.options.Load = load
		if c.settings.Heavy {
			d.options.Writes = fillWrites(load)
			d.options.Clients = busyClients
		}
		return Cycle{Schedule: d.String(), IsProfiled: true, fill: length}
	}
	restart := c.kindFor(fault.OnRestart)
	d := c.plainDraft()
	if restart != nil {
		d.put(d.aimed(restart.first(), "all"), length)
	}
	d.addActions(length/2, "any")
	cycles = append(cycles, loaded(d, length))
	for _, role := range c.cluster.ownRoles() {
		if members := c.cluster.members(role); restart != nil && c.isReplicated(role) {
			d := c.plainDraft()
			away := absenceOf(length)
			d.put(d.with(d.aimed(restart.first(), strconv.Itoa(members[len(members)-1])), params{"down": away}), firstFaultAt)
			cycles = append(cycles, loaded(d, away*3/2+c.speed.recovery()), c.catchUpFromDisks(restart, members, 2*away))
		}
	}
	cost := c.costOf(cycles)
	if !c.hasSeenRareWork() && turn < 3 {
		cost /= 3
	}
	return cycles, cost
}

// catchUpFromDisks keeps the last of some replicas away under full load. Its peers restart before it returns, and so must send what it
// has missed from their disks.
func (c *coverage) catchUpFromDisks(restart *kind, members []int, away time.Duration) Cycle {
	const newRows = "inserts"
	last := len(members) - 1
	d := c.plainDraft()
	d.put(d.lasting(d.aimed(restart.first(), nodeSet(members[last:])), restart, away), firstFaultAt)
	d.put(d.lasting(d.aimed(restart.first(), nodeSet(members[:last])), restart, briefDown), away-firstFaultAt)
	if slices.Contains(c.settings.Workloads, newRows) {
		d.options.Workload = newRows
	}
	if c.settings.Heavy {
		d.intensify(fillPerSecond, busyClients)
	}
	return Cycle{Schedule: d.String()}
}

func (c *coverage) hasSeenRareWork() bool {
	return slices.ContainsFunc(c.targets.all, func(t *target) bool {
		return t.place.step.Phase == profile.Load && t.place.step.Call != filecall.Send && !isFrequentStep(t.place.step)
	})
}

// crashPoints writes a cycle that records one node, and restarts it on what a power cut in each flush would have left. It gives up if
// the service cannot be tested in that way.
func (c *coverage) crashPoints(turn int) ([]Cycle, time.Duration) {
	const first = 15 * time.Second
	targets := c.targets.in(crashPointTargets)
	if len(targets) == 0 || turn > 0 && !targets[0].hasHit || targets[0].endsInKnown {
		return nil, 0
	}
	t := targets[0]
	options := c.plainDraft().options
	options.Clients = 0
	options.CrashPoints = c.growing(first, turn)
	if c.nodes > 1 {
		options.Nodes = 1
	}
	text := c.settings.CrashPoints[turn%len(c.settings.CrashPoints)] + " " + options.String()
	return []Cycle{{Schedule: text, targets: map[int]*target{0: t}}}, options.CrashPoints
}
