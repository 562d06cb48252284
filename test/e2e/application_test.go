package e2e_test

import (
	"testing"

	"chaosctl/metrics"
)

func TestShopKeepsItsInvariantsButNotAGate(t *testing.T) {
	t.Parallel()
	needRoot(t)
	r := chaosctl(t, currentUser(), "run", "--system", absolute(t, "../../examples/systems/shop/shop.yaml"),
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
