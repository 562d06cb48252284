package search

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/sys/filecall"
)

const (
	firstFaultAt = 100 * time.Millisecond
	briefDown    = 20 * time.Millisecond
	// longRoundWrites keeps the backlog after a long fault as small as after a short one.
	longRoundWrites = 300
	// maxOccurrence is how many calls of one kind an update of a file usually has.
	maxOccurrence = 4
)

// coverCycle is a cycle with a round for each of some targets, while it is being written.
type coverCycle struct {
	*coverage
	*rand.Rand
	isOnNewCluster bool

	victim  int // among the members of a role; damage from one round stays there for the next
	rounds  []string
	faults  int
	round   *draft
	options schedule.Options
	cost    time.Duration
}

func (c *coverCycle) write(targets []*target) Cycle {
	c.victim = c.IntN(math.MaxInt32)
	c.options = c.plainDraft().options
	written := Cycle{targets: map[int]*target{}}
	for i, t := range targets {
		written.targets[c.faults] = t
		c.cost += c.costOfTry(t)
		c.beginRound()
		f := t.tactic.variants[(t.tries-1)%len(t.tactic.variants)]
		switch t.place.group {
		case linkTargets:
			c.onLink(t, f)
		case roleTargets:
			c.onNode(t, f)
		default:
			c.onStep(t, f, i == len(targets)-1)
		}
		c.endRound()
	}
	c.options.Writes = min(c.options.Writes*len(c.rounds), maxWrites)
	written.Schedule = strings.TrimSpace(strings.Join(c.rounds, " then ") + " " + c.options.String())
	return written
}

func (c *coverCycle) beginRound() {
	c.round = &draft{state: c.state, Rand: c.Rand, size: c.nodes, unit: unitOf(c.speed.failover())}
}

func (c *coverCycle) endRound() {
	c.rounds = append(c.rounds, c.round.String())
	c.faults += len(c.round.entries)
}

func (c *coverCycle) victimOf(role string) int {
	members := c.cluster.members(role)
	return members[c.victim%len(members)]
}

// nodeOf returns the victim of a role. Half of the tries take the leader instead, which runs other code.
func (c *coverCycle) nodeOf(t *target) string {
	takesLeader := t.tries%2 == 1
	if t.place.group == usualSteps { // if all first tries took it, each would wait for an election
		takesLeader = c.IntN(2) == 0
	}
	if c.cluster.hasPrimary(t.place.role) && takesLeader {
		return "primary"
	}
	return strconv.Itoa(c.victimOf(t.place.role))
}

// wantWrites sets the operations per round, if the search may.
func (c *coverCycle) wantWrites(writes int) {
	if c.settings.Heavy {
		c.options.Writes = max(c.options.Writes, writes)
	}
}

// wantFullLoad keeps the clients busy for some time of each round.
func (c *coverCycle) wantFullLoad(length time.Duration) {
	if writes := fillWrites(length); writes > 0 && c.settings.Heavy {
		c.wantWrites(writes)
		c.options.Clients = busyClients
	}
}

func (c *coverCycle) onLink(t *target, f fault.Fault) {
	d := c.round
	callers, servers := c.cluster.selector(t.place.caller), c.cluster.selector(t.place.role)
	switch {
	case t.place.caller == t.place.role:
		f = d.with(d.aimed(f, c.nodeOf(t)), params{"direction": "both", "peers": servers})
	case len(c.cluster.members(t.place.role)) == 1:
		f = d.with(d.aimed(f, servers), params{"direction": "in", "peers": callers})
	default: // the caller may use only one of the servers
		f = d.with(d.aimed(f, strconv.Itoa(c.victimOf(t.place.caller))), params{"direction": "out", "peers": servers})
	}
	duration := d.between(0.4, 1.5)
	if t.tactic.target == fault.OnTimeout {
		duration = c.longFault(t)
		c.wantWrites(longRoundWrites)
	}
	d.put(d.with(f, params{"for": duration}), firstFaultAt+d.between(0.01, 0.2))
}

func (c *coverCycle) onNode(t *target, f fault.Fault) {
	d := c.round
	node := c.nodeOf(t)
	duration := d.between(0.3, 1)
	down := briefDown
	if c.roles != nil && t.tries%2 == 1 { // its callers use up their retries
		down = d.between(2, 3)
	}
	switch {
	case t.tactic.target == fault.OnLease:
		duration = c.longFault(t)
		c.wantWrites(longRoundWrites)
	case f.Spec.ActsOnLinks(): // until another node has taken over
		duration = d.between(2, 3)
	case f.Aim(c.nodes, 0).Count > 1:
		node = nodeSet(c.cluster.members(t.place.role))
	case t.tactic.target == fault.OnDisk: // the crash must find the same node
		node = strconv.Itoa(c.victimOf(t.place.role))
	}
	e := d.put(d.with(d.aimed(f, node), params{"for": duration, "down": down}), firstFaultAt+d.between(0.05, 0.4))
	if crash := cmp.Or(c.kindFor(fault.OnSync), c.kindFor(fault.OnRestart)); crash != nil && t.tactic.target == fault.OnDisk {
		d.put(d.aimed(crash.first(), node), e.end()+d.between(0.02, 0.3))
	}
}

