package search

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/runner/schedule"
)

const (
	maxPerStream = 8
	usualClients = 16
	busyClients  = 32
	// Words with which services announce their rare work.
	rareWork = `on log "(?i)snapshot|compact|checkpoint|defrag|rotat|rewrit|truncat|recover|catch"`
)

// draft is a schedule that is being written. Its faults form one timed round.
type draft struct {
	*state
	*rand.Rand
	kinds []*kind       // of the cluster
	size  int           // of the cluster
	unit  time.Duration // about one failover
	scale float64       // up to 1
	turn  int           // earlier cycles of the cluster that begin with the same kind

	isAbsence     bool // the shape is not drawn
	restartsPeers bool // in an absence

	victim     int           // the node on which faults pile up
	gap        time.Duration // between two faults of a stream, on average
	entries    []entry
	leavesDown bool // a fault may keep nodes down for the rest of the round
	options    schedule.Options
}

// entry is a fault with its start.
type entry struct {
	fault.Fault
	at    time.Duration
	event string // that it waits for after that
}

func (e entry) end() time.Duration { return e.at + e.Duration + e.Down }

// write returns a schedule whose first fault is of one kind. With measures, it kills the leader instead, to time the failover.
func (d *draft) write(focus *kind, measures bool) string {
	if d.victim = d.IntN(d.size); d.size != d.nodes {
		d.options.Nodes = d.size
	}
	if len(d.settings.Workloads) > 0 {
		d.options.Workload = pick(d.Rand, d.settings.Workloads...)
		if measures || !isCommon(focus) && d.turn == 0 { // a rare kind may get no second cycle
			d.options.Workload = d.settings.Workloads[0]
		}
	}
	if d.settings.Heavy {
		d.options.Clients = usualClients
	}
	kill := d.kindFor(fault.OnRestart)
	switch own := focus.offers[0]; {
	case measures && kill != nil:
		d.add(kill, 100*time.Millisecond, "primary", 0)
		d.options.Load = measuringLoad
	case own.Writes > 0 || own.Workload != "": // it brings its own load
		own.Nodes = d.options.Nodes
		return own.Brief()
	case d.settings.Gentle:
		d.add(focus, d.between(0.1, 0.5), pick(d.Rand, "primary", "peer"), d.between(0.5, 4))
	case d.isAbsence:
		d.absence(focus)
	case isIntensive(focus) && d.IntN(3) > 0:
		d.sweep(focus)
	case d.scale > 0.3 && d.size > 2 && removesNodes(focus) && d.IntN(4) == 0:
		d.shiftQuorum(focus)
	case d.scale > 0.3 && isCommon(focus) && d.IntN(6) == 0:
		d.absence(focus)
	default:
		d.storm(focus)
	}
	return d.String()
}

// storm merges a few streams of faults and actions. It often ends in a crash that leaves nodes down, so that they are
// read before their peers can repair them.
func (d *draft) storm(focus *kind) {
	length := time.Duration(d.scale * float64(d.between(3, 7)))
	others := pick(d.Rand, 0, 1, 1, 2, 3) // streams of faults, at most
	// The service must mostly have time to acknowledge writes between the faults.
	d.gap = d.between(0.3, 1.5) * time.Duration(2+others) / 2
	d.stream(focus, d.between(0.05, 0.2), length)
	for _, i := range d.Perm(len(d.kinds)) {
		switch k := d.kinds[i]; {
		case k == focus || d.IntN(4) == 0 || !d.isFrequent(k) && d.IntN(3) > 0:
		case k.Spec.Action:
			d.stream(k, d.between(0.2, 1), length)
		case others > 0:
			others--
			d.stream(k, d.between(0.3, 3), length)
		}
	}
	crash := focus
	if !restarts(focus) {
		crash = pick(d.Rand, d.crash(), nil)
	}
	if crash != nil && !d.leavesDown {
		d.add(crash, d.length()+d.speed.restart()+d.between(0.01, 1), pick(d.Rand, "primary", "all", d.target(crash)), 0)
	}
	if d.settings.Heavy && d.IntN(8) == 0 {
		d.intensify(600, 16)
	}
}

