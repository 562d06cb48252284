package search

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/owed"
	"chaosctl/metrics/profile"
	"chaosctl/runner/schedule"
)

const (
	// outageTime outlasts the retry budgets and watchdogs of most clients, which end within ten seconds.
	outageTime = 12 * time.Second
	// shortestOutage is the least that is worth the time of a short search.
	shortestOutage = 7 * time.Second
	// An outage takes at most one in so many parts of a search.
	outageShare = 4
	// slowDelay, in each direction, lets an operation with a few requests outlast the usual timeouts of clients and pools.
	slowDelay = 700 * time.Millisecond
	// idleTime lets the clients slow down after a burst, and the workers finish it.
	idleTime = 2 * time.Second
	// firstOutages is an activity without tries in depth, so that other long faults do not pay for it.
	firstOutages = "outages"
)

// outages adds the long faults of dependencies: the trusted roles, and those that another role calls.
//
// A pool that gives up after six seconds of refused connections survives every short fault. So each dependency is down once and hangs
// once for many seconds, early in the search. Each outage is a cycle of its own, whose final checks meet the same processes of
// the callers. It has only one dependency: while its database hangs too, a worker has nothing to send to a broker that hangs.
type outages struct {
	*service
	known   []string           // the dependencies
	hanging map[*target]string // the role of each target that lets one hang
	leading string             // the role that the word primary has selected
}

// add adds the outages of the dependencies that a record reveals. Call it after places.add, which collects the links.
func (o *outages) add(r metrics.Record) {
	if r.Profile == nil || o.Gentle {
		return
	}
	for _, w := range r.FaultWindows {
		if faultexpr.Read(w.Fault).Param("node") == primary && len(w.Nodes) == 1 {
			o.leading = o.cluster.canonical(o.Roles.Of(w.Nodes[0]).Name)
		}
	}
	for _, declared := range o.Roles {
		role := o.cluster.canonical(declared.Name)
		isTrusted := o.cluster.isTrusted(role)
		isStore := declared.HoldsData && !declared.Serves // it has callers, even if the lab shows no links
		isDependency := isTrusted || isStore || len(o.callers(role)) > 0
		if slices.Contains(o.known, role) || !isDependency {
			continue
		}
		o.known = append(o.known, role)
		switch {
		case !isTrusted && o.canSpareOneOf(role):
			continue
		case declared.External:
			o.addHang(role, o.separator())
		default:
			o.addOutages(role)
		}
		o.addSlowness(role)
	}
	for _, role := range o.known { // the first profile may lack the link of a standby
		o.addFailover(role)
	}
}

func (o *outages) callers(role string) (roles []string) {
	for _, link := range o.links {
		if link.To == role && link.From != role {
			roles = append(roles, link.From)
		}
	}
	return roles
}

func (o *outages) canSpareOneOf(role string) bool {
	return owed.Survives(o.guaranteedCluster(), o.cluster.members(role)[:1])
}

func (o *outages) duration() time.Duration {
	return min(outageTime, max(shortestOutage, (o.For/outageShare).Round(time.Second)))
}

// staller returns the kind with which a node stops responding, or nil.
func (o *outages) staller() *kind { return cmp.Or(o.kindFor(fault.OnLease), o.separator()) }

// addOutages adds a hang and a downtime of a dependency as first tries, and a longer downtime for the tries in depth. addLeases adds
// the longer hangs.
func (o *outages) addOutages(role string) {
	o.addHang(role, o.staller())
	restart := o.kindFor(fault.OnRestart)
	if restart == nil {
		return
	}
	members := o.cluster.members(role)
	longer := max(o.duration(), o.outlasting(longestTimeout))
	o.table.add(outageOf("longer outage of "+role, restart, members, longer), waiting, "leases", role)
	if o.isBehindWorkers(role) {
		o.addBacklogFor(role)
	} else {
		o.addOnce(outageOf("outage of "+role, restart, members, o.duration()), profiling)
	}
	o.addIdleOutage(role, restart)
}

// addIdleOutage adds a downtime that begins after the burst, if a worker calls the dependency. An idle worker waits in a blocking
// request, and reconnects through other code than a busy one.
func (o *outages) addIdleOutage(role string, restart *kind) {
	isWorker := func(caller string) bool { return !o.serves(caller) && !o.cluster.holdsData(caller) }
	if o.IsRestless || !slices.ContainsFunc(o.callers(role), isWorker) {
		return
	}
	members := o.cluster.members(role)
	t := outageOf("idle outage of "+role, restart, members, o.duration())
	t.burst = o.tuning.LightBurst
	t.write = func(m *move) {
		m.putOn(schedule.OnIdle, m.lasting(m.aimed(restart.first(), nodeSet(members)), o.duration()), idleTime)
	}
	o.addOnce(t, early)
}

func (o *outages) serves(role string) bool { return o.Roles.Of(o.cluster.members(role)[0]).Serves }

// isBehindWorkers reports whether only roles that serve no client call a dependency. Its work then piles up while it is down.
func (o *outages) isBehindWorkers(role string) bool {
	callers := o.callers(role)
	return len(callers) > 0 && !o.serves(role) && !slices.ContainsFunc(callers, o.serves)
}