func (c *coverCycle) onStep(t *target, f fault.Fault, isLast bool) {
	d := c.round
	step := t.place.step
	victim := c.victimOf(step.Role)
	f = c.atStep(t, f)
	isQuick := t.place.group == usualSteps && step.Phase == profile.Load && isFrequentStep(step)
	isSend := t.tactic.target == fault.OnUnsyncedSend
	// The first tries of the usual steps stay short, so that all get one soon.
	mayTakeLong := isLast && (t.place.group == rareSteps || t.place.tries > 1)
	dependsOnVictim := c.canDependOnVictim(step.Role) && (mayTakeLong && c.IntN(2) == 0 || isSend && isQuick)
	if dependsOnVictim && isQuick {
		const crashTime = 400 * time.Millisecond
		at := d.put(d.with(d.aimed(f, strconv.Itoa(victim)), params{"down": crashTime}), 2*d.unit).at
		c.dependOnVictim(step.Role, at+crashTime)
		return
	}
	c.addCrash(t, f)
	if dependsOnVictim {
		c.endRound()
		c.beginRound()
		c.dependOnVictim(step.Role, 2*d.unit)
	}
}

// atStep aims a fault at a step. If a variant does not suit the phase, the plain tactic takes its place.
func (c *coverCycle) atStep(t *target, f fault.Fault) fault.Fault {
	d := c.round
	step := t.place.step
	wait := waitFor(step)
	if step.Phase == profile.Start || step.Phase == profile.CatchUp {
		if _, isAccepted := d.set(f, "during", step.Phase); !isAccepted {
			f, _ = fault.Parse(c.all, t.tactic.name) // its kind was validated
		}
		f = d.with(f, params{"during": step.Phase})
		wait = 2*c.speed.recovery() + time.Second
	}
	if step.Phase == profile.Failover {
		wait = 3 * d.unit
	}
	if step.Phase == profile.CatchUp {
		away := c.absenceFor(t.place)
		c.wantFullLoad(away)
		f = d.with(f, params{"away": away})
		wait += away // the peers may back off for that long
	}
	n := 1
	recursSoon := wait <= 2*time.Second || step.Call == filecall.Write || step.Call == filecall.Send // these come in bursts
	if step.Count > 1 && t.place.tries > 1 && recursSoon {
		n += c.IntN(min(step.Count, maxOccurrence))
	}
	if strings.Contains(step.File, "*") || step.Call == filecall.Rename {
		f = d.with(f, params{"wildcard": "id"})
	}
	return d.with(f, params{"call": step.Call, "file": step.File, "n": n, "wait": wait})
}

// addCrash adds the crash at a step, and the load or the other fault that leads to it.
func (c *coverCycle) addCrash(t *target, f fault.Fault) {
	d := c.round
	step := t.place.step
	node := strconv.Itoa(c.victimOf(step.Role))
	at := firstFaultAt
	switch {
	case step.Phase == profile.Failover && c.cluster.hasPrimary(step.Role):
		node = "peer"
	case step.Phase == profile.Load && t.place.group == usualSteps:
		node = c.nodeOf(t)
	case step.Phase == profile.Start && c.isOnNewCluster && len(c.rounds) == 0:
		at += t.place.fill
	}
	if c.roles != nil || step.Phase == profile.Failover || c.IntN(3) == 0 { // else it stays down, and is read before its peers repair it
		f = d.with(f, params{"down": briefDown})
	}
	d.put(d.aimed(f, node), at)
	if restart := c.kindFor(fault.OnRestart); restart != nil && step.Phase == profile.Failover {
		members := c.cluster.members(step.Role)
		other := strconv.Itoa(members[(c.victim+1)%len(members)])
		if node == "peer" {
			other = "primary"
		}
		d.put(d.with(d.aimed(restart.first(), other), params{"down": d.unit}), at+firstFaultAt)
	}
	if t.place.group != rareSteps {
		if step.Phase == profile.Load && !isFrequentStep(step) {
			c.wantFullLoad(time.Second)
		}
		return
	}
	c.wantFullLoad(max(t.place.fill, waitFor(step)))
	if !c.settings.Heavy { // the clients slow down after the planned length of a round
		c.options.Load = max(c.options.Load, waitFor(step)/2)
	}
	if step.Phase == profile.Load {
		d.addActions(at+firstFaultAt, node)
	}
}

func (c *coverCycle) canDependOnVictim(role string) bool {
	return c.separator() != nil && c.cluster.holdsData(role) && len(c.cluster.members(role)) > 2
}

// dependOnVictim makes the service depend on the victim's copy. A minority falls behind until the shift. Then the other peers are cut off, so
// that only the victim has the newest writes, and must lead.
func (c *coverCycle) dependOnVictim(role string, shift time.Duration) {
	d := c.round
	peers := slices.DeleteFunc(c.cluster.members(role), func(node int) bool { return node == c.victimOf(role) })
	shuffle(c.Rand, peers)
	minority := len(peers) / 2
	cut := c.separator().first()
	d.put(d.with(d.aimed(cut, nodeSet(peers[:minority])), params{"for": shift + firstFaultAt}), 0)
	d.put(d.with(d.aimed(cut, nodeSet(peers[minority:])), params{"for": 3*d.unit + c.speed.restart()}), shift)
	c.cost += d.length()
}
