//go:build e2e

package e2e_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

func runReadOnly(t *testing.T, habit string, status int, flags ...string) metrics.Record {
	t.Helper()
	r := chaosctl(t, currentUser(), slices.Concat([]string{
		"run", "--system", absolute(t, "testdata/read_only.yaml"), "--set", "habit=" + habit, "--cycles", "1", "--max-recovery", "2s",
		"--schedule", "after 100ms disk_error(call=write,file=journal,count=1,for=500ms) with(writes=30)",
	}, flags)...)
	r.wantStatus(t, status)
	return r.records(t)[0]
}

const allowsRefusals = "--guarantees=durable,manual-failover,restart-after-disk-error"

func TestNodeIsRestartedAfterADiskError(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	if hint := finding(t, runReadOnly(t, "correct", 1), "recovery_time").Hint; !strings.Contains(hint, "restart_after_disk_error: true") {
		t.Errorf("the hint is %q", hint)
	}
	excuses := runReadOnly(t, "correct", 0, allowsRefusals).Excuses
	if !slices.ContainsFunc(excuses, func(e metrics.Excuse) bool {
		return strings.Contains(e.Reason, "until its restart") && slices.Equal(e.Nodes, []string{"node0"})
	}) {
		t.Errorf("the excuses are %+v", excuses)
	}
}

func TestRestartAfterADiskErrorHidesNoDefect(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for habit, checker := range map[string]string{"stays": "recovery_time", "forgets": "acked_lost", "lies": "acked_lost"} {
		if f := finding(t, runReadOnly(t, habit, 1, allowsRefusals), checker); f.Verdict != metrics.Fail || f.Hint != "" {
			t.Errorf("%s: %+v", habit, f)
		}
	}
	if hint := finding(t, runReadOnly(t, "hangs", 1), "recovery_time").Hint; hint != "" {
		t.Errorf("a deadlock gets the hint %q", hint)
	}
}

func TestTrustedRoleIsRestartedAfterADiskError(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	run := func(habit string, status int) metrics.Record {
		r := chaosctl(t, currentUser(),
			"run", "--system", absolute(t, "testdata/trusted_store.yaml"), "--set", "habit="+habit, "--cycles", "1", "--max-recovery", "4s",
			"--schedule", "after 100ms disk_error(node=db,call=write,file=journal,count=1,for=500ms) with(writes=30)")
		r.wantStatus(t, status)
		return r.records(t)[0]
	}
	excuses := run("correct", 0).Excuses
	if !slices.ContainsFunc(excuses, func(e metrics.Excuse) bool { return strings.Contains(e.Reason, "is trusted") && e.UntilMS != nil }) {
		t.Errorf("the excuses are %+v", excuses)
	}
	if f := finding(t, run("stays", 1), "recovery_time"); f.Verdict != metrics.Fail {
		t.Errorf("an application that stays broken gets %+v", f)
	}
}
