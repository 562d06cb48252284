//go:build e2e

package e2e_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
)

// TestBrokenServersDoNotPass runs servers with deliberate defects. The tests of runner/cycle combine them with more faults.
func TestBrokenServersDoNotPass(t *testing.T) {
	t.Parallel()
	const (
		fails        = 1
		inconclusive = 3
	)
	for _, test := range []struct {
		defect, fault string
		statuses      []int
	}{
		{"ack-before-peers", "kill_primary_mid_write", []int{fails}},
		{"empty-after-kill", "kill_primary_mid_write", []int{fails}},
		{"ack-in-partition", "partition(for=2s)", []int{fails}},
		{"truncate", "partition", []int{fails}},
		{"list-20", "pause", []int{fails, inconclusive}},
		{"never-ack", "pause", []int{inconclusive}},
	} {
		t.Run(test.defect+"/"+test.fault, func(t *testing.T) {
			t.Parallel()
			r := chaosctl(t, currentUser(), "run", "--bin", program("tinyserver-"+test.defect), "--fault", test.fault,
				"--cycles", "1", "--settle-timeout", "2s")
			if !slices.Contains(test.statuses, r.status) {
				t.Fatalf("exit status %d, want one of %v\n%s\n%s", r.status, test.statuses, r.stdout, r.stderr)
			}
			if r.status == fails {
				wantLostKey(t, r)
			} else if got := r.summary(t).Verdict; got != metrics.Inconclusive {
				t.Errorf("verdict %v, want inconclusive", got)
			}
		})
	}
}

// wantLostKey checks that the output names a write that proves the failure.
func wantLostKey(t *testing.T, r result) {
	t.Helper()
	for _, record := range r.records(t) {
		for _, f := range record.Findings {
			if !f.Gating || f.Verdict != metrics.Fail {
				continue
			}
			for _, key := range f.Keys {
				if strings.Contains(r.stdout, key) {
					return
				}
			}
		}
	}
	t.Errorf("no write that proves the failure is in\n%s", r.stdout)
}

// TestRefusedSource runs a server that refuses the source "chaos". The warm-up write finds this out, before
// thousands of writes are refused.
func TestRefusedSource(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--bin", program("tinyserver-refuse-chaos"), "--fault", "all", "--cycles", "50")
	r.wantStatus(t, 3)
	r.wantOneError(t, "invalid source 'chaos' — must be one of", "(E_WRITE_REFUSED)")
	if records := r.records(t); len(records) != 1 || records[0].OK+records[0].Fail > 0 {
		t.Errorf("got %+v, want one cycle without writes", records)
	}
	if got := r.summary(t).Verdict; got != metrics.Inconclusive {
		t.Errorf("verdict %v, want inconclusive", got)
	}
}

// TestServerDiesAtStart checks that the error quotes the log of the server.
func TestServerDiesAtStart(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--bin", program("tinyserver-die-at-start"), "--fault", "pause", "--cycles", "5")
	r.wantStatus(t, 3)
	r.wantOneError(t, "simulated disk failure", "(E_NOT_READY)")
}
