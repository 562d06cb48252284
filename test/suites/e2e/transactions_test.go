//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

func appendCampaign(system, fault string, flags ...string) []string {
	return slices.Concat([]string{"run", "--system", system, "--workload", "append", "--fault", fault, "--cycles", "1"}, flags)
}

// TestIsolationLevelsOfPostgres checks each level that clients can request against what it promises, and against the next promise.
func TestIsolationLevelsOfPostgres(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ requested, promised, anomaly string }{
		{"read-committed", "read-committed", "G-single"},
		{"repeatable-read", "snapshot-isolation", "G2-item"},
		{"serializable", "serializable", ""},
	} {
		t.Run(test.requested, func(t *testing.T) {
			if test.requested != "repeatable-read" {
				needs.Long(t)
			}
			r := chaosctl(t, currentUser(), appendCampaign("postgres", "none", "--writes", "2000", "--set", "isolation="+test.requested, "--isolation", test.promised)...)
			r.wantStatus(t, 0)
			record := r.records(t)[0]
			if record.ConvergenceBound != nil || test.anomaly != "" && finding(t, record, "allowed_anomalies").Numbers[test.anomaly] == 0 {
				t.Errorf("want no bound, and the anomaly %q: %+v", test.anomaly, record)
			}
			exported := r.run(t, currentUser(), "export", "--format", "jepsen", r.campaign(t))
			exported.wantStatus(t, 0)
			file := filepath.Join(t.TempDir(), "history.edn")
			if err := os.WriteFile(file, []byte(exported.stdout), 0o600); err != nil {
				t.Fatal(err)
			}
			check := []string{"check", "--jepsen", file, "--model", "list-append"}
			r.run(t, currentUser(), append(check, "--isolation", test.promised)...).wantStatus(t, 0)
			if test.anomaly != "" {
				r.run(t, currentUser(), check...).wantStatus(t, 1)
			}
		})
	}
}

func TestFailoverLosesTransactionsUnlessItIsSynchronous(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	chaosctl(t, currentUser(), appendCampaign("postgres-sync", "kill")...).wantStatus(t, 0)

	r := chaosctl(t, currentUser(), appendCampaign("postgres", "partition(for=3s)")...)
	r.wantStatus(t, 1)
	if shown := r.run(t, currentUser(), "show", r.campaign(t)); !strings.Contains(shown.stdout, "ANOMALY lost-append") {
		t.Errorf("show names no lost append:\n%s", shown.stdout)
	}
}
