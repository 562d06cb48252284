package main

import (
	"os"
	"slices"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

func TestSymptomsOfApplicationsExcludeOtherFailures(t *testing.T) {
	for _, c := range []struct{ checker, reason, want string }{
		{"published_once", ". == 0 is false on db/node1 20s after the load (--max-recovery); the response was 1", "wordpress-double-post"},
		{"published_once", "the response was exit status 1: Can't connect to server", ""},
		{"posts_are_kept", "1 of 24 acknowledged operations publish are missing or wrong on web/node0", "wordpress-lost-tag"},
		{"posts_are_kept", "9 of 24 acknowledged operations publish could not be read back on web/node0", ""},
		{"unexpected_exit", "the process of web/node0 ended by itself after 26.639s: exit status 1", "unleash-exit"},
		{"unexpected_exit", "the process of db/node1 ended by itself after 3s: exit status 1", ""},
		{"recovery_time", "web/node0 did not serve order within 5s (--max-recovery): status 200: <!DOCTYPE html>", "oscar-blocked-customer"},
		{"recovery_time", "web/node0 did not serve order within 5s (--max-recovery): no response within 6s", ""},
	} {
		failed := cycle{Findings: []metrics.Finding{{Checker: c.checker, Reason: c.reason, Verdict: metrics.Fail, Gating: true}}}
		got := ""
		for _, b := range applicationBugs() {
			if b.set == applicationsSet && b.shows(failed) {
				got += b.name
			}
		}
		if got != c.want {
			t.Errorf("%s: %s: got %q, want %q", c.checker, c.reason, got, c.want)
		}
	}
}

func TestEachApplicationAndClientHasOneSearch(t *testing.T) {
	t.Chdir("../../..")
	libraries, _, err := libraryBugs()
	if err != nil {
		t.Fatal(err)
	}
	clients := slices.DeleteFunc(libraries, func(b bug) bool { return b.set != clientsSet })
	limits := map[time.Duration]int{}
	for _, s := range planSearches(options{}, append(applicationBugs(), clients...)) {
		limits[s.defaultLimit()]++
		if _, err := os.Stat(s.description()); err != nil {
			t.Error(err)
		}
	}
	if limits[shortLimit] != 3+4 || limits[plantedLimit] != 2 {
		t.Errorf("got these searches by limit: %v", limits)
	}
}

func TestTimesCountFromTheFirstReadyCluster(t *testing.T) {
	start := time.Now()
	record := func(after time.Duration, stages map[string]float64, windows ...history.FaultWindow) metrics.Record {
		return metrics.Record{StartedAt: start.Add(after), StagesMS: stages, FaultWindows: windows}
	}
	hitAt := func(at time.Duration, isEffective bool) history.FaultWindow {
		return history.FaultWindow{Effective: isEffective, Requests: []history.RequestHit{{AtUS: at.Microseconds()}}}
	}
	var r result
	r.add(record(0, map[string]float64{"start": 500}), start) // its cluster never became ready
	r.add(record(time.Second, map[string]float64{"start": 7000, "warmup": 1}, history.FaultWindow{Effective: true}), start)
	if got, want := r.timesCells(), "8.0 | - | -"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	r.add(record(20*time.Second, map[string]float64{"warmup": 1}, hitAt(time.Second, true)), start)
	r.add(record(time.Second, map[string]float64{"start": 4000, "warmup": 1}, hitAt(5*time.Second, false), hitAt(6*time.Second, true)), start)
	r.Cycle = 3
	r.Seconds = 30
	if got, want := r.timesCells(), "5.0 | 2.0 | 25.0"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestStarvedFirstCycleDoesNotShortenTheTimes(t *testing.T) {
	start := time.Now()
	stages := map[string]float64{"start": 4000, "warmup": 1}
	var m milestones
	m.add(metrics.Record{Cycle: 1, StarvedRepeats: 1, StartedAt: start.Add(time.Minute), StagesMS: stages}, start)
	if m.Ready != 4 {
		t.Errorf("got %v s, want 4 s", m.Ready)
	}
}

func TestCorrectApplicationMustPass(t *testing.T) {
	for verdict, isAccepted := range map[string]bool{"": true, "pass": true, "fail": false, "inconclusive": false} {
		if err := checkVerdicts([]result{{Verdict: verdict}}); (err == nil) != isAccepted {
			t.Errorf("%q: got %v", verdict, err)
		}
	}
}
