//go:build e2e

package e2e_test

import (
	"path/filepath"
	"regexp"
	"testing"

	"chaosctl/test/support/needs"
)

// TestInvariantsInSQL gives the shop the invariants of the guide.
func TestInvariantsInSQL(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	guide := string(fileContent(t, "../../../docs/guides/applications.md"))
	section := regexp.MustCompile(`(?m)^invariants:\n( .*\n)+`)
	invariants := section.FindString(block(t, guide, "## Invariants in SQL", "yaml"))
	const lostCommit = `drop_acks(request="COMMIT after INSERT INTO jobs",count=1,for=2s)`
	for _, test := range []struct {
		bug, schedule string
		status        int
		want          string
	}{
		{"none", lostCommit + " then kill(node=db)", 0, "PASS"},
		{"retry", lostCommit, 1, "order breaks charged_once if the response to web -> db: COMMIT after INSERT INTO jobs is lost"},
		{"split", `kill(node=worker,request="COMMIT after UPDATE accounts")`, 1, "money_is_conserved is broken"},
		{"early_ack", `kill(node=worker,request="COMMIT after DELETE FROM jobs")`, 1, "invariant: all_orders_paid"},
	} {
		t.Run(test.bug, func(t *testing.T) {
			t.Parallel()
			u := ordinaryUser()
			w := copyOfRecipe(t, u, "shop")
			shop := string(fileContent(t, filepath.Join(w.dir, "shop.yaml")))
			w.putFile(t, "shop.yaml", section.ReplaceAllLiteralString(shop, invariants))
			cycles := "1"
			if test.status == 1 {
				cycles = "10" // a fault may hit a harmless commit
			}
			r := w.run(t, u, "run", "--system", "shop.yaml", "--set", "bug="+test.bug, "--schedule", test.schedule,
				"--cycles", cycles, "--parallel", "1", "--fail-fast")
			r.wantStatus(t, test.status)
			wantPhrases(t, "the result", r.stdout, test.want)
		})
	}
}
