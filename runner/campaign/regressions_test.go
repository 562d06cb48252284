package campaign_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/cluster/lab"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
)

// oldKernel is a host that cannot cut the power of nodes.
type oldKernel struct{ lab.Host }

func (oldKernel) KernelRelease() string { return "5.4.0" }

// withRegression returns a registry whose system has default faults and one regression test.
func withRegression(t *testing.T, schedule string, defaults ...string) runner.Registry {
	t.Helper()
	r := registry()
	r.Labs[0].Host = oldKernel{r.Labs[0].Host}
	service := &r.Systems[0]
	service.Regressions = t.TempDir()
	service.Campaign.Faults = defaults
	text := fmt.Sprintf("reproducer: 1\nsignature: data loss\nsystem: {name: %s}\nschedule: %q\ncycles: 1\nfailed: 1\n", service.Name, schedule)
	if err := os.WriteFile(filepath.Join(service.Regressions, "bug.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestWhichRegressionsRun(t *testing.T) {
	t.Parallel()
	withoutCuts := request{Without: []string{"power_cut"}}
	for name, test := range map[string]struct {
		schedule       string
		defaults       []string
		request        request
		reason         string // empty if it runs
		isInconclusive bool
	}{
		"in a search":                {schedule: "kill"},
		"with default faults":        {schedule: "kill", defaults: []string{"pause"}},
		"with named faults":          {schedule: "kill", request: request{Faults: kill()}, reason: "--fault"},
		"damaged, with named faults": {schedule: "kill(", request: request{Faults: kill()}, reason: "--fault"},
		"the host lacks a feature":   {schedule: "power_cut", reason: "5.8", isInconclusive: true},
		"the plug-in is missing":     {schedule: "my_fault", defaults: kill(), reason: "my_fault", isInconclusive: true},
		"the workload is unknown":    {schedule: "kill with(workload=gone)", reason: "gone", isInconclusive: true},
		"left out of a search":       {schedule: "power_cut", request: withoutCuts, reason: "--without"},
		"left out of default faults": {schedule: "kill then power_cut", defaults: kill(), request: withoutCuts, reason: "--without"},
	} {
		skipped := plan(t, withRegression(t, test.schedule, test.defaults...), test.request).Regressions[0].Skipped
		if (skipped == nil) != (test.reason == "") {
			t.Errorf("%s: it is skipped with %+v, want the reason %q", name, skipped, test.reason)
		} else if skipped != nil && (!strings.Contains(skipped.Reason, test.reason) || skipped.Inconclusive != test.isInconclusive) {
			t.Errorf("%s: got %+v, want %q and inconclusive=%v", name, skipped, test.reason, test.isInconclusive)
		}
	}
	_, err := campaign.New(t.Context(), withRegression(t, "kill", "kill"), request{Without: kill()})
	wantError(t, err, "leaves none of defaults.faults")
}
