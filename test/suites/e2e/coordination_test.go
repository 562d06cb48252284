//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

const coordinatorRecipe = "../../../examples/systems/coordinator/"

// coordinator returns the description of the recipe for a service with a bug. The pairs replace further parts of it.
func coordinator(t *testing.T, bug string, pairs ...string) string {
	t.Helper()
	dir := t.TempDir()
	replacer := strings.NewReplacer(append(pairs, "service.py {{.Host}} {{.Port}}", "broken_coordinator.py {{.Host}} {{.Port}} "+bug)...)
	for _, path := range []string{
		coordinatorRecipe + "coordinator.yaml", coordinatorRecipe + "service.py", "testdata/broken_coordinator.py", "testdata/coordinator_proxy.py",
	} {
		text, err := os.ReadFile(path)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, filepath.Base(path)), []byte(replacer.Replace(string(text))), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, "coordinator.yaml")
}

func runOnce(t *testing.T, system, workload, schedule string, flags ...string) result {
	t.Helper()
	args := []string{"run", "--system", system, "--workload", workload, "--schedule", schedule, "--cycles", "1", "--seed", "1"}
	return chaosctl(t, currentUser(), slices.Concat(args, flags)...)
}

const briefCrash = "after 500ms kill(node=0,down=100ms) with(load=1500ms)"

func TestCorrectWatchesAndLocksPass(t *testing.T) {
	t.Parallel()
	withClient := absolute(t, coordinatorRecipe+"with_client.yaml")
	for name, test := range map[string]struct{ system, workload, schedule string }{
		"poll":          {coordinator(t, "short_retention", "default: sse", "default: poll"), "watch", briefCrash},
		"lines":         {coordinator(t, "none", "default: sse", "default: lines"), "watch", "pause(node=0,for=1s)"},
		"sse":           {coordinator(t, "short_retention"), "watch", briefCrash},
		"at least once": {coordinator(t, "repeats", "watch:", "watch:\n  delivery: at-least-once"), "watch", briefCrash},
		"not durable":   {coordinator(t, "forgets_all", "watch:", "guarantees: {durable: false}\nwatch:"), "watch", "after 2s kill(node=0)"},
		"lock":          {coordinator(t, "none"), "lock", briefCrash},
		"client watch":  {withClient, "watch", briefCrash},
		"client lock":   {withClient, "lock", briefCrash},
		"etcd lock":     {"etcd", "lock", "kill(node=peer)"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := runOnce(t, test.system, test.workload, test.schedule)
			r.wantStatus(t, 0)
			if got := r.records(t)[0].Guarantees[test.workload]; got != metrics.Exercised {
				t.Errorf("the guarantee is %q", got)
			}
		})
	}
}

func TestEachRuleOfWatchesAndLocksHasABrokenService(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, test := range []struct{ bug, workload, checker string }{
		{"invents", "watch", "watch_phantoms"},
		{"repeats", "watch", "watch_repeats"},
		{"disagrees", "watch", "watch_agreement"},
		{"reorders", "watch", "watch_order"},
		{"early_mark", "watch", "watch_progress"},
		{"drops_deletes", "watch", "watch_gaps"},
		{"silent_retention", "watch", "watch_gaps"},
		{"one_behind", "watch", "watch_gaps"},
		{"silent", "watch", "recovery_time"},
		{"ignores_owner", "lock", "lock_exclusion"},
		{"denies_renewal", "lock", "lock_renewal"},
		{"forgets_tokens", "lock", "lock_tokens"},
		{"never_expires", "lock", "lock_expiry"},
	} {
		t.Run(test.bug, func(t *testing.T) {
			t.Parallel()
			schedule := briefCrash
			if test.bug == "ignores_owner" { // the late request must meet the next holder
				schedule = "none with(load=4s)"
			}
			r := runOnce(t, coordinator(t, test.bug), test.workload, schedule, "--max-recovery", "4s")
			r.wantStatus(t, 1)
			failures := r.records(t)[0].Failures()
			if len(failures) != 1 || failures[0].Checker != test.checker {
				t.Fatalf("want one failure of %s, got %+v", test.checker, failures)
			}
			r.wantOutput(t, "chaosctl replay")
			r.run(t, currentUser(), "show", r.campaign(t)).wantOutput(t, failures[0].Title, "<==")
		})
	}
}

