package chaos_test

import (
	"fmt"
	"strings"
	"testing"

	chaos "chaosctl"
	"chaosctl/runner/load"
)

func TestPlanChecksWorkloadWithItsSettings(t *testing.T) {
	t.Parallel()
	r := chaos.Builtin()
	inserts := r.Workloads[0].New
	r.Workloads[0].New = func(env load.Env) (load.Workload, error) {
		if len(env.Nodes) < 2 || len(env.Serving) < 2 || env.Clients < 2 || env.Operations < 50 {
			return load.Workload{}, fmt.Errorf("%d nodes, %d clients, %d writes", len(env.Nodes), env.Clients, env.Operations)
		}
		return inserts(env)
	}
	for schedule, want := range map[string]string{
		"pause":                          "<nil>",
		"kill with(nodes=1,quorum=1)":    "1 nodes, 8 clients, 100 writes",
		"kill with(clients=1,writes=20)": "3 nodes, 1 clients, 20 writes",
	} {
		if _, err := r.Plan(t.Context(), chaos.Campaign{Faults: []string{"kill", schedule}}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: error %v, want %s", schedule, err, want)
		}
	}
}

func TestMixNamesPorts(t *testing.T) {
	t.Parallel()
	r := chaos.Builtin()
	r.Mix = []string{"partition(port=peer)"}
	if _, err := r.Plan(t.Context(), chaos.Campaign{System: "etcd", Lab: "sandbox"}); err != nil {
		t.Error(err)
	}
}
