//go:build realclients

package realclients_test

import (
	"os/exec"
	"testing"
)

func TestInstalledServersSurviveAPowerCut(t *testing.T) {
	for _, lab := range []string{"sandbox", "plain"} {
		command := exec.CommandContext(t.Context(), "../../../bin/chaosctl",
			"run", "--system", "testdata/installed.yaml", "--lab", lab, "--fault", "power_cut(node=all)", "--cycles", "1", "--out", t.TempDir())
		if output, err := command.CombinedOutput(); err != nil {
			t.Errorf("%s: %v:\n%s", lab, err, output)
		}
	}
}
