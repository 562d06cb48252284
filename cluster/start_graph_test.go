package cluster_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"chaosctl/cluster"
	"chaosctl/cluster/process/lifecycle"
)

// TestEarlyExitUnderOnFailure has a node exit while the job that it prefers to wait for is still running.
func TestEarlyExitUnderOnFailure(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		script  string
		exits   int
		returns bool
	}{
		"status 0 before it is ready":    {"exit 0", 1, false},
		"status 0 once it is ready":      {": >ready; sleep 0.3; exit 0", 1, false},
		"early failures use up no limit": {"exit 1", 2, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			job := &lifecycle.Job{Name: "migrate", Dir: dir, Command: func() *exec.Cmd {
				return exec.Command("sh", "-c", "until [ -d schema ]; do sleep 0.02; done")
			}}
			node := lifecycle.Unit{
				Prefers: lifecycle.EdgesTo([]int{1}, lifecycle.Ready),
				Policy:  lifecycle.RestartPolicy{Condition: lifecycle.OnFailure, Limit: 1},
			}
			s := &scripted{script: "test -d schema && serve; " + test.script, units: []lifecycle.Unit{node, {Job: job}}}
			c, n := s.create(t, dir)
			started := make(chan error, 1)
			go func() { started <- c.Start(t.Context()) }()
			eventually(t, "the node has exited", func() bool { return len(n.Exits()) == test.exits })
			if err := os.Mkdir(filepath.Join(dir, "schema"), 0o755); err != nil {
				t.Fatal(err)
			}
			err := <-started
			if n.Running() != test.returns {
				t.Errorf("running: %t, want %t; the start returned %v", n.Running(), test.returns, err)
			}
		})
	}
}

// slowInit is a system whose second node is still preparing its directory when its start is cancelled.
type slowInit struct{ *scripted }

func (slowInit) Init(ctx context.Context, n cluster.NodeConfig, _ cluster.RunFunc) error {
	if n.Index == 0 {
		return nil
	}
	<-ctx.Done()
	return context.Cause(ctx)
}

func (slowInit) Setup(context.Context, cluster.NodeConfig, cluster.RunFunc) error { return nil }

func TestExitBeforeAnotherNodeIsLaunched(t *testing.T) {
	t.Parallel()
	s := &scripted{script: "exit 3", units: []lifecycle.Unit{{}, {}}}
	c, err := cluster.New(slowInit{s}, s, []cluster.NodeConfig{{Dir: t.TempDir()}, {Index: 1, Dir: t.TempDir()}}, cluster.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer must(t, c.Close)
	err = c.Start(t.Context())
	if exited, ok := errors.AsType[*cluster.ExitedError](err); !ok || exited.Node != 0 {
		t.Errorf("error = %v, want the exit of node0", err)
	}
}
