package history_test

import (
	"testing"

	"chaosctl/metrics/history"
)

func TestRestartPolicyAllowsOnlySomeExits(t *testing.T) {
	t.Parallel()
	h := history.History{
		Roles: history.Roles{{Name: "app", Count: 2, Restarts: true}, {Name: "db", Count: 2}},
		FaultWindows: []history.FaultWindow{
			{Nodes: []int{1}, Killed: true, InjectStarted: 10, Healed: 11}, {Nodes: []int{2}, Killed: true, InjectStarted: 20, Healed: 21},
		},
		Restarts: []history.Restart{{Started: 30}, {Started: 40}, {Started: 50}},
	}
	for name, isRight := range map[string]bool{
		"before the faults": !h.MayExit(0, 5), "after the kill of a replica": !h.MayExit(0, 15), "after the kill of the database": h.MayExit(0, 25),
		"without a policy": !h.MayExit(3, 25), "after a restart": h.MayExit(0, 35), "in a crash loop": !h.MayExit(0, 55),
	} {
		if !isRight {
			t.Errorf("wrong %s", name)
		}
	}
}
