package runner

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/runner/repeat"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
)

// requestTests returns a plan with the tests a, b and c at requests.
func requestTests(t *testing.T, c Course) *Plan {
	t.Helper()
	p, task := planOf(t, c)
	task.IsAtRequest = true
	task.Rate = repeat.Rate{Failed: 29, Cycles: 30} // it needs three passes
	for _, name := range []string{"a", "b", "c"} {
		s, err := schedule.Parse(p.Registry.Faults, fmt.Sprintf(`on operation %q drop_acks(request="COMMIT",count=1) with(burst=1)`, name))
		if err != nil {
			t.Fatal(err)
		}
		task.Name = name
		task.Schedule = s.String()
		p.Regressions = append(p.Regressions, task)
	}
	return p
}

// runRequestTests lists the tests of each cluster. The function change gets those of a record's cluster so far, with its own as the last.
func runRequestTests(t *testing.T, p *Plan, change func(r *metrics.Record, cluster string)) (metrics.Summary, string) {
	t.Helper()
	var clusters []string
	s, _ := runScripted(t, p, Options{Launcher: &scriptedLauncher{change: func(r *metrics.Record) {
		if r.Purpose != metrics.ForRegression {
			return
		}
		if len(r.PrecededBy) == 0 {
			clusters = append(clusters, "")
		}
		last := &clusters[len(clusters)-1]
		_, operation, _ := strings.Cut(r.FaultSpec, `"`)
		*last += (operation + "-")[:1] // a cycle without faults has none
		change(r, *last)
	}}})
	return s, strings.Join(clusters, " ")
}

func TestRegressionsAtRequestsShareACluster(t *testing.T) {
	t.Parallel()
	miss := func(r *metrics.Record) { r.FaultWindows[0].Effective = false }
	const fixed, same = metrics.Fixed, metrics.SameFailure
	for name, test := range map[string]struct {
		change   func(*metrics.Record)
		after    []string // the ends of the clusters whose last cycle gets the change
		clusters string
		outcomes []metrics.Recurrence
		verdict  metrics.Verdict
	}{
		"all are fixed":     {nil, nil, "abcabcabc", []metrics.Recurrence{fixed, fixed, fixed}, metrics.Pass},
		"the first is back": {loseData, []string{"a"}, "a bcbcbc", []metrics.Recurrence{same, fixed, fixed}, metrics.Fail},
		"one is back":       {loseData, []string{"b"}, "ab acacc b", []metrics.Recurrence{fixed, same, fixed}, metrics.Fail},
		"two are back":      {loseData, []string{"b", "c"}, "ab ac a b c", []metrics.Recurrence{fixed, same, same}, metrics.Fail},
		"a harms b":         {loseData, []string{"ab"}, "ab acacc b b b", []metrics.Recurrence{fixed, fixed, fixed}, metrics.Fail},
		"a hides b":         {miss, []string{"ab"}, "abcabcabc b b b", []metrics.Recurrence{fixed, fixed, fixed}, metrics.Pass},
		"one is stale":      {miss, []string{"b"}, "abcabcabc b b b b b", []metrics.Recurrence{fixed, metrics.Stale, fixed}, metrics.Inconclusive},
	} {
		p := requestTests(t, Course{Cycles: MaxCycles, For: time.Hour, OnlyRegressions: true})
		s, clusters := runRequestTests(t, p, func(r *metrics.Record, cluster string) {
			if slices.ContainsFunc(test.after, func(end string) bool { return strings.HasSuffix(cluster, end) }) {
				test.change(r)
			}
		})
		var outcomes []metrics.Recurrence
		for _, r := range s.Regressions {
			outcomes = append(outcomes, r.Outcome)
		}
		if clusters != test.clusters || !slices.Equal(outcomes, test.outcomes) || s.Verdict != test.verdict {
			t.Errorf("%s: got %v with %v on the clusters %q", name, s.Verdict, outcomes, clusters)
		}
	}
}

func TestOnePassProvesAFaultAtARequestThatHasAlwaysFailed(t *testing.T) {
	t.Parallel()
	p := requestTests(t, Course{Cycles: MaxCycles, For: time.Hour, OnlyRegressions: true})
	p.Regressions[0].Rate = repeat.Rate{Failed: 1, Cycles: 1}
	p.Regressions[2].Rate = repeat.Rate{Failed: 10, Cycles: 10}
	if s, clusters := runRequestTests(t, p, func(*metrics.Record, string) {}); clusters != "abcbb" || s.Verdict != metrics.Pass {
		t.Errorf("got %v on the clusters %q", s.Verdict, clusters)
	}
}

func TestSharedClusterRunsACycleWithoutFaultsOnce(t *testing.T) {
	t.Parallel()
	p := requestTests(t, Course{Cycles: MaxCycles, For: time.Hour, OnlyRegressions: true})
	for i := range p.Regressions {
		p.Regressions[i].Rate = repeat.Rate{Failed: 1, Cycles: 1}
		p.Regressions[i].Before = []string{p.parseGenerated("none").String()}
	}
	s, clusters := runRequestTests(t, p, func(r *metrics.Record, cluster string) {
		if strings.HasSuffix(cluster, "b") {
			loseData(r)
		}
	})
	if r := s.Regressions; clusters != "-ab -c -b" || r[0].Outcome != metrics.Fixed || r[1].Failed != 1 || r[2].Outcome != metrics.Fixed {
		t.Errorf("got %+v on the clusters %q", r, clusters)
	}
}

func TestSharedClusterKeepsToTheShare(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		course Course
		want   string
	}{
		{Course{Cycles: 1}, "abc"},
		{Course{Cycles: 15}, "abcab"},
		{Course{Cycles: MaxCycles, For: 12 * time.Second}, "abca"},
		{Course{Cycles: 30, For: time.Hour, Search: &search.Settings{}}, "abcabcabc"},
	} {
		s, clusters := runRequestTests(t, requestTests(t, test.course), func(*metrics.Record, string) {})
		if clusters != test.want || s.Verdict != metrics.Pass {
			t.Errorf("%+v: got %v because %q, on the clusters %q", test.course, s.Verdict, s.Reasons, clusters)
		}
	}
}

func TestUnconfirmedFailureOnASharedClusterStands(t *testing.T) {
	t.Parallel()
	p := requestTests(t, Course{Cycles: MaxCycles, For: time.Hour, OnlyRegressions: true, FailFast: true})
	s, _ := runRequestTests(t, p, func(r *metrics.Record, cluster string) {
		if cluster == "ab" {
			loseData(r)
		}
	})
	if b := s.Regressions[1]; b.Outcome != metrics.SameFailure || !strings.Contains(b.Reason, "had run other tests") {
		t.Errorf("got %+v", s.Regressions)
	}
}
