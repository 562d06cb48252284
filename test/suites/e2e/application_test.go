//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"chaosctl/metrics"
)

func TestShopKeepsItsInvariantsButNotAGate(t *testing.T) {
	t.Parallel()
	needRoot(t)
	r := chaosctl(t, currentUser(), "run", "--system", absolute(t, "../../../examples/systems/shop/shop.yaml"),
		"--schedule", "after 3s kill(node=3)", "--cycles", "1", "--gate", "order.errors<1%")
	r.wantStatus(t, 1)
	record := r.records(t)[0]
	if record.Verdict != metrics.Pass || record.Operations["order"].Errors == 0 {
		t.Errorf("want a cycle that passes with errors during the fault: %+v", record)
	}
	if n := finding(t, record, "charged_once").Numbers["evaluations"]; n <= 4 {
		t.Errorf("%v evaluations, want more than the first and the last of each front end", n)
	}
	for _, name := range []string{"money_is_conserved", "charged_once", "all_orders_paid", "orders_are_kept"} {
		if f := finding(t, record, name); f.Verdict != metrics.Pass || !f.Gating {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

func TestApplicationBehindALogin(t *testing.T) {
	t.Parallel()
	args := []string{"run", "--system", absolute(t, "testdata/notes.yaml"), "--fault", "kill", "--cycles", "1", "--max-recovery", "10s"}
	chaosctl(t, currentUser(), append(args, "--seed-loss")...).wantStatus(t, 0)
	r := chaosctl(t, currentUser(), append(args, "--set", "bug=forgets")...)
	r.wantStatus(t, 1)
	if f := finding(t, r.records(t)[0], "kept"); len(f.Keys) == 0 || !strings.Contains(f.Reason, "status 404: hello sid=[redacted]") {
		t.Errorf("want the missing keys, and a response without its cookie: %+v", f)
	}
}

func TestDriversReplaceOperations(t *testing.T) {
	t.Parallel()
	args := []string{"run", "--system", absolute(t, "testdata/notes_driven.yaml"), "--fault", "kill", "--cycles", "1", "--max-recovery", "10s"}
	r := chaosctl(t, currentUser(), args...)
	r.wantStatus(t, 0)
	if tested := r.records(t)[0].Guarantees; tested["reader"] != metrics.Exercised || tested["durable"] != metrics.Untested {
		t.Errorf("want a claim about the driver, and none about data: %v", tested)
	}
	r = chaosctl(t, currentUser(), append(args, "--set", "bug=forgets")...)
	r.wantStatus(t, 1)
	if f := finding(t, r.records(t)[0], "reader"); !strings.Contains(f.Reason, "exit status 22: curl") {
		t.Errorf("want the output of the driver: %+v", f)
	}
}
