//go:build integration

package agent

import (
	"os"
	"testing"

	"chaosctl/cluster"
)

func TestAgentSurvivesABrokenPipe(t *testing.T) {
	closed, out, err := os.Pipe()
	if err != nil || closed.Close() != nil {
		t.Fatal(err)
	}
	defer out.Close()
	cmd := cluster.Self(agentProgram)
	cmd.Stdout = out
	if err := cmd.Run(); err != nil {
		t.Errorf("an agent without a caller has ended with %v", err)
	}
}
