//go:build e2e

package e2e_test

import (
	"slices"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

const redisApp = "../../../examples/systems/redis-app/redis-app.yaml"

func redisAppCampaign(t *testing.T, flags ...string) result {
	t.Helper()
	return chaosctl(t, currentUser(), slices.Concat([]string{"run", "--system", absolute(t, redisApp), "--cycles", "1"}, flags)...)
}

func TestRecipeRedisApp(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	r := redisAppCampaign(t, "--fault", "kill(node=db)", "--fault", "kill(node=app)", "--fault", "partition(nodes=app,peers=db,for=2500ms)")
	r.wantStatus(t, 0)
	for _, h := range histories(t, r.workspace) {
		for _, op := range h.Operations {
			if op.Node == 2 {
				t.Fatalf("a client used the database: %+v", op)
			}
		}
	}
	r.run(t, currentUser(), "show", "--fault", "partition(nodes=app,peers=db,for=2500ms)", "--cycle", "1", r.campaign(t)).wantStatus(t, 0)
	r.run(t, currentUser(), "verify", r.campaign(t)).wantStatus(t, 0)
	chaosctl(t, currentUser(), "check-system", absolute(t, redisApp)).wantStatus(t, 0)
}

func TestApplicationThatIgnoresItsDatabaseFails(t *testing.T) {
	t.Parallel()
	r := redisAppCampaign(t, "--fault", "kill(node=db)", "--set", "on_error=ignore", "--max-recovery", "1s", "--settle-timeout", "2s")
	r.wantStatus(t, 1)
	for _, checker := range []string{"false_ack_degraded", "acked_lost"} {
		if f := finding(t, r.records(t)[0], checker); f.Verdict != metrics.Fail {
			t.Errorf("%s: %+v", checker, f)
		}
	}
}

func TestMistakesWithRoles(t *testing.T) {
	t.Parallel()
	for want, flags := range map[string][]string{
		"did you mean db?":       {"--fault", "kill(node=dbs)"},
		"have 3 nodes, not 5":    {"--fault", "kill", "--nodes", "5"},
		"nodes that hold data":   {"--fault", "kill", "--quorum", "2"},
		"still reach each other": {"--fault", "partition(nodes=app,peers=1)"},
	} {
		r := redisAppCampaign(t, flags...)
		r.wantStatus(t, 2)
		r.wantOneError(t, want)
	}
}
