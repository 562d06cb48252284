package metrics_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
)

func TestSearchThatHitNoRequestIsInconclusive(t *testing.T) {
	const outcome = profile.RequestPrefix + "web → db: COMMIT: drop_acks"
	for name, test := range map[string]struct {
		survey *profile.Survey
		tried  []string
		want   metrics.Verdict
	}{
		"no request was hit":       {&profile.Survey{SweepMS: 6200}, nil, metrics.Inconclusive},
		"one was hit":              {&profile.Survey{SweepMS: 6200}, []string{outcome}, metrics.Pass},
		"none could be hit":        {&profile.Survey{}, nil, metrics.Pass},
		"a search of some release": {nil, nil, metrics.Pass},
	} {
		var b metrics.SummaryBuilder
		b.Add(metrics.Record{
			Cycle: 1, Fault: "kill", Generated: true, Verdict: metrics.Pass, Profile: &profile.Profile{Survey: test.survey},
			Targets: profile.Targets{Seen: []string{outcome}, Tried: test.tried}, FaultWindows: []history.FaultWindow{{Fault: "kill", Effective: true}},
		})
		s := b.Summary(metrics.CampaignInfo{Planned: 1})
		saysHowLong := slices.ContainsFunc(s.Reasons, func(reason string) bool { return strings.Contains(reason, "--for 15s") })
		if s.Verdict != test.want || saysHowLong != (test.want == metrics.Inconclusive) {
			t.Errorf("%s: %v, because %q", name, s.Verdict, s.Reasons)
		}
	}
}

func TestSweepWithoutASurveySaysHowLongItNeeds(t *testing.T) {
	var b metrics.SummaryBuilder
	b.Add(metrics.Record{
		Cycle: 1, Fault: "none", Generated: true, Verdict: metrics.Inconclusive, Sweep: &history.Sweep{Left: 1},
		Targets: profile.Targets{Seen: []string{profile.RequestPrefix + "web → db: COMMIT: drop_acks"}},
	})
	if s := b.Summary(metrics.CampaignInfo{Planned: 1}); !strings.Contains(strings.Join(s.Reasons, "\n"), "the search needs --for") {
		t.Errorf("the reasons are %q", s.Reasons)
	}
}

func TestUntriedLongFaultsAreNamed(t *testing.T) {
	targets := &metrics.TargetSummary{Untried: []string{profile.Silence, profile.HangPrefix + "db: pause", "db: kill", profile.RacePrefix + "a", profile.RacePrefix + "b"}}
	if got := targets.DescribeUntried(); got != "a longer search tries a silent connection, a hang of db, more races" {
		t.Errorf("got %q", got)
	}
}

func TestPassNeedsTheEvidenceOfTheSweep(t *testing.T) {
	const commit, race = "a fault at web → db: COMMIT in order", "a race of step 1 of order"
	for name, test := range map[string]struct {
		sweeps []history.Sweep
		want   string
	}{
		"all was tested":         {[]history.Sweep{{Left: 40}}, ""},
		"a later cycle was done": {[]history.Sweep{{Untested: []string{commit, race}, RestMS: 9000}, {}}, ""},
		"a race is left": {
			[]history.Sweep{{Untested: []string{commit, race}, RestMS: 9000}, {Untested: []string{race}, RestMS: 4000}, {IsExtra: true}, {TryOf: 1}},
			"not tested: " + race + ": the search needs --for 10s or more",
		},
		"an idle worker":  {[]history.Sweep{{IdleWorkers: []string{"mailer"}}}, "the worker mailer was never seen to work"},
		"an unread store": {[]history.Sweep{{Unread: []string{"search"}}}, "the data of search was not read"},
	} {
		var b metrics.SummaryBuilder
		for i, sweep := range test.sweeps {
			targets := []string{profile.RequestPrefix + "web → db: COMMIT: drop_acks"}
			b.Add(metrics.Record{
				Cycle: i + 1, Fault: "kill", Generated: true, Verdict: metrics.Pass, Sweep: &sweep,
				Targets: profile.Targets{Seen: targets, Tried: targets}, FaultWindows: []history.FaultWindow{{Fault: "kill", Effective: true}},
			})
		}
		s := b.Summary(metrics.CampaignInfo{Planned: len(test.sweeps)})
		if (s.Verdict == metrics.Pass) != (test.want == "") || !strings.Contains(strings.Join(s.Reasons, "\n"), test.want) {
			t.Errorf("%s: %v, because %q", name, s.Verdict, s.Reasons)
		}
	}
}
