package repeat

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
)

// shopCycle has passed after a power cut.
func shopCycle() metrics.Record {
	r := metrics.Record{
		Family: history.Applications, Liveness: &metrics.Liveness{Served: []string{"export", "order"}},
		Guarantees:   map[string]metrics.Exercise{durable: metrics.Exercised, synced: metrics.Exercised, "kept": metrics.Exercised, "bounded": metrics.Exercised},
		FaultWindows: []history.FaultWindow{{Effective: true, Killed: true, Nodes: []int{0}, Facts: map[string]int64{history.DisksCut: 1}}},
		Findings: []metrics.Finding{
			{Checker: "kept", Guarantee: "kept", Gating: true, Verdict: metrics.Pass},
			{Checker: metrics.RecoveryTimeCheck, Gating: true, Verdict: metrics.Pass},
		},
	}
	r.Verdict = metrics.Pass
	return r
}

func loss() metrics.Symptom {
	return metrics.Symptom{Checker: "kept", Scope: metrics.Scope{Disk: failure.PowerCutDisk}}
}

func outage(operation string) metrics.Symptom {
	return metrics.Symptom{Checker: metrics.RecoveryTimeCheck, Scope: metrics.Scope{Operation: operation}}
}

func TestClaimHasWhatAFailureBroke(t *testing.T) {
	for _, test := range []struct {
		symptom metrics.Symptom
		want    Claim
	}{
		{loss(), Claim{Guarantees: []string{durable, "kept", synced}, Operations: []string{"export", "order"}, Copies: 2}},
		{outage("export"), Claim{Guarantees: []string{durable, synced}, Operations: []string{"export"}, MaxRecovery: time.Second}},
	} {
		if got := ClaimOf(shopCycle(), test.symptom, 2, time.Second); !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: got %+v, want %+v", test.symptom.Checker, got, test.want)
		}
	}
}

func TestPassMustTestTheClaim(t *testing.T) {
	type change func(*metrics.Record)
	without := func(name string) change { return func(r *metrics.Record) { delete(r.Guarantees, name) } }
	untested := func(name string) change { return func(r *metrics.Record) { r.Guarantees[name] = metrics.Untested } }
	dropsExport := func(r *metrics.Record) { r.Liveness.Served = []string{"order"} }
	refuses := func(name string, isListed bool, cause history.RefusalCause) change {
		return func(r *metrics.Record) {
			r.Liveness.Declined = []history.Unserved{{Operation: name, Listed: isListed}}
			r.Liveness.Refusals = []history.Refusal{{Operation: name, Cause: cause}}
		}
	}
	for name, test := range map[string]struct {
		symptom metrics.Symptom
		isOld   bool // the reproducer has no claim
		change  change
		want    string
	}{
		"a fix":                     {loss(), false, func(*metrics.Record) {}, ""},
		"another guarantee is gone": {loss(), false, without("bounded"), ""},
		"synced is gone":            {loss(), false, without(synced), "no longer guarantees synced"},
		"the same for an old file":  {loss(), true, without(synced), "does not guarantee synced"},
		"durable is gone":           {loss(), false, without(durable), "no longer guarantees durable"},
		"the invariant saw nothing": {loss(), false, untested("kept"), "did not exercise kept"},
		"all losses are tolerated":  {loss(), false, untested(durable), "did not exercise durable"},
		"a possible cause is gone":  {loss(), false, dropsExport, `did not serve the operation "export"`},
		"the operation is gone":     {outage("export"), false, dropsExport, `did not serve the operation "export"`},
		"another operation is gone": {outage("order"), false, dropsExport, ""},
		"it has another status":     {outage("export"), false, refuses("export", true, ""), `only refused the operation "export"`},
		"another one is refused":    {outage("export"), false, refuses("order", true, ""), ""},
		"it has sold out":           {outage("order"), false, refuses("order", false, history.RefusedByLoad), "only refused"},
		"another one has sold out":  {outage(""), true, refuses("order", false, history.RefusedByLoad), ""},
		"an old file of an outage":  {outage(""), true, refuses("export", false, history.RefusedUnknown), "only refused"},
	} {
		task := Task{Checker: test.symptom.Checker, Scope: test.symptom.Scope}
		if !test.isOld {
			task.Claim = ClaimOf(shopCycle(), test.symptom, 1, time.Second)
		}
		r := shopCycle()
		test.change(&r)
		if got := task.objection(r); !strings.Contains(got, test.want) || test.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestWeakerSettingsAreNoFix(t *testing.T) {
	claim := Claim{Copies: 2, MaxRecovery: 2 * time.Second}
	for _, test := range []struct {
		copies   int
		limit    time.Duration
		isWeaker bool
	}{{2, 2 * time.Second, false}, {3, time.Second, false}, {1, time.Second, true}, {2, 3 * time.Second, true}, {2, 0, true}} {
		if got := claim.Weakening(test.copies, test.limit); (got != "") != test.isWeaker {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestAllowingRefusalsIsNoFix(t *testing.T) {
	excuse := metrics.Excuse{AwaitsRestart: true}
	r := shopCycle()
	r.Excuses = []metrics.Excuse{excuse}
	for _, wasAllowed := range []bool{false, true} {
		task := Task{Claim: Claim{MaxRecovery: time.Second, RestartAfterDiskError: wasAllowed}}
		if got := task.unmetPromise(r, r.Findings[1]); (got == "") != wasAllowed {
			t.Errorf("allowed at the failure: %v, but got %q", wasAllowed, got)
		}
	}
}