// sweep repeats one kind quickly, often beside an action on the same node. Going round the nodes mostly leaves a quorum, so that the
// service stays busy.
func (d *draft) sweep(focus *kind) {
	actions := slices.DeleteFunc(slices.Clone(d.kinds), func(k *kind) bool { return !k.Spec.Action || d.IntN(2) == 0 })
	at := d.between(0.05, 0.2)
	for i := range 2 + int(d.scale*maxPerStream) {
		node := strconv.Itoa((d.victim + i) % d.size)
		e := d.add(focus, at, node, d.between(0.01, 0.05))
		if len(actions) > 0 && d.IntN(2) == 0 {
			d.add(pick(d.Rand, actions...), at, node, time.Second)
		}
		at = e.end() + d.speed.restart() + d.between(0.7, 1.4)
		if at > 2*maxPerStream*d.unit { // the restarts are slow
			break
		}
	}
}

// absence keeps a node away for long and under full load, so that it needs more than the log of its peers. The peers may restart before it
// returns, so that they must serve it from their disks. A crash may follow while it catches up.
func (d *draft) absence(focus *kind) {
	long := min(time.Minute, max(d.unit, time.Second)*time.Duration(3+d.IntN(int(1+7*d.scale))))
	target, restart := pick(d.Rand, "primary", "peer"), d.kindFor(fault.OnRestart)
	restartsPeers := restart != nil && d.size > 1 && d.restartsPeers
	if restartsPeers {
		target = strconv.Itoa(d.victim)
	}
	e := d.add(focus, d.between(0.2, 0.5), target, long)
	if restartsPeers {
		peers := slices.DeleteFunc(d.Perm(d.size), func(node int) bool { return node == d.victim })
		d.add(restart, max(e.at, e.end()-d.unit/2), nodeSet(peers), d.between(0.01, 0.2))
	}
	for _, k := range d.kinds {
		if k.Spec.Action && d.IntN(2) == 0 {
			d.add(k, max(e.at, e.end()-d.unit/4), strconv.Itoa(d.victim), d.unit)
		}
	}
	if crash := d.crash(); crash != nil && d.IntN(2) == 0 {
		d.add(crash, e.end()+d.between(0.01, 1), d.target(crash), d.between(0.01, 0.5))
	}
	if d.settings.Heavy && (d.isAbsence || d.IntN(4) > 0) {
		d.intensify(2500, busyClients)
	}
}

// shiftQuorum keeps one minority away, and then another one. Only one node belongs to both quorums, so the writes and votes of the
// first one depend on it. It often crashes at the shift. Sometimes the returning nodes get a moment to catch up first.
func (d *draft) shiftQuorum(focus *kind) {
	order, minority := d.Perm(d.size), (d.size-1)/2
	at := d.between(0.1, 0.4)
	for i := range pick(d.Rand, 2, 2, 3) {
		pivot := order[minority]
		if crash := d.crash(); i > 0 && crash != nil && d.IntN(4) > 0 {
			d.add(crash, at, strconv.Itoa(pivot), d.between(0.05, 0.3))
		}
		e := d.add(focus, at, nodeSet(order[:minority]), d.between(1.5, 3))
		at = e.end() + pick(d.Rand, -d.unit/20, -d.unit/20, d.between(0.02, 0.5))
		slices.Reverse(order)
	}
}

func nodeSet(nodes []int) string {
	var names []string
	for _, node := range slices.Sorted(slices.Values(nodes)) {
		names = append(names, strconv.Itoa(node))
	}
	return strings.Join(names, "+")
}

// intensify raises the limit of the load. The time still ends it.
func (d *draft) intensify(perSecond float64, clients int) {
	d.options.Writes = min(maxWrites, int(perSecond*(d.length().Seconds()+1))/100*100)
	d.options.Clients = clients
}

// stream adds faults of one kind, one after the other.
func (d *draft) stream(k *kind, at, length time.Duration) {
	if isFinal := !k.Spec.Action && (!restarts(k) && !lasts(k) || d.losesDisks(k)); isFinal {
		if !d.leavesDown {
			target := d.target(k)
			if len(d.entries) == 0 && d.losesDisks(k) {
				target = []string{"primary", "peer"}[d.turn%2]
			}
			d.leavesDown = true
			d.add(k, at+time.Duration(d.Float64()*float64(length)/2), target, d.between(0.25, 2))
		}
		return
	}
	for i := 0; i == 0 || i < maxPerStream && at < length; i++ {
		duration, event := d.between(0.25, 1+3*d.scale), ""
		if restarts(k) {
			duration = d.between(0.01, 2)
		}
		if len(d.entries) > 0 {
			at, event = d.couple(at)
		}
		e := d.add(k, at, d.target(k), duration)
		d.entries[len(d.entries)-1].event = event
		at = e.end() + time.Duration((0.5+d.Float64())*float64(d.gap))
		if restarts(k) {
			at += d.speed.restart()
		}
	}
}

