package faults_test

import (
	"context"
	"os/exec"
	"testing"

	"chaosctl/cluster/lab"
	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/test/support/needs"
)

type countingNetwork struct {
	lab.Network
	changes *int
}

func (n countingNetwork) Intercept(context.Context, int, interceptFunc) (func(context.Context) error, error) {
	*n.changes++
	return func(context.Context) error { return nil }, nil
}

func TestLaterFaultsOfAFamilyInstallNothing(t *testing.T) {
	families := [][]string{{"drop_acks", "reorder", "http_error"}, {"slow_disk", "disk_error", "disk_full"}}
	if needs.IsRoot() {
		families = append(families, []string{"cpu_pressure", "cpu_pressure(node=0)"})
	}
	for _, family := range families {
		changes := 0
		setup := fault.Setup{Network: countingNetwork{changes: &changes}, Shared: &fault.Shared{}}
		setup.Cleanup = func(step func(context.Context) error) {
			changes++
			t.Cleanup(func() { step(context.WithoutCancel(t.Context())) })
		}
		for range 2 {
			setup.Nodes = append(setup.Nodes, fault.NodeSetup{Dir: t.TempDir(), WrapCommand: func(func(*exec.Cmd) error) { changes++ }})
		}
		for i, text := range family {
			changes = 0
			f, err := fault.Parse(faults.Builtin(), text)
			if err == nil {
				_, err = f.Prepare(t.Context(), setup)
			}
			if err != nil || (changes > 0) != (i == 0) {
				t.Errorf("%s made %d changes: %v", text, changes, err)
			}
		}
	}
}
