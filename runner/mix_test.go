package runner

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
)

type diskLoser struct {
	fault.Injector
	disks int
}

func (l diskLoser) DisksLost(int) int { return l.disks }

func TestMixLeavesOutWhatRolesCannotTake(t *testing.T) {
	t.Parallel()
	var r Registry
	for disks, name := range []string{"kill", "lose_disk"} {
		r.Faults = append(r.Faults, fault.Kind{Spec: fault.Spec{Name: name}, New: func(*fault.Params) fault.Injector { return diskLoser{disks: disks} }})
	}
	service := system.Kind{Name: "shop", Roles: history.Roles{{Name: "app", Count: 2, Serves: true}, {Name: "db", Count: 1, HoldsData: true}}}
	mix := []string{"kill", "lose_disk", "kill with(nodes=5)", "kill with(quorum=2)"}
	supported, leftOut := r.Supported(t.Context(), mix, cycle.Settings{Nodes: 3, Quorum: 1}, service, lab.Kind{})
	if !slices.Equal(supported, mix[:1]) || leftOut == nil || strings.Count(leftOut.Error(), "\n") != 2 {
		t.Errorf("supported: %q; left out: %v", supported, leftOut)
	}
}
