//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"chaosctl/runner/reproducer"
	"chaosctl/test/support/needs"
)

func TestServerErrorFailsOnlyAnApplicationThatSwallowsIt(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const fault = `server_error(request="HSET keys",error=oom,count=1,for=10s)`
	u := currentUser()
	args := []string{"run", "--system", "redis-app.yaml", "--cycles", "1", "--fault", fault}

	r := copyOfRecipe(t, u, "redis-app").run(t, u, args...)
	r.wantStatus(t, 0)
	if hits := r.records(t)[0].FaultWindows[0].Requests; len(hits) != 1 || hits[0].Outcome != "server error oom" {
		t.Errorf("the hits are %+v", hits)
	}

	r = copyOfRecipe(t, u, "redis-app").run(t, u, append(args, "--set", "on_error=ignore", "--workload", "inserts", "--writes", "50", "--settle-timeout", "1s")...)
	r.wantStatus(t, 1)
	file, err := reproducer.Read(r.summary(t).Failures[0].Reproducer)
	if err != nil || !strings.Contains(file.Schedule, "error=oom") {
		t.Errorf("got the reproducer %+v, %v", file, err)
	}
}
