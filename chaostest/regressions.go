package chaostest

import (
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	chaos "chaosctl"
	"chaosctl/cluster/lab/feature"
	"chaosctl/internal/cli/termtext"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
)

// Regressions replays each reproducer in the folder that the system names under "regressions", as a subtest with the name of its file.
// A subtest fails unless its failure is fixed, and is skipped if its faults have no effect any more. The reproducers with a fault at a
// request of one operation share a cluster.
//
// The campaign names the system, its programs, its settings and its faults' files. Its Cycles limit each subtest. For limits each
// one that runs alone, and those on a shared cluster together.
func Regressions(t *testing.T, c chaos.Campaign) {
	t.Helper()
	registry := runner.Registry(mustHaveMain(t).registry)
	settings, extended, err := campaign.Request(c).Describe(registry)
	must(t, err)
	service, err := extended.System(settings.System)
	must(t, err)
	if service.Regressions == "" {
		t.Fatalf("chaostest: %s names no folder under regressions", service.Name)
	}
	stop, kill := limit(t)
	q := campaign.Request(c)
	q.Out = newOut(t, q.Out, func() bool { return true })
	groups, err := campaign.GroupReproducers(feature.AllowProbes(kill), registry, service.Regressions, q)
	must(t, err)
	for _, g := range groups {
		var result chaos.Result
		replay := sync.OnceValue(func() error { // only if -run selects one of its subtests
			plan, err := g.Plan(q)
			if err != nil {
				return err
			}
			r, err := plan.Run(kill, campaign.Options{Stop: stop.Done()})
			result = chaos.Result{Summary: r.Summary, StopReason: r.StopReason, Dir: plan.Dir}
			return err
		})
		for i, name := range g.Names {
			t.Run(subtestName(name), func(t *testing.T) {
				must(t, replay())
				reportReplay(t, result, i, filepath.Join(service.Regressions, name))
			})
		}
		if isUnexplained(result.Summary) {
			t.Errorf("the verdict of the tests on a shared cluster is %s\n%s", result.Summary.Verdict, explain(result))
		}
	}
}

func subtestName(file string) string { return strings.TrimSuffix(file, filepath.Ext(file)) }

// reportReplay ends the subtest of one reproducer of a group.
func reportReplay(t *testing.T, result chaos.Result, index int, path string) {
	t.Helper()
	r := result.Summary.Replay
	if r == nil {
		r = &result.Summary.Regressions[index]
	}
	switch r.Outcome {
	case metrics.Fixed:
	case metrics.Unchanged:
		t.Log(r.Reason)
	case metrics.Stale:
		t.Skip(r.Reason)
	default:
		t.Fatalf("%s\n%s\nRepeat     chaosctl replay %s", termtext.EscapeCI(r.Reason), explain(result), reports.ShellQuote(path))
	}
}

// isUnexplained reports whether no single test accounts for the verdict of a shared cluster. A bug may need the faults of two tests.
func isUnexplained(s metrics.Summary) bool {
	explains := func(r metrics.Repetition) bool { return hasFailed(r) || r.Inconclusive && s.Verdict != metrics.Fail }
	return len(s.Regressions) > 0 && s.Verdict != metrics.Pass && !slices.ContainsFunc(s.Regressions, explains)
}

func hasFailed(r metrics.Repetition) bool {
	return r.Outcome == metrics.SameFailure || r.Outcome == metrics.OtherFailure
}

// reportRegressions gives each reproducer that a campaign has run a subtest. A known failure fails none.
func reportRegressions(tb testing.TB, s metrics.Summary) {
	tb.Helper()
	t, hasSubtests := tb.(*testing.T)
	if !hasSubtests {
		return
	}
	for _, r := range s.Regressions {
		t.Run(subtestName(r.Reproducer), func(t *testing.T) {
			switch {
			case hasFailed(r) && s.Verdict == metrics.Fail:
				t.Error(termtext.EscapeCI(r.Reason))
			case hasFailed(r), r.Passed == 0:
				t.Skip(r.Reason)
			}
		})
	}
}
