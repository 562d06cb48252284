//go:build realclients

package realclients_test

import (
	"os/exec"
	"testing"
)

func TestInstalledServersSurviveAPowerCut(t *testing.T) {
	command := exec.CommandContext(t.Context(), "../../bin/chaosctl",
		"run", "--system", "testdata/installed.yaml", "--fault", "power_cut(node=all)", "--cycles", "1", "--out", t.TempDir())
	if output, err := command.CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, output)
	}
}
