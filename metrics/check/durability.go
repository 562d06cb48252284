package check

import (
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/index"
)

func ackedLostChecker() Checker {
	return Checker{
		Name:       metrics.AckedLostCheck,
		Definition: "Every acknowledged write is on at least one node at the end.",
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      indexed(perNamespace(ackedLost)),
		Decisive:   Decisive{Rank: 150, Event: AtLastWrite, Contradicts: ShownByAnyone, Note: "acknowledged, but on no node at the end"},
	}
}

// ackedLost accepts any written value of a key; lostUpdate decides whether it is the right one.
func ackedLost(n *index.Namespace) metrics.Finding {
	gating := n.Expectations.Guarantees.Durable
	end := finalReads(n.History)
	switch {
	case len(n.Required) == 0:
		return inconclusive(gating, noRequiredWrites)
	case len(end.read) == 0:
		return inconclusive(gating, "no node could be read in full at the end")
	}
	copies := countCopies(n, end)
	var absent []string
	for i, op := range n.Required {
		if copies[i] == 0 {
			absent = append(absent, op.Key)
		}
	}
	switch {
	case len(absent) == 0:
		return withNumber(pass(gating), "acked", len(n.Required))
	case len(end.unread) > 0:
		return withKeys(inconclusive(gating, "%d acknowledged writes are on no node that was read, and %s was not read in full",
			len(absent), nodeNames(end.unread)), unique(absent))
	}
	return fail(gating, unique(absent), "%d of %d acknowledged writes are on no node", len(absent), len(n.Required))
}

// countCopies returns on how many nodes each required write is.
func countCopies(n *index.Namespace, c clusterRead) []int {
	held := c.held(n)
	copies := make([]int, len(n.Required))
	for i, op := range n.Required {
		key := n.KeyNumber(op.Key)
		for _, keys := range held {
			if keys.Has(key) {
				copies[i]++
			}
		}
	}
	return copies
}

func underReplicatedChecker() Checker {
	return Checker{
		Name:       "under_replicated",
		Definition: "Every acknowledged write has as many copies at the end as the quorum requires.",
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      indexed(perNamespace(underReplicated)),
		Decisive:   Decisive{Rank: 200, Event: AtLastWrite, Note: "acknowledged, but on too few nodes at the end"},
	}
}

// underReplicated leaves writes without any copy to ackedLost.
func underReplicated(n *index.Namespace) metrics.Finding {
	gating := n.Expectations.Guarantees.Durable
	quorum := min(n.Expectations.Quorum, len(n.Holding(n.GoneNodes()...)))
	if lostPrimary(n.History) { // nothing replaces the copies on lost nodes
		quorum = min(quorum, max(1, n.Expectations.Quorum-len(n.GoneNodes())))
	}
	switch {
	case slices.ContainsFunc(n.Roles, func(r history.Role) bool { return r.HoldsData && !r.Serves }):
		return NotTested("clients cannot read the nodes that hold the copies")
	case quorum < 1:
		return inconclusive(gating, "the history does not say how many copies an acknowledged write needs")
	case len(n.Required) == 0:
		return inconclusive(gating, noRequiredWrites)
	}
	end := finalReads(n.History).ofCopies(n.Roles)
	copies := countCopies(n, end)
	var tooFew, unsure []string
	for i, op := range n.Required {
		possible := copies[i] + len(end.unread)
		switch {
		case possible == 0:
		case possible < quorum:
			tooFew = append(tooFew, op.Key)
		case copies[i] < quorum:
			unsure = append(unsure, op.Key)
		}
	}
	switch {
	case len(tooFew) > 0:
		return fail(gating, unique(tooFew), "%d of %d acknowledged writes have fewer than %d copies", len(tooFew), len(n.Required), quorum)
	case len(unsure) > 0:
		return withKeys(inconclusive(gating, "%d acknowledged writes have fewer than %d copies on the nodes that were read, and %s was not read in full",
			len(unsure), quorum, nodeNames(end.unread)), unique(unsure))
	}
	if keys := onlyOnKilled(n, copies); len(keys) > 0 {
		return fail(gating, keys, "%d of %d acknowledged writes had too few copies: they were missing while a killed node was down", len(keys), len(n.Required))
	}
	return pass(gating)
}