// couple sometimes moves a start to a moment at which the service changes its state: an edge of another fault, or an event.
func (d *draft) couple(at time.Duration) (start time.Duration, event string) {
	other, soon := pick(d.Rand, d.entries...), d.between(0.002, 0.2)
	switch edge, n := pick(d.Rand, other.at, other.end()), d.IntN(10); {
	case n < 3 && edge > at-d.unit:
		return edge + soon, ""
	case n < 5 && other.Down > 0 && other.end() > at:
		return at, fmt.Sprintf("on restart after %v", soon)
	case n == 5 && other.end() > at && d.size > 2:
		return at, "on leader"
	case n == 6:
		return at, rareWork
	}
	return at, ""
}

// target hits the leader as often as the other nodes together. Most targets of a system with roles are a role, each equally often.
func (d *draft) target(k *kind) string {
	switch n := d.IntN(12); {
	case d.roles != nil && d.IntN(3) > 0:
		return pick(d.Rand, d.roles...).Name
	case d.size >= LargeCluster && d.IntN(3) == 0: // only here does a minority have several nodes
		return "minority"
	case n < 4:
		return "primary"
	case n < 8:
		return strconv.Itoa(d.victim)
	case n < 9:
		return "peer"
	case restarts(k):
		return pick(d.Rand, "all", "all", "majority", "minority")
	}
	return pick(d.Rand, "all", "all", "minority")
}

// add adds a variant of a kind. Unless the variant sets them, it gets the target and the duration; 0 keeps the default.
func (d *draft) add(k *kind, at time.Duration, target string, duration time.Duration) entry {
	offer := pick(d.Rand, k.offers...)
	f := offer.Faults()[0]
	stated := func(param string) string { return valueOf(schedule.Parts(offer.Text)[0], param) }
	switch aim := f.Aim(d.size, 0); {
	case aim.Param == "":
	case d.roles != nil && needsData(f):
		f, _ = d.set(f, aim.Param, d.holders("any")) // in case it accepts only one node
		f, _ = d.set(f, aim.Param, d.holders(cmp.Or(stated(aim.Param), target)))
	case stated(aim.Param) != "", aim.Count >= d.size && d.IntN(2) != 0:
	case d.roles != nil && f.Spec.ActsOnLinks():
		f = d.withPartner(d.aimed(f, target), target)
	default:
		f = d.aimed(f, target)
	}
	if duration > 0 && stated("for")+stated("down") == "" {
		f = d.lasting(f, k, duration)
	}
	return d.put(f, at)
}

func (d *draft) put(f fault.Fault, at time.Duration) entry {
	d.entries = append(d.entries, entry{Fault: f, at: at.Round(time.Millisecond)})
	return d.entries[len(d.entries)-1]
}

// addActions runs each action of the system on a node.
func (d *draft) addActions(at time.Duration, node string) {
	for _, k := range d.common {
		if k.Spec.Action {
			d.add(k, at, node, time.Second)
		}
	}
}

// crash returns one of the cluster's kinds that kill nodes, or nil.
func (d *draft) crash() *kind {
	if crashes := slices.DeleteFunc(slices.Clone(d.kinds), func(k *kind) bool { return !restarts(k) }); len(crashes) > 0 {
		return pick(d.Rand, crashes...)
	}
	return nil
}

// between draws a multiple of the unit. Each order of magnitude is equally likely.
func (d *draft) between(low, high float64) time.Duration {
	return max(time.Millisecond, time.Duration(low*math.Pow(high/low, d.Float64())*float64(d.unit)).Round(time.Millisecond))
}

func (d *draft) length() (length time.Duration) {
	for _, e := range d.entries {
		length = max(length, e.end())
	}
	return length
}

// String keeps the first fault in its place, because it names the cycle, and sorts the others by time.
func (d *draft) String() string {
	if len(d.entries) == 0 {
		return schedule.Schedule{Rounds: []schedule.Round{{}}, Options: d.options}.String()
	}
	slices.SortStableFunc(d.entries[1:], func(a, b entry) int { return cmp.Compare(a.at, b.at) })
	var parts []string
	for _, e := range d.entries {
		parts = append(parts, strings.TrimSpace(fmt.Sprintf("after %v %s", min(e.at, 10*time.Minute), e.event))+" "+e.Brief())
	}
	return strings.TrimSpace(strings.Join(parts, " and ") + " " + d.options.String())
}
