package check

import (
	"fmt"
	"maps"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func ackedLostChecker() Checker {
	return Checker{
		Name:       metrics.AckedLostCheck,
		Definition: "Every acknowledged write is on at least one node at the end.",
		Title:      "Acknowledged writes are lost",
		Signature:  dataLoss,
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      modeled(perNamespace(afterEachRound(ackedLost))),
		Decisive:   Decisive{Rank: 150, Event: AtLastWrite, Contradicts: ShownByAnyone, Note: "acknowledged, but on no node at the end"},
	}
}

// ackedLost accepts any written value of a key; lostUpdate decides whether it is the right one.
func ackedLost(n *model.Rows, end clusterRead) metrics.Finding {
	gating, required := n.Model.KeepsChanges(), n.Required
	if end.Stage != history.AtFinal { // a write that returns was not lost
		returned := map[int32]bool{}
		for _, o := range finalReads(n).read {
			for _, value := range n.Rows(o) {
				returned[value] = true
			}
		}
		required = slices.DeleteFunc(n.RequiredAt(history.Observation{Began: end.At, Ended: end.At}), func(op *history.Operation) bool {
			return returned[n.ValueNumber(op.Key, op.Hash)]
		})
	}
	switch {
	case len(required) == 0:
		return withoutRequiredWrites(n, gating)
	case len(end.read) == 0:
		return inconclusive(gating, "no node could be read in full at the end")
	}
	held := n.HeldByAny(end.read)
	var absent []string
	for _, op := range required {
		if !held.Has(n.KeyNumber(op.Key)) {
			absent = append(absent, op.Key)
		}
	}
	absent = each.Unique(absent) // a later write of a key has replaced the earlier ones
	switch {
	case len(absent) > 0 && end.Stage != history.AtFinal:
		return end.lost(n.Model, absent, counted(n.History, "%d", "acknowledged writes were on no node"), len(absent))
	case len(absent) > 0:
		return end.lost(n.Model, absent, counted(n.History, "%d of %d", "acknowledged writes are on no node"), len(absent), len(required))
	case n.HasLostAllCopies() && len(n.RolledBack()) > 0:
		return lostAllCopies(n.History)
	}
	return withNumber(pass(gating), "acked", len(required))
}

// lost returns the finding about changes that no reading shows.
func (c clusterRead) lost(m *model.Model, keys []string, format string, args ...any) metrics.Finding {
	f := fail(m.KeepsChanges(), keys, format, args...)
	switch {
	case len(c.unread) > 0:
		f.Verdict, f.Reason = metrics.Inconclusive, fmt.Sprintf("%s that was read, and %s was not read in full", f.Reason, m.Roles.Labels(c.unread))
	case m.MayHide(c.Checkpoint):
		f.Verdict, f.Reason = metrics.Inconclusive, f.Reason+", but nodes with stale reads may store more than they show while others are away"
	case !f.Gating:
		f = withNumber(f, metrics.ExcusedLosses, len(keys))
	}
	return f
}

// blameStop replaces the guarantee durable in findings if the service has promised only survives-stop.
func blameStop(h *history.History, findings []metrics.Finding) {
	for i, f := range findings {
		if g := h.Expectations.Guarantees; f.Guarantee == "durable" && f.Gating && g.SurvivesStop && !g.Durable {
			findings[i].Guarantee = metrics.SurvivesStop
		}
	}
}

func underReplicatedChecker() Checker {
	return Checker{
		Name:       "under_replicated",
		Definition: "Every acknowledged change has as many copies as the quorum requires, after crashes and at the end.",
		Title:      "Acknowledged writes have too few copies",
		Signature:  dataLoss,
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      modeled(rowsThenFields(underReplicated)),
		Decisive:   Decisive{Rank: 200, Event: AtLastWrite, Note: "acknowledged, but on too few nodes"},
	}
}

// underReplicated leaves changes without any copy at the end to the checkers of losses.
func underReplicated(n *model.Rows) metrics.Finding {
	m, gating := n.Model, n.Expectations.Guarantees.Durable
	switch {
	case slices.ContainsFunc(n.Roles, func(r history.Role) bool { return r.HoldsData && !r.Serves }):
		return NotTested("clients cannot read the nodes that hold the copies")
	case n.Expectations.Quorum < 1:
		return inconclusive(gating, "the history does not say how many copies an acknowledged write needs")
	}
	short := func(readings []history.Observation, isRepaired bool, end clusterRead) []string {
		keys := n.Short(readings, isRepaired)
		if len(keys) > 0 && len(end.read) > 0 && len(end.unread) == 0 && !m.MayHide(end.Checkpoint) {
			floors, _ := n.Floors(end.At, func(*history.Operation) bool { return true })
			best := n.Best(end.read, floors)
			maps.DeleteFunc(keys, func(key int32, _ struct{}) bool { return best[key] != model.Fresh })
		}
		return n.Names(keys)
	}
	f := afterEachRound(func(n *model.Rows, end clusterRead) metrics.Finding {
		readings, isRepaired := m.OfCopies(end.Checkpoint, end.read), m.HasCaughtUp(end.Checkpoint)
		if keys := short(readings, isRepaired, end); len(keys) > 0 {
			return fail(gating, keys, "acknowledged changes of %d keys have fewer than %d copies", len(keys), n.Expectations.Quorum)
		}
		for _, node := range end.unread { // as if it were empty
			readings = append(readings, history.Observation{Node: node, Began: end.At, Ended: end.At})
		}
		if len(end.unread) > 0 {
			if keys := short(m.OfCopies(end.Checkpoint, readings), isRepaired, end); len(keys) > 0 {
				return withKeys(inconclusive(gating, "%d keys have fewer than %d copies on the nodes that were read, and %s was not read in full",
					len(keys), n.Expectations.Quorum, n.Roles.Labels(end.unread)), keys)
			}
		}
		return pass(gating)
	})(n)
	switch keys := short(n.UnsyncedReadings(), false, finalReads(n)); {
	case f.Verdict == metrics.Fail:
	case len(keys) > 0:
		return fail(gating, keys, "acknowledged changes of %d keys had fewer than %d copies after a crash", len(keys), n.Expectations.Quorum)
	case len(n.Required) == 0:
		return withoutRequiredWrites(n, gating)
	}
	return f
}

func crashRecoveryChecker() Checker {
	return Checker{
		Name:       "crash_recovery",
		Definition: "Every killed node becomes ready after its restart, unless a fault hinders it or has damaged its files.",
		Check:      modeled(crashRecovery),
		Decisive:   Decisive{Rank: 80, Event: AtFirstFailure, Note: "did not become ready"},
	}
}

// crashRecovery gates whatever is promised about data, except in histories from before the liveness check. Only a node that ends in
// its start breaks durable: one that is still starting may have all its data.
func crashRecovery(m *model.Model) metrics.Finding {
	g := m.Expectations.Guarantees
	gating := g.Durable || g.CatchesUp || len(m.Liveness) > 0
	if len(m.Restarts) == 0 {
		return NotTested("no node was restarted")
	}
	f := withNumber(pass(gating), "restarts", len(m.Restarts))
	for _, r := range m.Restarts {
		if r.Ready != history.Never || m.AllowsFailedStart(r) {
			continue
		}
		f = metrics.Finding{Verdict: metrics.Fail, Gating: gating, Reason: model.DescribeFailedStart(m, r)}
		start := m.StartTime(r)
		hasExited := slices.ContainsFunc(m.Exits, func(e history.Exit) bool { return e.At == start.Until && !e.Expected })
		if hasExited && g.Durable && m.Roles.Of(r.Node).HoldsData {
			f.Guarantee = "durable"
		}
		switch {
		case m.Interrupted:
			return inconclusive(gating, "the cycle was interrupted before %s was ready", m.Roles.Label(r.Node))
		case m.IsStarved(start) && !hasExited:
			f = starved(m, start, f)
		default:
			return f
		}
	}
	return f
}

func crashDurabilityChecker() Checker {
	return Checker{
		Name:       "crash_durability",
		Definition: "A killed node still has every change that it acknowledged itself, after its restart and before it can reach other nodes.",
		Title:      "A node loses acknowledged writes",
		Signature:  dataLoss,
		Guarantee:  "durable",
		Family:     history.Rows,
		Check:      modeled(perField(crashDurability)),
		Decisive:   Decisive{Rank: 180, Event: AtReadingOfNode, Contradicts: AckedByNode, Note: "the node lacks what it had acknowledged before its restart"},
	}
}

// crashDurability compares the first read of each restarted node with the changes that clients sent to it.
// Clients do not learn which other nodes stored a change.
func crashDurability(n *model.Rows) metrics.Finding {
	m, gating := n.Model, n.Expectations.Guarantees.Durable
	var nodes, unread []int
	var absent []string
	acked, first := 0, n.ObservationsAt(history.AtFirst)
	for _, c := range m.Crashes() {
		read := history.Observation{Node: c.Node, Began: c.At, Ended: c.At, Error: "not read"}
		if i := slices.IndexFunc(first, func(o history.Observation) bool { return o.Node == c.Node && o.Began >= c.At }); i >= 0 {
			read = first[i]
		}
		if !m.ShowsDisk(read) {
			continue
		}
		since := m.IntactSince(c.Node, read.Ended)
		floors, changes := n.Floors(read.Began, func(op *history.Operation) bool { return op.Node == c.Node && !op.Routed && op.Invoked > since })
		nodes, acked = append(nodes, c.Node), acked+changes
		if read.Readable() {
			absent = append(absent, keysWith(n, n.Compare(read, floors), model.Older, model.Missing)...)
		} else if changes > 0 {
			unread = append(unread, c.Node)
		}
	}
	slices.Sort(nodes)
	switch {
	case len(nodes) == 0:
		return NotTested("no node was killed and showed its intact disk after its restart")
	case len(absent) > 0:
		return fail(gating, each.Unique(absent),
			counted(n.History, "%[1]d of %[2]d", "writes that %[3]s had acknowledged were not on its own disk after its restart"),
			len(absent), acked, n.Roles.Labels(slices.Compact(nodes)))
	case len(unread) > 0:
		return inconclusive(gating, "%s was not read in full between its restart and its return to the cluster", n.Roles.Labels(unread))
	case acked == 0:
		return NotTested("the killed node had acknowledged nothing")
	}
	return withNumber(pass(gating), "acked", acked)
}
