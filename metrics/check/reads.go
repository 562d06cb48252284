package check

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// clusterRead is the last read of every node that serves, at one checkpoint. Nodes that faults removed for good do not count.
type clusterRead struct {
	model.Checkpoint
	read   []history.Observation // of the nodes that were read in full, ordered by node
	roles  history.Roles
	unread []int // the other nodes of the cluster
}

func finalReads(n *model.Rows) clusterRead {
	return readsAt(n.Model, n.History, n.Model.Last(history.AtFinal))
}

// readsAt takes the history of one namespace.
func readsAt(m *model.Model, h *history.History, at model.Checkpoint) clusterRead {
	c := clusterRead{Checkpoint: at, roles: m.Roles, read: slices.DeleteFunc(at.Readings(h), func(o history.Observation) bool { return !o.Readable() })}
	for _, node := range m.Serving(m.Gone(at)...) {
		if !slices.ContainsFunc(c.read, func(o history.Observation) bool { return o.Node == node }) {
			c.unread = append(c.unread, node)
		}
	}
	return c
}

// atCheckpoints returns the finding of the last checkpoint, unless an earlier one that counts has failed.
func atCheckpoints(m *model.Model, last model.Checkpoint, counts func(model.Checkpoint) bool, check func(model.Checkpoint) metrics.Finding) metrics.Finding {
	f := check(last)
	for _, c := range m.Earlier() {
		if !counts(c) {
			continue
		}
		earlier := check(c)
		if !isViolation(earlier) {
			continue
		}
		if !isViolation(f) {
			f = earlier
			f.Reason = fmt.Sprintf("%s after %v, before the next fault", strings.TrimSuffix(f.Reason, " at the end"), c.At.Round(time.Millisecond))
		}
		f.SeenMS = metrics.Milliseconds(c.At)
		break
	}
	return f
}

func isViolation(f metrics.Finding) bool { return f.Gating && f.Verdict == metrics.Fail }

// afterEachRound checks the final readings, and those of all nodes after each earlier round.
func afterEachRound(check func(*model.Rows, clusterRead) metrics.Finding) func(*model.Rows) metrics.Finding {
	return func(n *model.Rows) metrics.Finding {
		return atCheckpoints(n.Model, n.Model.Last(history.AtFinal), n.Model.IsComplete, func(c model.Checkpoint) metrics.Finding {
			return check(n, readsAt(n.Model, n.History, c))
		})
	}
}

// inTime makes the failure of nodes to agree inconclusive if they did not have their time.
func inTime(m *model.Model, c model.Checkpoint, f metrics.Finding) metrics.Finding {
	switch settling := (model.Interval{From: c.Began, Until: c.At}); {
	case f.Verdict != metrics.Fail:
	case m.Interrupted && c.Stage != history.AtFinal:
		f.Verdict, f.Reason = metrics.Inconclusive, "the cycle was interrupted before the settle limit"
	case m.IsStarved(settling):
		return starved(m, settling, f)
	}
	return f
}

// starved turns a missed time limit into an inconclusive finding.
func starved(m *model.Model, i model.Interval, f metrics.Finding) metrics.Finding {
	f.Verdict = metrics.Inconclusive
	f.Reason = fmt.Sprintf("the host was starved, and the cycle waited for a CPU for %v of %v (use an idle host, or a lower --parallel): %s",
		m.Delay(i).Round(time.Millisecond), i.Length().Round(time.Millisecond), f.Reason)
	return withNumber(f, metrics.StarvedNumber, metrics.Milliseconds(m.Delay(i)))
}

// keysWith returns the keys with one of some results, in order.
func keysWith(n *model.Rows, results []model.Freshness, wanted ...model.Freshness) []string {
	keys := map[int32]struct{}{}
	for key, f := range results {
		if slices.Contains(wanted, f) {
			keys[int32(key)] = struct{}{}
		}
	}
	return n.Names(keys)
}

func isKind(kind history.OpKind) func(*history.Operation) bool {
	return func(op *history.Operation) bool { return op.Kind == kind }
}

// requireAll makes a pass inconclusive if a node was not read.
func (c clusterRead) requireAll(f metrics.Finding) metrics.Finding {
	if f.Verdict == metrics.Pass && len(c.unread) > 0 {
		return inconclusive(f.Gating, "%s could not be read in full at the end", c.roles.Labels(c.unread))
	}
	return f
}

// readsAfterStart returns every full read after the first write, in the order they were made.
func readsAfterStart(h *history.History) []history.Observation {
	return each.Filter(h.Observations, func(o history.Observation) bool { return o.Stage != history.AtStart && o.Readable() })
}

// allReads adds to readsAfterStart each read of one key, as a reading of one row.
func allReads(n *model.Rows) []history.Observation {
	reads := readsAfterStart(n.History)
	for _, op := range n.SingleReads() {
		if op.Hash != "" {
			reads = append(reads, history.Observation{
				Node: op.Node, Stage: history.DuringLoad, Began: op.Invoked, Routed: op.Routed, Rows: []history.Row{{Key: op.Key, Hash: op.Hash}},
			})
		}
	}
	return reads
}
