package cycle_test

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster/system"
	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
	"chaosctl/runner/workload"
	"chaosctl/test/support/fakelab"
)

// fixture is a runner with the defaults of a campaign, on a correct store in the fake lab. Tests change any of them before run.
type fixture struct {
	*cycle.Runner
	t     *testing.T
	lab   *fakelab.Lab
	store *fakelab.Store
}

// simulate runs a test on the clock of synctest, and checks that its cycles leave nothing behind.
func simulate(t *testing.T, text string, test func(*testing.T, *fixture), more ...fault.Kind) {
	t.Helper()
	planned, err := schedule.Parse(append(faults.Builtin(), more...), text)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		store, logs := &fakelab.Store{Lab: fakelab.New()}, t.TempDir()
		kind := store.Kind()
		settings := cycle.Settings{
			Nodes: 3, Quorum: 2, Writes: 100, Concurrency: 8, ProbeRate: 20, Threshold: 0.995, Seed: 1, Workload: workload.Default,
			QuorumTimeout: 200 * time.Millisecond, SettleTimeout: 10 * time.Second, MaxRecovery: 5 * time.Second, Guarantees: kind.Defaults.Guarantees,
		}.With(planned.Options)
		server := kind.Open(system.Options{Timeout: cycle.WriteTimeout(settings, planned)})
		logDir := func(number int) string { return filepath.Join(logs, fmt.Sprint(number)) }
		r := &cycle.Runner{Inputs: cycle.Inputs{
			Service: cycle.Service{System: system.Kind{Log: kind.Log}, Server: server, Checkers: check.All()},
			Host:    cycle.Host{Lab: store.Lab, WorkDir: t.TempDir(), LogDir: logDir, Emit: func(event.Event) {}},
			Series:  cycle.Series{Campaign: "test"},
			Try:     cycle.Try{Schedule: planned, Settings: settings},
		}}
		for _, w := range workload.All() {
			if w.Name == settings.Workload {
				r.Workload = w.Kind()
			}
		}
		test(t, &fixture{Runner: r, t: t, lab: store.Lab, store: store})
		left, _ := filepath.Glob(filepath.Join(r.WorkDir, "*"))
		if err := store.Lab.Close(); err != nil || len(left) > 0 {
			t.Errorf("the lab reports %v, and the files %q are left", err, left)
		}
	})
}

// on calls a function at each event of a type.
func (f *fixture) on(kind event.Type, handle func(event.Event)) {
	earlier := f.Emit
	f.Emit = func(e event.Event) {
		if earlier(e); e.Type == kind {
			handle(e)
		}
	}
}

// outcome is the result of a cycle with its decoded history.
type outcome struct {
	cycle.Result
	t *testing.T
	h history.History
}

func (f *fixture) run() outcome {
	f.t.Helper()
	return f.runCycle(f.t.Context(), 1)
}

func (f *fixture) runCycle(ctx context.Context, number int) outcome {
	f.t.Helper()
	result := f.Run(ctx, number, 1)
	_, h, err := history.Decode(bytes.NewReader(result.History))
	if err != nil {
		f.t.Fatal(err)
	}
	return outcome{result, f.t, h}
}

// want checks the verdict of the cycle, and that the named checkers have the same.
func (o outcome) want(verdict metrics.Verdict, checkers ...string) {
	o.t.Helper()
	if o.Record.Verdict != verdict || slices.ContainsFunc(checkers, func(name string) bool { return o.finding(name).Verdict != verdict }) {
		problems := slices.DeleteFunc(slices.Clone(o.Record.Findings), func(f metrics.Finding) bool { return f.Verdict == metrics.Pass || !f.Gating })
		o.t.Fatalf("verdict %v, want %v of %v: %+v", o.Record.Verdict, verdict, checkers, problems)
	}
}

// wantStop checks that the cycle ends the campaign without judging the service.
func (o outcome) wantStop(code event.StopCode, words string) {
	o.t.Helper()
	if s := o.StopReason; s == nil || s.Code != code || !strings.Contains(s.Message, words) {
		o.t.Errorf("stop reason %#v, want %v with %q", s, code, words)
	}
	if v := o.Record.Verdict; v == metrics.Pass || v == metrics.Fail {
		o.t.Errorf("verdict %v, want none about the service: %+v", v, o.Record.Findings)
	}
}

func (o outcome) finding(checker string) metrics.Finding {
	o.t.Helper()
	i := slices.IndexFunc(o.Record.Findings, func(f metrics.Finding) bool { return f.Checker == checker })
	if i < 0 {
		o.t.Fatalf("no finding of %s", checker)
	}
	return o.Record.Findings[i]
}

func (o outcome) stages() string {
	var names []string
	for _, s := range o.h.Stages {
		names = append(names, s.Name)
	}
	return strings.Join(names, " ")
}

func (o outcome) duration() time.Duration { return o.h.Stages[len(o.h.Stages)-1].Ended }

// sleep is time.Sleep until the end of a context.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
