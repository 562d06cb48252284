package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/isolation"
	"chaosctl/metrics/internal/model"
)

// isolationTimeout limits the search for anomalies in one cycle.
const isolationTimeout = time.Minute

func isolationChecker() Checker {
	return Checker{
		Name:       "isolation",
		Definition: "The transactions show no anomaly that the guaranteed isolation level forbids.",
		Title:      "Transactions break their isolation level",
		Signature:  "isolation anomaly",
		Guarantee:  "isolation",
		Family:     history.Transactions,
		Check:      analyzed(forbiddenAnomalies),
		Decisive:   Decisive{Rank: 236},
	}
}

func lostAppendsChecker() Checker {
	return Checker{
		Name:       metrics.LostAppendsCheck,
		Definition: "The final read shows every append of a committed transaction.",
		Title:      "Acknowledged writes are lost",
		Signature:  dataLoss,
		Guarantee:  "durable",
		Family:     history.Transactions,
		Check:      analyzed(lostAppends),
		Decisive:   Decisive{Rank: 235},
	}
}

func equalListsChecker() Checker {
	return Checker{
		Name:       "equal_lists",
		Definition: "In the end all nodes show the same lists.",
		Title:      divergedTitle,
		Signature:  diverged,
		Guarantee:  "converges",
		Family:     history.Transactions,
		Check:      modeled(equalLists),
		Decisive:   Decisive{Event: AtFirstReading, Note: "the nodes show different lists"},
	}
}

func allowedAnomaliesChecker() Checker {
	return Checker{
		Name:       "allowed_anomalies",
		Definition: "The transactions show no anomaly that the guaranteed isolation level allows.",
		Family:     history.Transactions,
		ReportOnly: true,
		Check:      analyzed(allowedAnomalies),
	}
}

// anomalies is the analysis that the checkers of transactions share.
type anomalies struct {
	isolation.Result
	level     history.Isolation
	hasAppend bool // that must survive
	err       error
}

// analyze joins the results of all epochs. Only the last one has the final read.
func analyze(h *history.History) (all anomalies) {
	level, err := history.ParseIsolation(string(cmp.Or(h.Expectations.Isolation, history.Serializable)))
	if err != nil {
		return anomalies{err: fmt.Errorf("the isolation level %w", err)}
	}
	ctx, cancel := context.WithTimeout(context.Background(), isolationTimeout)
	defer cancel()
	for _, epoch := range model.New(h).Epochs() {
		a := analyzeEpoch(ctx, epoch, level)
		if a.err != nil {
			return a
		}
		a.Witnesses = append(all.Witnesses, slices.DeleteFunc(a.Witnesses, func(w metrics.Witness) bool {
			return slices.ContainsFunc(all.Witnesses, func(known metrics.Witness) bool { return known.Anomaly == w.Anomaly })
		})...)
		a.Committed, a.Observed = a.Committed+all.Committed, a.Observed+all.Observed
		all = a
	}
	return all
}

func analyzeEpoch(ctx context.Context, operations []history.Operation, level history.Isolation) anomalies {
	a, transactions := anomalies{level: level}, make([]isolation.Transaction, len(operations))
	for i := range operations {
		op := &operations[i]
		steps, err := history.ParseSteps(op.Data)
		if err != nil {
			return anomalies{err: fmt.Errorf("operation %d: %w", op.Index, err)}
		}
		transactions[i] = isolation.Transaction{
			Index: op.Index, Client: op.Process, Invoked: int64(op.Invoked), Returned: int64(op.EffectUntil()), Outcome: op.Outcome,
			IsFinal: op.ID == history.FinalRead, Steps: steps,
		}
		a.hasAppend = a.hasAppend || op.Kind == history.Write && op.Outcome == history.OK
	}
	a.Result, a.err = isolation.Check(ctx, isolation.History{Transactions: transactions}, level)
	return a
}

