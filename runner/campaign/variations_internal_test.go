package campaign

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/schedule"
)

func TestReleasedReproducerGetsTheRolesOfItsCampaign(t *testing.T) {
	t.Parallel()
	campaign := t.TempDir()
	stored := history.Roles{{Name: "api", Count: 1, Serves: true}, {Name: "ledger", Count: 1}}
	line, err := json.Marshal(metrics.Record{Cycle: 1, Verdict: metrics.Fail, Roles: stored})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(campaign, reports.RecordsFile), append(line, '\n'), 0o600); err != nil {
		t.Fatal(err)
	}
	current := history.Roles{{Name: "api", Count: 2, Serves: true}, {Name: "ledger", Count: 1}}
	numbered, err := schedule.Parse(fault.WithRoles(faults.Builtin(), current), "kill(node=1)")
	if err != nil {
		t.Fatal(err)
	}
	for folder, want := range map[string]string{reports.ReproducersFolder: "kill(node=ledger)", "elsewhere": "kill(node=1)"} {
		file := reproducer.File{Path: filepath.Join(campaign, folder, "loss.yaml")}
		named := withStoredRoles(file, reproducer.Case{Nodes: 3, Rounds: numbered.Rounds})
		if got := named.Schedule().Brief(); got != want {
			t.Errorf("in the folder %s, the schedule is %s, want %s", folder, got, want)
		}
	}
}