// onlyOnKilled returns the keys of acknowledged writes that had too few copies on the surviving nodes after a kill. Where another
// node replaces the primary, convergence requires more. Those without any of the copies at the end are left to ackedLost.
func onlyOnKilled(n *index.Namespace, copiesAtEnd []int) []string {
	survivors := slices.DeleteFunc(n.LastObservationsAt(history.AtSettleA), func(o history.Observation) bool { return !n.Roles.Of(o.Node).HoldsData })
	if len(survivors) == 0 || !waitsForPrimary(n.History, survivors[0].Began) {
		return nil
	}
	needed := n.Expectations.Quorum - (len(n.Holding()) - len(survivors))
	settled := readsAt(n.History, history.AtSettleA).ofCopies(n.Roles)
	unread := len(survivors) - len(settled.read)
	var keys []string
	for i, copies := range countCopies(n, settled) {
		if i < len(n.RequiredAt(survivors[0])) && copiesAtEnd[i] > 0 && copies+unread < needed {
			keys = append(keys, n.Required[i].Key)
		}
	}
	return unique(keys)
}

func crashRecoveryChecker() Checker {
	return Checker{
		Name:       "crash_recovery",
		Definition: "Every killed node becomes ready after its restart, unless its files were damaged or a fault still allows it to exit.",
		Guarantee:  "durable",
		Check:      crashRecovery,
		Decisive:   Decisive{Rank: 80, Event: AtFirstFailure, Note: "did not become ready"},
	}
}

// crashRecovery gates if the system guarantees durability or catching up: both need the node.
func crashRecovery(x *Cycle) metrics.Finding {
	gating := x.Expectations.Guarantees.Durable || x.Expectations.Guarantees.CatchesUp
	if len(x.Restarts) == 0 {
		return NotTested("no node was restarted")
	}
	for _, r := range x.Restarts {
		switch {
		case r.Ready != history.Never, r.Started > x.CorruptedAt(r.Node), isDisturbedStart(x.History, r):
		case x.Interrupted:
			return inconclusive(gating, "the cycle was interrupted before %s was ready", history.NodeName(r.Node))
		default:
			return metrics.Finding{Verdict: metrics.Fail, Gating: gating, Reason: history.NodeName(r.Node) +
				" was killed, restarted on its own data, and did not become ready: " + r.Error}
		}
	}
	return withNumber(pass(gating), "restarts", len(x.Restarts))
}

// isDisturbedStart reports whether a start ended while the node was allowed to exit, as on a disk that still fails. The next start
// counts instead.
func isDisturbedStart(h *history.History, r history.Restart) bool {
	end := slices.IndexFunc(h.Exits, func(e history.Exit) bool { return e.Node == r.Node && e.At > r.Started })
	return end >= 0 && h.MayExit(r.Node, h.Exits[end].At) &&
		slices.ContainsFunc(h.Restarts, func(next history.Restart) bool { return next.Node == r.Node && next.Started > h.Exits[end].At })
}

func crashDurabilityChecker() Checker {
	return Checker{
		Name:       "crash_durability",
		Definition: "A killed node still has every write that it acknowledged itself, after its restart and before it can reach other nodes.",
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      indexed(perField(crashDurability)),
		Decisive:   Decisive{Rank: 180, Event: AtReadingOfNode, Contradicts: AckedByNode, Note: "the node lacks what it had acknowledged before its restart"},
	}
}

