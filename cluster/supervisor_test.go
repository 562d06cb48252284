package cluster_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/process/lifecycle"
)

// scripted is a node and its runtime. Its script counts its runs in $n, and is ready once it calls serve.
type scripted struct {
	cluster.System // not called
	hostRuntime
	script   string
	units    []lifecycle.Unit
	controls lifecycle.Controls
}

func (s *scripted) Command(cluster.NodeConfig) *exec.Cmd {
	return exec.Command("sh", "-c", `echo >>runs; n=$(wc -l <runs); serve() { : >ready; exec sleep 600; }; `+s.script)
}

func (*scripted) Ready(ctx context.Context, n cluster.NodeConfig) error {
	return cluster.Await(ctx, time.Millisecond, func(context.Context) error { return os.Remove(filepath.Join(n.Dir, "ready")) })
}

func (s *scripted) PlanCluster([]cluster.NodeConfig) (lifecycle.Plan, error) {
	return lifecycle.Plan{Units: s.units}, nil
}

func (s *scripted) SetControls(_ int, controls lifecycle.Controls) { s.controls = controls }

func (s *scripted) create(t *testing.T, dir string) (*cluster.Cluster, *cluster.Node) {
	c, err := cluster.New(s, s, []cluster.NodeConfig{{Dir: dir}}, cluster.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close(context.Background()) })
	return c, c.Nodes()[0]
}

func TestRestartPolicyInFirstStart(t *testing.T) {
	for _, want := range []struct {
		policy  lifecycle.RestartPolicy
		status  string
		exits   int
		isReady bool
	}{
		{lifecycle.RestartPolicy{}, "1", 1, false},
		{lifecycle.RestartPolicy{Condition: lifecycle.Always}, "0", 2, true},
		{lifecycle.RestartPolicy{Condition: lifecycle.OnFailure}, "0", 1, false},
		{lifecycle.RestartPolicy{Condition: lifecycle.OnFailure, Limit: 1}, "1", 2, false},
		{lifecycle.RestartPolicy{Condition: lifecycle.OnFailure, Limit: 2}, "1", 2, true},
	} {
		s := &scripted{script: "[ $n -gt 2 ] && serve; exit " + want.status, units: []lifecycle.Unit{{Policy: want.policy}}}
		c, n := s.create(t, t.TempDir())
		if err := c.Start(t.Context()); (err == nil) != want.isReady || len(n.Exits()) != want.exits {
			t.Errorf("got %v after %v, want %+v", err, n.Exits(), want)
		}
	}
}

func TestSupervisorRestartsOnlyUnrequestedExits(t *testing.T) {
	s := &scripted{script: "serve", units: []lifecycle.Unit{{Policy: lifecycle.RestartPolicy{Condition: lifecycle.Always}}}}
	c, n := s.create(t, t.TempDir())
	must(t, c.Start)
	supervisor := s.controls.Supervisor
	syscall.Kill(n.Process().PID(), syscall.SIGKILL)
	eventually(t, "the node is ready again", func() bool { return len(supervisor.Restarts()) == 1 && !supervisor.IsRestarting() })
	n.Process().Signal(syscall.SIGTERM)
	<-n.Process().Exited()
	if !supervisor.Covers(0) || supervisor.Covers(1) || supervisor.IsRestarting() {
		t.Errorf("only the first of these exits must lead to a restart: %+v", n.Exits())
	}
	must(t, n.Start)
}

func TestJobsRunOncePerDeployment(t *testing.T) {
	dir := t.TempDir()
	job := &lifecycle.Job{Name: "migrate", Dir: dir, Command: func() *exec.Cmd { return exec.Command("mkdir", "schema") }}
	starts := 0
	job.OnStart = func() { starts++ }
	s := &scripted{script: "test -d schema && serve", units: []lifecycle.Unit{{Needs: lifecycle.EdgesTo([]int{1}, lifecycle.Ready)}, {Job: job}}}
	c, n := s.create(t, dir)
	must(t, c.Start)
	must(t, n.Kill)
	must(t, n.Start)
	must(t, n.Kill)
	s.controls.Redeploy(func(*exec.Cmd) {}, true)
	if err := n.Start(t.Context()); err == nil || !strings.Contains(err.Error(), "the job migrate: exit status 1: mkdir") {
		t.Errorf("got %v, want the failure of the repeated job", err)
	}
	if starts != 2 {
		t.Errorf("%d starts of the job were announced, want 2", starts)
	}
}

func TestEarlyFailureGetsSecondStart(t *testing.T) {
	dir := t.TempDir()
	const script = "until [ -e failed ]; do sleep 0.02; done; mkdir schema"
	job := &lifecycle.Job{Name: "migrate", Dir: dir, Command: func() *exec.Cmd { return exec.Command("sh", "-c", script) }}
	s := &scripted{
		script: "test -d schema && serve; : >failed; exit 1",
		units:  []lifecycle.Unit{{Prefers: lifecycle.EdgesTo([]int{1}, lifecycle.Ready)}, {Job: job}},
	}
	c, n := s.create(t, dir)
	must(t, c.Start)
	if len(n.Exits()) != 1 {
		t.Errorf("exits: %+v, want one before the job", n.Exits())
	}
}
