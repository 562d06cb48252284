package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func hostChecker() Checker {
	return Checker{
		Name:       metrics.HostCheck,
		Definition: "The host had no problem that affects the cycle, such as a full disk or too little memory.",
		Check:      host,
		Decisive:   Decisive{Rank: 10},
	}
}

func host(x *Cycle) metrics.Finding {
	problems := slices.Clone(x.HostErrors)
	for _, e := range x.Exits {
		if e.OutOfMemory {
			problems = append(problems, fmt.Sprintf("the host ran out of memory and killed %s after %v",
				x.Roles.Label(e.Node), e.At.Round(time.Millisecond)))
		}
	}
	if len(problems) > 0 {
		return metrics.Finding{Verdict: metrics.Error, Gating: true, Reason: strings.Join(problems, "; ")}
	}
	return pass(true)
}

func harnessChecker() Checker {
	return Checker{
		Name:       metrics.HarnessCheck,
		Definition: "The harness had no error of its own, and the cycle was not interrupted.",
		Check:      harness,
		Decisive:   Decisive{Rank: 20},
	}
}

func harness(x *Cycle) metrics.Finding {
	switch {
	case len(x.Errors) > 0:
		return metrics.Finding{Verdict: metrics.Error, Gating: true, Reason: strings.Join(x.Errors, "; ")}
	case x.Interrupted:
		return inconclusive(true, "the cycle was interrupted")
	}
	return pass(true)
}

func assumptionsChecker() Checker {
	return Checker{
		Name:       metrics.AssumptionsCheck,
		Definition: "The history is complete and consistent.",
		Check:      assumptions,
		Decisive:   Decisive{Rank: 30, Event: AtLastWrite},
	}
}

func assumptions(x *Cycle) metrics.Finding {
	if exit := model.ExternalExit(x.History); exit != nil {
		return inconclusive(true, "an external role must keep running, but %s", model.DescribeExit(Shared(x, model.New), *exit))
	}
	disorder := x.ClockDisorder()
	switch {
	case x.Expectations.Nodes < 1:
		return inconclusive(true, "the history does not say how many nodes there were")
	case x.Planned() < x.Expectations.Writes:
		return inconclusive(true, "%d of %d planned operations were begun", x.Planned(), x.Expectations.Writes)
	case disorder != "":
		return inconclusive(true, "times are out of order: %s", disorder)
	}
	if both := concurrentOperations(x.Operations); both != nil {
		return withOperations(inconclusive(true, "client %d had two operations at the same time", both[0].Process), x.History, both)
	}
	if op := model.AckOfDeadNode(Shared(x, model.New)); op != nil {
		f := inconclusive(true, "a write to %s was acknowledged while that node was dead, so it went elsewhere: use {{.Address}} or {{.Host}} "+
			"in the description, name another role with at, or say routing: driver", x.Roles.Label(op.Node))
		return withOperations(f, x.History, []*history.Operation{op})
	}
	if len(x.Unlisted) > 0 {
		return inconclusive(true, "read_all lacks acknowledged keys that read finds, such as %q: describe the pages of the list; "+
			"if it has none, the service's list is incomplete, or read comes from a cache", clip.Line(x.Unlisted[0], maxKey))
	}
	if !x.HasRows() {
		return pass(true)
	}
	return modeled(perNamespace(namespaceAssumptions))(x)
}

func namespaceAssumptions(n *model.Rows) metrics.Finding {
	start, end := readsAt(n.Model, n.History, model.Checkpoint{Stage: history.AtStart, At: history.Unbounded}), finalReads(n)
	notEmpty := slices.IndexFunc(start.read, func(o history.Observation) bool { return len(o.Rows) > 0 })
	switch {
	case len(start.unread) > 0:
		return inconclusive(true, "%s was not read in full before the first write", n.Roles.Labels(start.unread))
	case notEmpty >= 0:
		return inconclusive(true, "%s had %d rows before the first write",
			n.Roles.Label(start.read[notEmpty].Node), len(start.read[notEmpty].Rows))
	case len(end.unread) > 0:
		return inconclusive(true, "%s was not read in full at the end", n.Roles.Labels(end.unread))
	}
	switch n.Expectations.Workload {
	case "mixed": // repeats the values of some fields
	case "upserts", "large-values":
		if keys := repeatedWrites(n, true); len(keys) > 0 {
			return withKeys(inconclusive(true, "%d keys were given the same value more than once", len(keys)), keys)
		}
	default:
		if keys := repeatedWrites(n, n.Expectations.Sharded); len(keys) > 0 { // probes of a shard retry their keys
			return withKeys(inconclusive(true, "%d keys were written more than once", len(keys)), keys)
		}
	}
	return pass(true)
}

// repeatedWrites returns the keys that were written more than once. With sameValue, it returns those to which one
// value was written more than once.
func repeatedWrites(n *model.Rows, sameValue bool) []string {
	if !n.HasOverwrites {
		return nil
	}
	var repeated []string
	seen := map[history.KeyValue]bool{}
	for i := range n.Operations {
		op := &n.Operations[i]
		if op.Kind != history.Write || n.KeyOf(op).Writes < 2 {
			continue
		}
		write := history.KeyValue{Key: op.Key}
		if sameValue || op.Probe { // the liveness check retries the key of a failed probe
			write.Hash = op.Hash
		}
		if seen[write] {
			repeated = append(repeated, op.Key)
		}
		seen[write] = true
	}
	return each.Unique(repeated)
}

// concurrentOperations returns two operations of one client that overlap, or nil.
func concurrentOperations(operations []history.Operation) []*history.Operation {
	byStart := make([]*history.Operation, len(operations))
	for i := range operations {
		byStart[i] = &operations[i]
	}
	slices.SortStableFunc(byStart, func(a, b *history.Operation) int { return cmp.Compare(a.Invoked, b.Invoked) })
	last := map[int]*history.Operation{}
	for _, op := range byStart {
		previous := last[op.Process]
		if previous != nil && (previous.Returned == history.Never || previous.Returned > op.Invoked) {
			return []*history.Operation{previous, op}
		}
		last[op.Process] = op
	}
	return nil
}
