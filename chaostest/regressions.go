package chaostest

import (
	"path/filepath"
	"strings"
	"testing"

	chaos "chaosctl"
	"chaosctl/cluster/lab/feature"
	"chaosctl/internal/cli/termtext"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/reproducer"
)

// Regressions replays each reproducer in the folder that the system names under "regressions", as a subtest with the name of its file.
// A subtest fails unless its failure is fixed, and is skipped if its faults have no effect any more.
//
// The campaign names the system, its programs, its settings and its faults' files. Its Cycles and For limit each subtest.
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
	paths, err := reproducer.List(service.Regressions)
	must(t, err)
	for _, path := range paths {
		name, _ := filepath.Rel(service.Regressions, path) // it is below
		t.Run(subtestName(name), func(t *testing.T) { replay(t, registry, path, campaign.Request(c)) })
	}
}

func subtestName(file string) string { return strings.TrimSuffix(file, filepath.Ext(file)) }

func replay(t *testing.T, registry runner.Registry, path string, q campaign.Request) {
	t.Helper()
	stop, kill := limit(t)
	q.Out = newOut(t, q.Out, func() bool { return true })
	f, err := campaign.OpenReproducer(feature.AllowProbes(kill), registry, path, q)
	must(t, err)
	plan, err := f.Replay(q)
	must(t, err)
	result, err := plan.Run(kill, campaign.Options{Stop: stop.Done()})
	must(t, err)
	switch r := result.Summary.Replay; r.Outcome {
	case metrics.Fixed:
	case metrics.Unchanged:
		t.Log(r.Reason)
	case metrics.Stale:
		t.Skip(r.Reason)
	default:
		details := explain(chaos.Result{Summary: result.Summary, StopReason: result.StopReason, Dir: plan.Dir})
		t.Fatalf("%s\n%s\nRepeat     chaosctl replay %s", termtext.EscapeCI(r.Reason), details, reports.ShellQuote(path))
	}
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
			switch hasFailed := r.Outcome == metrics.SameFailure || r.Outcome == metrics.OtherFailure; {
			case hasFailed && s.Verdict == metrics.Fail:
				t.Error(termtext.EscapeCI(r.Reason))
			case hasFailed, r.Passed == 0:
				t.Skip(r.Reason)
			}
		})
	}
}
