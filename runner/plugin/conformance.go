package plugin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// Words by which JudgeCrash recognizes the error of a child process.
const (
	simulatedCrash = "crashed, as the test has planned"
	rolledBack     = "the fault was then rolled back"
)

// CrashPoints returns the values of Plugin.CrashAt.
func CrashPoints() []string { return []string{verbPlan, verbInject, verbObserve, verbHeal} }

// JudgeCrash returns nil if the error of an injection with Plugin.CrashAt says that nothing was left behind.
func JudgeCrash(text string) error {
	isLeft := strings.Contains(text, "may still be active") && !strings.Contains(text, rolledBack)
	if isLeft || !strings.Contains(text, simulatedCrash) {
		return errors.New(text)
	}
	return nil
}

// Result is the outcome of one test of a plug-in.
type Result struct {
	Name string
	Err  error
}

// TestChecker gives a described checker unusual histories. It must judge each, with any verdict.
func (p Plugin) TestChecker(ctx context.Context) []Result {
	var d checkerDescription
	if err := p.description(&d, &d.envelope, &d.Name); err != nil {
		return []Result{{verbDescribe, err}}
	}
	var results []Result
	for _, s := range sampleHistories() {
		s.history.Expectations.Family = d.Family
		err := p.testHistory(ctx, s.history)
		if results = append(results, Result{"judges " + s.name, err}); errors.Is(err, errTimeout) || ctx.Err() != nil {
			break
		}
	}
	return results
}

// TestRecorded gives a described checker the history of a real cycle. It must judge it, with any verdict.
func (p Plugin) TestRecorded(ctx context.Context, h *history.History) error {
	var d checkerDescription
	if err := p.description(&d, &d.envelope, &d.Name); err != nil {
		return err
	}
	if d.Family != "" && d.Family != h.Expectations.WorkloadFamily() {
		return p.errorf("it judges only the family %s: choose such a workload with --workload", d.Family)
	}
	return p.testHistory(ctx, h)
}

func (p Plugin) testHistory(ctx context.Context, h *history.History) error {
	f, err := p.judge(ctx, h)
	if err != nil {
		return err
	}
	if f.Verdict != metrics.Pass && f.Reason == "" {
		return p.errorf(`the verdict %v needs a "reason"`, f.Verdict)
	}
	for _, index := range f.Operations {
		if index < 0 || index >= len(h.Operations) {
			return p.errorf("it names the operation %d, which the history does not have", index)
		}
	}
	again, err := p.judge(ctx, h)
	if err == nil && again.Verdict != f.Verdict {
		return p.errorf("it judges one history as %v and then as %v", f.Verdict, again.Verdict)
	}
	return err
}

type sample struct {
	name    string
	history *history.History
}

func sampleHistories() []sample {
	const few, many = 6, 10000
	changed := func(change func(h *history.History)) *history.History {
		h := healthyHistory(few, "key-%d")
		change(h)
		return h
	}
	return []sample{
		{"a healthy cycle", healthyHistory(few, "key-%d")},
		{"an empty history", &history.History{Expectations: healthyHistory(0, "").Expectations}},
		{"a lost write", changed(func(h *history.History) {
			for i := range h.Observations {
				h.Observations[i].Rows = h.Observations[i].Rows[1:]
			}
		})},
		{"requests without responses", changed(func(h *history.History) {
			for i := range h.Operations {
				h.Operations[i].Outcome, h.Operations[i].Returned, h.Operations[i].Error = history.Unknown, history.Never, "timeout"
			}
		})},
		{"unreadable nodes", changed(func(h *history.History) {
			for i := range h.Observations {
				h.Observations[i].Rows, h.Observations[i].Error = nil, "connection refused"
			}
		})},
		{"an interrupted cycle", changed(func(h *history.History) {
			h.Interrupted, h.Observations = true, nil
			h.FaultWindows[0].HealStarted, h.FaultWindows[0].Healed = history.Never, history.Never
		})},
		{"unusual keys", healthyHistory(few, "\"ключ\"\\\n\x00 $(%d)")},
		{fmt.Sprintf("%d operations", many), healthyHistory(many, "key-%d")},
	}
}

// healthyHistory has acknowledged writes, a healed fault, and nodes that hold all rows.
func healthyHistory(writes int, keyFormat string) *history.History {
	const nodes, quorum = 3, 2
	h := &history.History{Expectations: history.Expectations{Nodes: nodes, Quorum: quorum, Writes: writes}, Namespace: "test"}
	var rows []history.Row
	for i := range writes {
		key, at := fmt.Sprintf(keyFormat, i), time.Duration(i+1)*time.Millisecond
		rows = append(rows, history.Row{Key: key, ID: fmt.Sprint(i), Hash: history.ContentHash(key)})
		h.Operations = append(h.Operations, history.Operation{
			Index: i, Key: key, Hash: rows[i].Hash, Invoked: at, Sent: at, Returned: at + time.Millisecond/2, Outcome: history.OK,
		})
	}
	end := time.Duration(writes+2) * time.Millisecond
	h.FaultWindows = []history.FaultWindow{{ID: "f-0001", Fault: "pause", Nodes: []int{1}, Effective: true, HealStarted: end, Healed: end}}
	for n := range nodes {
		h.Observations = append(h.Observations, history.Observation{Node: n, Stage: history.AtFinal, Began: end, Ended: end, Rows: rows})
	}
	return h
}