// crashDurability compares the first read of each restarted node with the writes that clients sent to it.
// Clients do not learn which other nodes stored a write.
func crashDurability(n *index.Namespace) metrics.Finding {
	gating := n.Expectations.Guarantees.Durable
	restarts := intactRestarts(n.History)
	if len(restarts) == 0 {
		return NotTested("no node was killed and restarted with an intact disk")
	}
	ages := valueAges(n, 2)
	var nodes, unread []int
	var absent []string
	acked := 0
	for _, r := range restarts {
		read, ok := firstReadAfter(n.History, r.Restart)
		until := r.Started
		if ok {
			until = read.Began
		}
		var expected []*history.Operation
		for _, op := range n.Required {
			if op.Node == r.Node && op.Invoked >= r.intactSince && op.Returned <= until {
				expected = append(expected, op)
			}
		}
		nodes, acked = append(nodes, r.Node), acked+len(expected)
		if ok {
			absent = append(absent, n.Missing(expected, n.Held(read))...)
			absent = append(absent, replacedByOlder(expected, read, ages)...)
		} else if len(expected) > 0 {
			unread = append(unread, r.Node)
		}
	}
	slices.Sort(nodes)
	nodes = slices.Compact(nodes)
	switch {
	case len(absent) > 0:
		return fail(gating, unique(absent), "%d of %d writes that %s had acknowledged were not on its own disk after its restart",
			len(absent), acked, nodeNames(nodes))
	case len(unread) > 0:
		return inconclusive(gating, "%s was not read in full between its restart and its return to the cluster", nodeNames(unread))
	case acked == 0:
		return NotTested("the killed node had acknowledged nothing")
	}
	return withNumber(pass(gating), "acked", acked)
}

// replacedByOlder returns the keys of the writes instead of which a read shows an older value.
func replacedByOlder(writes []*history.Operation, read history.Observation, ages map[history.KeyValue]valueAge) []string {
	if len(ages) == 0 {
		return nil
	}
	shown := latest[string]{}
	for _, r := range read.Rows {
		if age, known := ages[history.KeyValue{Key: r.Key, Hash: r.Hash}]; known {
			shown.add(r.Key, age.writtenUntil)
		}
	}
	var keys []string
	for _, op := range writes {
		if until, known := shown[op.Key]; known && until < op.Invoked {
			keys = append(keys, op.Key)
		}
	}
	return keys
}

// intactRestart is the restart of a node that must still have everything it acknowledged since intactSince.
type intactRestart struct {
	history.Restart
	intactSince time.Duration
}

// intactRestarts returns one restart for each kill that left the disk intact, and for each node that another fault left
// down. A restart that was never begun has the time of the kill.
func intactRestarts(h *history.History) []intactRestart {
	var restarts []intactRestart
	for _, w := range h.FaultWindows {
		if !w.Effective || !w.MayLeaveDown() || w.Disk != history.DiskIntact {
			continue
		}
		for _, node := range w.Nodes {
			r := intactRestart{Restart: history.Restart{Node: node, Started: w.InjectStarted, Ready: history.Never}}
			for _, candidate := range slices.Backward(h.Restarts) {
				if candidate.Node == node && candidate.Started > w.InjectStarted && candidate.Signaled == 0 {
					r.Restart = candidate
				}
			}
			if r.Joined || r.Started > h.CorruptedAt(node) || !w.Killed && (r.Started == w.InjectStarted || isKilledBetween(h, node, w.InjectStarted, r.Started)) {
				continue // others may have sent it what it lacked, its files are damaged, or it did not exit
			}
			for _, earlier := range h.FaultWindows {
				if earlier.Disk != history.DiskIntact && slices.Contains(earlier.Nodes, node) && earlier.InjectStarted < w.InjectStarted {
					r.intactSince = max(r.intactSince, earlier.ActiveFrom)
				}
			}
			restarts = append(restarts, r)
		}
	}
	return restarts
}

func isKilledBetween(h *history.History, node int, from, to time.Duration) bool {
	return slices.ContainsFunc(h.FaultWindows, func(w history.FaultWindow) bool {
		return w.Killed && slices.Contains(w.Nodes, node) && from < w.InjectStarted && w.InjectStarted < to
	})
}

// firstReadAfter returns the read of a restarted node before it could reach the others.
func firstReadAfter(h *history.History, r history.Restart) (history.Observation, bool) {
	for _, o := range h.Observations {
		if o.Stage == history.AtFirst && o.Node == r.Node && o.Began >= r.Started {
			return o, o.Readable()
		}
	}
	return history.Observation{}, false
}