// addHang adds the target that lets a dependency stop responding. It needs no restart, so it runs right after the tests of the
// guarantees.
func (o *outages) addHang(role string, k *kind) {
	if k == nil {
		return
	}
	t := outageOf(profile.HangPrefix+role, k, o.cluster.members(role), o.duration())
	t.priority = forVerdict
	t.isOnce = true
	o.hanging[o.table.add(t, observing)] = role
}

// addSlowness keeps a dependency slow under load. Its callers then wait for their pools, and give up in the middle of their requests.
// If a caller has several nodes, a second target slows down only one, so that the others overtake it.
func (o *outages) addSlowness(role string) {
	delays := slices.DeleteFunc(o.tacticsFor(fault.OnLink), func(t *tactic) bool { return delayOf(t.variants[0]) == 0 })
	if len(delays) == 0 || !o.cluster.hasDifferentRoles() {
		return
	}
	add := func(name string, callers []int, p priority) {
		t := delays[0].at(name, func(m *move, f fault.Fault) {
			f = m.with(f, params{"delay": slowDelay, "jitter": time.Duration(0), "peers": nodeSet(callers)})
			m.put(m.lasting(m.aimed(f, o.cluster.selector(role)), o.duration()), 0)
		})
		t.isAlone = true
		t.needs = o.duration()
		t.burst = o.limitBurst(o.tuning.HeavyBurst)
		o.addOnce(t, p)
	}
	var all []int
	for _, caller := range o.callers(role) {
		members := o.cluster.members(caller)
		all = each.AppendNew(all, members...)
		if len(members) > 1 {
			add("slow "+role+" for one of "+caller, members[:1], profiling)
		}
	}
	if len(all) > 0 {
		p := profiling
		if !o.Roles.Of(o.cluster.members(role)[0]).External { // callers mostly have pools for their databases, and not for third parties
			p = o.priorityOfLengthy(p)
		}
		add("slow "+role, slices.Sorted(slices.Values(all)), p)
	}
}

// addBacklog adds a backlog target if a try has shown that the service buffers changes: it acknowledged most of them while a
// dependency hung. An optional role gets none, because the service just goes on without it.
func (o *outages) addBacklog(tried *target, r metrics.Record) {
	role, isHang := o.hanging[tried]
	if !isHang || o.Roles.Of(o.cluster.members(role)[0]).Optional {
		return
	}
	if r.FaultCoverage != nil && 2*r.FaultCoverage.Acked > r.FaultCoverage.Contained {
		o.addBacklogFor(role)
	}
}

// addBacklogFor adds the target that keeps a dependency down during a large burst. Its callers then have more work than fits into one
// batch. It runs after the hangs. A third party is cut off instead, with a lower priority.
func (o *outages) addBacklogFor(role string) {
	members := o.cluster.members(role)
	k := o.kindFor(fault.OnRestart)
	urgency := forVerdict
	if o.Roles.Of(members[0]).External {
		k = o.separator()
		urgency = profiling
	}
	if k != nil {
		t := outageOf("backlog for "+role, k, members, o.duration())
		t.burst = o.fitBurst(o.tuning.BacklogBurst)
		o.addOnce(t, urgency)
	}
}

// addOnce adds a target that gets only a first try, unless the table has its name already. Such targets run in the order in which they
// were added. A very short search lowers their priority, because it needs its time for the everyday faults.
func (o *outages) addOnce(t target, p priority) {
	if o.table.byName[t.name] != nil {
		return
	}
	if o.For < outageShare*shortestOutage {
		p = early
	}
	t.priority = p
	t.isOnce = true
	t.rank = len(o.table.byName)
	o.table.add(t, firstOutages)
}

// addFailover lets the primary of a dependency hang, beyond the recovery limit if the service guarantees to do without it. Then the
// primary returns as if nothing had happened. Unless the system names its leader, that is the first node of a new cluster.
func (o *outages) addFailover(role string) {
	isStandby := func(caller string) bool { return o.cluster.isTrusted(caller) && o.cluster.holdsData(caller) }
	if !o.cluster.isReplicated(role) && !slices.ContainsFunc(o.callers(role), isStandby) {
		return
	}
	first := o.cluster.members(role)[:1]
	victim := nodeSet(first)
	if o.leading == role {
		victim = primary
	}
	add := func(k *kind, duration time.Duration, p priority) {
		if k == nil {
			return
		}
		t := outageOf("failover of "+role, k, first, duration)
		t.ownsCluster = true
		t.write = func(m *move) { m.put(m.lasting(m.aimed(k.first(), victim), duration), leadTime) }
		o.addOnce(t, p)
	}
	hang := o.duration()
	if o.canSpareOneOf(role) && 2*o.holdTime() <= o.For {
		hang = max(hang, o.holdTime())
	}
	add(o.staller(), hang, profiling)
	add(o.kindFor(fault.OnRestart), o.duration(), early)
}

func outageOf(name string, k *kind, nodes []int, duration time.Duration) target {
	return target{
		name: name + ": " + k.Spec.Name, kinds: k.names(), setup: setup{isAlone: true}, needs: duration,
		write: func(m *move) { m.putOnEach(m.lasting(k.first(), duration), nodes) },
	}
}
