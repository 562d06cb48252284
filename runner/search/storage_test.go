package search_test

import (
	"fmt"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/profile"
	"chaosctl/runner/search"
)

func engine(t *testing.T, seed uint64) (*campaign, search.Config) {
	service := store()
	service.usual.Links = nil
	c := thorough(t, seed, 1, nil)
	c.LargeWorkload = "large-values"
	c.CrashPoints = []string{"power_cut(torn=appends)", "disk_error"}
	return service, c
}

func TestSingleNodeGetsItsStorageTestedEarly(t *testing.T) {
	for seed := range uint64(4) {
		service, c := engine(t, seed)
		c.Guarantees.Unsynced = seed%2 == 0
		service.run(t, c, 12).want(t,
			`power_cut\S* with\(crash_points=`,
			`disk_error with\(crash_points=`,
			`workload=large-values,crash_points=`,
			`on idle power_cut\S* with\(\S*workload=large-values,burst=500`,
			`disk_error\(\S*call=write,count=1.*workload=large-values`)
	}
}

func TestEachWriteOfALargeCommitGetsASingleError(t *testing.T) {
	service, c := engine(t, 1)
	service.run(t, c, 100)
	for nth := 2; nth <= 16; nth++ {
		service.want(t, fmt.Sprintf(`disk_error\(\S*call=write,nth=%d,count=1.*workload=large-values`, nth))
	}
	service.want(t, `disk_error\(\S*call=read,count=1.*workload=large-values,burst=500`)
}

func TestNodeCrashesStopsOrGoesOnAfterAnError(t *testing.T) {
	service, c := engine(t, 1)
	const failed = `disk_error\(\S*call=write,file=wal\S+ then at once `
	service.run(t, c, 100).want(t, failed+`after \S+ power_cut`, failed+`after \S+ stop`, failed+`disk_`)
}

func TestKnownFailureGetsCalmCrashesUntilTheyPass(t *testing.T) {
	for failsAt, want := range map[string]int{"": 1, "kill": 5} {
		service, c := engine(t, 1)
		service.failsAt = failsAt
		c.Known = []metrics.KnownFailure{{Signature: "outage: stale lock"}}
		if got := strings.Count(service.run(t, c, 20).text(), "clients=1,"); got != want {
			t.Errorf("if %q fails, %d cycles have one client, want %d", failsAt, got, want)
		}
	}
}

func TestFailoverFollowsASilentFault(t *testing.T) {
	c := thorough(t, 1, 3, nil)
	c.Elastic = true
	store().run(t, c, 15).want(t, `reset_connections\(\S*silent=true\S* then at once after \S+ kill(\(node=primary\))? with\(\S*allowance=1m`)
}

func TestTuningMovesTimeBetweenActivities(t *testing.T) {
	shareOfFunctions := func(tuning string) float64 {
		service, c := engine(t, 1)
		for i := range 500 {
			service.functions = append(service.functions, profile.Function{Work: "load", Name: fmt.Sprint("main.f", i)})
		}
		c.Tuning = tuning
		return service.run(t, c, 40).share("function=")
	}
	usual := shareOfFunctions("")
	raised := shareOfFunctions(`{"single_node_shares": {"functions": 4}}`)
	if usual == 0 || raised < 3*usual {
		t.Errorf("functions have %.2f of the faults, and %.2f with a higher share", usual, raised)
	}
}

func TestInvalidTuningIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		`{"shars": {}}`:            "unknown field",
		`{"shares": {"typo": 1}}`:  "unknown activity",
		`{"shares": {"roles": 0}}`: "above 0",
		`{"heavy_burst": 1000000}`: "bursts",
		`{"chain_lengths": []}`:    "lengths",
	} {
		if _, err := search.ParseTuning(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
