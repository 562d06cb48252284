package up

import (
	"os"
	"os/exec"
	"testing"

	"chaosctl/internal/linux/procs"
)

func TestRunnerOwnsOnlyItsLaterChildren(t *testing.T) {
	cmd := exec.Command("sleep", "600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	defer cmd.Process.Kill()
	child, _ := procs.Identify(cmd.Process.Pid)
	self := os.Getpid()
	for name, c := range map[string]struct {
		runner testRunner
		pid    int
		want   bool
	}{
		"the runner":     {testRunner{self, child.Started}, self, true},
		"a later child":  {testRunner{self, child.Started}, child.PID, true},
		"an older child": {testRunner{self, child.Started + 1}, child.PID, false},
		"its parent":     {testRunner{self, 0}, os.Getppid(), false},
		"no runner":      {testRunner{}, self, false},
	} {
		if got := c.runner.owns(c.pid); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