// One of three nodes differs from its first start on.
func TestWritersOweWatchesAndLocks(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, test := range []struct {
		bug, workload string
		status        int
		says          string
	}{
		{"/poll=500", "watch", 1, "node2 did not serve watch"},
		{"/poll=404", "watch", 1, "node2 did not serve watch"},
		{"/renew=500", "lock", 1, "node2 did not serve renew"},
		{"/release=200", "lock", 1, "node2 did not serve release"},
		{"/poll=421", "watch", 0, "PASS"},
		{"/poll=503+/put=503+/delete=503", "watch", 0, "PASS"},
		{"gzip", "watch", 0, "PASS"},
	} {
		t.Run(strings.ReplaceAll(test.bug, "/", ""), func(t *testing.T) {
			t.Parallel()
			system := coordinator(t, "",
				"service.py {{.Host}} {{.Port}}", "coordinator_proxy.py {{.Host}} {{.Port}} {{.Node}} {{index .Nodes 0}} "+test.bug,
				"default: sse", "default: poll", "  events:", "  events:\n    not_leader: [421]", "ttl: 1s", "ttl: 2s",
				"defaults: {nodes: 1}", "defaults: {nodes: 3}\nguarantees: {copies: 1}")
			r := runOnce(t, system, test.workload, "none", "--max-recovery", "4s")
			r.wantStatus(t, test.status)
			r.wantOutput(t, test.says)
		})
	}
}

// The watcher that stays connected gets every event.
func TestFeedMustServeWatchersThatFellBehind(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, bug := range []string{"backlog_hangs", "backlog_ends"} {
		r := runOnce(t, coordinator(t, bug), "watch", "none", "--max-recovery", "4s")
		r.wantStatus(t, 1)
		if f := finding(t, r.records(t)[0], "recovery_time"); !strings.Contains(f.Reason, "earlier changes") {
			t.Errorf("%s: %+v", bug, f)
		}
	}
}

func TestFeedThatNeverWorksNamesItsError(t *testing.T) {
	t.Parallel()
	r := runOnce(t, coordinator(t, "none", "GET /{{.Vars.feed}}", "GET /typo"), "watch", "none")
	r.wantStatus(t, 3)
	r.wantOutput(t, "no such path")
}

func TestUnreadableStreamIsAnError(t *testing.T) {
	t.Parallel()
	for bug, want := range map[string]string{"malformed": "<html>oops", "endless_message": "limit of 16 MiB"} {
		r := runOnce(t, coordinator(t, bug), "watch", "kill", "--set", "feed=lines")
		r.wantStatus(t, 3)
		if got := r.records(t)[0].Verdict; got != metrics.Error {
			t.Errorf("%s: the verdict of the cycle is %v", bug, got)
		}
		if !strings.Contains(r.stderr, want) {
			t.Errorf("%s: the error lacks %q:\n%s", bug, want, r.stderr)
		}
	}
}

func TestReleaseWithoutEffectIsNoPass(t *testing.T) {
	t.Parallel()
	r := runOnce(t, coordinator(t, "ignores_release", "ttl: 1s", "ttl: 2s"), "lock", "none")
	r.wantStatus(t, 3)
	r.wantOutput(t, `the operation "release" never succeeded`)
}

func TestCheckSystemTriesWatchesAndLocks(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "check-system", coordinator(t, "none"))
	r.wantStatus(t, 0)
	r.wantOutput(t, "3 changes arrived in order", "fencing token 1")

	r = chaosctl(t, currentUser(), "check-system", coordinator(t, "repeats", "result: .token", "ok: [200, 409]"))
	r.wantStatus(t, 1)
	r.wantOutput(t, "the first event after position", "it must be denied")
}

func TestRedisLockHasTwoHoldersAfterAFailover(t *testing.T) {
	t.Parallel()
	r := runOnce(t, "redis", "lock", "partition(nodes=primary,for=8s)")
	r.wantStatus(t, 1)
	r.wantOutput(t, "A lock has two holders")
}

// Debian's etcd has the bug of early progress marks, so the test leaves out that rule and the gaps that follow from it.
func TestWatchOfEtcd(t *testing.T) {
	t.Parallel()
	record := runOnce(t, "etcd", "watch", "kill(node=primary)").records(t)[0]
	for _, checker := range []string{"watch_phantoms", "watch_repeats", "watch_agreement", "watch_order"} {
		if f := finding(t, record, checker); f.Verdict != metrics.Pass || f.Numbers["events"] < 100 {
			t.Errorf("%+v", f)
		}
	}
}
