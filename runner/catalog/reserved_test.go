package catalog_test

import (
	"slices"
	"testing"

	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/reserved"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
)

func TestNewBuiltinsGiveWay(t *testing.T) {
	t.Parallel()
	r := catalog.Builtin()
	got := [...]int{len(r.TakenFaultNames()), len(reserved.Workloads.Taken(r.WorkloadNames())), len(r.TakenCheckerNames())}
	if want := [...]int{37, 7, 41}; got != want {
		t.Errorf("%v names of faults, workloads and checkers are taken, want %v as in fcdceb1c: list new ones in the package reserved", got, want)
	}
}

func TestDescribedFaultReplacesNewBuiltin(t *testing.T) {
	t.Parallel()
	file := runner.FaultFile{Text: "faults: {crash_at: {summary: Mine., inject: 'true', evidence: 'true', heal: 'true'}}"}
	var c runner.Campaign
	c.FaultFiles = []runner.FaultFile{file}
	r, err := catalog.Extend(catalog.Builtin(), c)
	if err != nil || r.Validate() != nil {
		t.Fatal(err, r.Validate())
	}
	if f, err := fault.Parse(r.FaultsFor(system.Kind{}), "crash_at"); err != nil || f.Spec.Summary != "Mine." {
		t.Errorf("%+v, %v: want the described fault", f.Spec, err)
	}
	if _, err := catalog.Extend(r, c); err == nil {
		t.Error("two described faults have one name")
	}
}

func TestUsersCheckerRunsBesideNewBuiltin(t *testing.T) {
	t.Parallel()
	r := catalog.Builtin()
	r.Checkers = append(r.Checkers, check.Checker{
		Name: "earlier_keys", Definition: "Mine.", Check: func(*check.Cycle) metrics.Finding { return check.Fail(nil, "mine") },
	})
	if err := r.Validate(); err != nil {
		t.Fatal(err)
	}
	h := history.History{Checkers: check.Names(r.Checkers, "")}
	for want, checkers := range map[metrics.Verdict][]check.Checker{metrics.Fail: r.Checkers, metrics.Inconclusive: check.All()} {
		_, findings := check.EvaluateWith(checkers, &h)
		if last := findings[len(findings)-1]; last.Checker != "earlier_keys" || last.Verdict != want {
			t.Errorf("%+v, want %s", last, want)
		}
		if !slices.ContainsFunc(findings, func(f metrics.Finding) bool { return f.Checker == "builtin_earlier_keys" }) {
			t.Error("the built-in checker did not run")
		}
	}
}