func analyzed(check func(*Cycle, anomalies) metrics.Finding) func(*Cycle) metrics.Finding {
	return func(c *Cycle) metrics.Finding {
		a := Shared(c, analyze)
		if a.err != nil {
			return failure("%v", a.err)
		}
		a.Witnesses = slices.Clone(a.Witnesses)
		return check(c, a)
	}
}

func forbiddenAnomalies(_ *Cycle, a anomalies) metrics.Finding {
	a.Witnesses = slices.DeleteFunc(a.Witnesses, func(w metrics.Witness) bool { return w.Allowed || w.Anomaly == isolation.LostAppend })
	f := pass(true)
	switch verdict, reason := a.Verdict(a.level); {
	case verdict != metrics.Pass:
		f.Verdict, f.Reason = verdict, reason
	case a.Observed == 0:
		f = Inconclusive("no transaction has read an append of another one")
	}
	return withNumber(withWitnesses(f, a.Witnesses), "committed", a.Committed)
}

func allowedAnomalies(_ *Cycle, a anomalies) metrics.Finding {
	allowed := slices.DeleteFunc(a.Witnesses, func(w metrics.Witness) bool { return !w.Allowed })
	switch {
	case len(allowed) > 0:
		return withWitnesses(fail(false, nil, "%s allows what was found: %s", a.level, isolation.Names(allowed)), allowed)
	case !a.IsComplete:
		return inconclusive(false, "the time limit ended the search for anomalies")
	}
	return pass(false)
}

func lostAppends(c *Cycle, a anomalies) metrics.Finding {
	gating := Shared(c, model.New).KeepsChanges()
	lost := slices.DeleteFunc(a.Witnesses, func(w metrics.Witness) bool { return w.Anomaly != isolation.LostAppend })
	switch {
	case len(lost) > 0:
		f := fail(gating, nil, "%d committed transactions have an append that the final read lacks", a.Lost)
		return withNumber(withWitnesses(f, lost), metrics.LostNumber, a.Lost)
	case !a.IsComplete:
		return inconclusive(gating, "the time limit ended the search for anomalies")
	case a.Unverified > 0:
		return inconclusive(gating, "the final read of %d keys got no response", a.Unverified)
	case !a.hasAppend:
		return inconclusive(gating, "no transaction with an append has committed that must still exist")
	}
	return pass(gating)
}

// withWitnesses adds witnesses and their counts. The transactions of the first one are the decisive operations.
func withWitnesses(f metrics.Finding, witnesses []metrics.Witness) metrics.Finding {
	for i, w := range witnesses {
		f = withNumber(f, w.Anomaly, w.Count)
		if f.Witnesses = append(f.Witnesses, w); i > 0 {
			continue
		}
		for _, t := range w.Transactions[:min(len(w.Transactions), metrics.MaxKeys)] {
			f.Operations = append(f.Operations, t.Index)
		}
	}
	return f
}

func equalLists(m *model.Model) metrics.Finding {
	return atCheckpoints(m, m.Last(history.AtFinal), m.IsComplete, func(c model.Checkpoint) metrics.Finding {
		gating, end := m.MustAgree(c), readsAt(m, m.History, c)
		end.read = m.Comparable(end.read)
		for _, o := range end.read {
			if first := end.read[0]; !o.SameRows(first) {
				return inTime(m, c, fail(gating, differentKeys(first, o), "%s and %s show different lists", sourceOf(m.Roles, first), sourceOf(m.Roles, o)))
			}
		}
		return end.requireAll(pass(gating))
	})
}

func differentKeys(one, other history.Observation) []string {
	shownBy := map[history.Row]int{}
	rows := slices.Concat(one.Rows, other.Rows)
	for _, r := range rows {
		shownBy[r]++
	}
	var keys []string
	for _, r := range rows {
		if shownBy[r] == 1 {
			keys = append(keys, r.Key)
		}
	}
	return each.Unique(keys)
}
