package cluster_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/cluster"
)

func TestStartAndClose(t *testing.T) {
	c := newCluster(t, modeServe, modeServe, modeServe)
	started := time.Now()
	must(t, c.Start)
	t.Logf("started 3 nodes in %v", time.Since(started))
	if err := c.Start(t.Context()); !errors.Is(err, cluster.ErrRunning) {
		t.Errorf("second start: error = %v, want ErrRunning", err)
	}
	for _, n := range c.Nodes() {
		if !n.Running() {
			t.Errorf("the second start ended node %d", n.Config().Index)
		}
	}
	for range 2 {
		if err := c.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range c.Nodes() {
		exits := n.Exits()
		if n.Running() || len(exits) != 1 || !exits[0].Killed || exits[0].Status != "signal: killed" {
			t.Errorf("node %d: running = %v, exits = %+v, want one, killed by Close", n.Config().Index, n.Running(), exits)
		}
		if err := n.Start(t.Context()); !errors.Is(err, cluster.ErrClosed) {
			t.Errorf("start of a closed node: error = %v, want ErrClosed", err)
		}
	}
}

func TestNodeThatFailsToStart(t *testing.T) {
	c := newCluster(t, modeServe, modeFail, modeIdle)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := c.Start(ctx)
	if ctx.Err() != nil {
		t.Error("the start waited for the other nodes after one had failed")
	}
	var exited *cluster.ExitedError
	if !errors.As(err, &exited) {
		t.Fatalf("error = %v, want an *ExitedError", err)
	}
	want := &cluster.ExitedError{Node: 1, Status: "exit status 3", Output: []string{"starting", "the disk is on fire"}}
	if diff := cmp.Diff(want, exited); diff != "" {
		t.Errorf("error (-want +got):\n%s", diff)
	}
	if !strings.Contains(err.Error(), "exit status 3") || !strings.Contains(err.Error(), "on fire") {
		t.Errorf("error = %q, want the status and the output", err)
	}
	for _, n := range c.Nodes() {
		if n.Running() {
			t.Errorf("node %d runs after a failed start", n.Config().Index)
		}
	}
	if exits := c.Nodes()[1].Exits(); len(exits) != 1 || exits[0].Killed {
		t.Errorf("exits = %+v, want one that is not a kill", exits)
	}
}

func TestStartErrorNamesTheFirstProblem(t *testing.T) {
	err := newCluster(t, modeFailLoud).Start(t.Context())
	var exited *cluster.ExitedError
	if !errors.As(err, &exited) {
		t.Fatalf("error = %v, want an *ExitedError", err)
	}
	const want = "node 0 ended before it was ready (exit status 1): Error: cannot open the database | ... | line 98 | line 99"
	if exited.Error() != want {
		t.Errorf("error = %q, want %q", exited, want)
	}
	output := exited.Output
	if len(output) != 61 || output[0] != "line 0" || output[20] != "[41 lines omitted]" ||
		output[21] != "line 60" || output[60] != "line 99" {
		t.Errorf("output = %d lines: %q, want the first 20 and the last 40", len(output), output)
	}
}

func TestNodeThatIsNeverReady(t *testing.T) {
	n := newCluster(t, modeIdle).Nodes()[0]
	cause := errors.New("impatient")
	ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, cause)
	defer cancel()
	err := n.Start(ctx)
	var notReady *cluster.NotReadyError
	if !errors.As(err, &notReady) || !errors.Is(err, cause) || !strings.Contains(err.Error(), "connection refused") {
		t.Errorf("error = %v, want a *NotReadyError with the cause and the last answer", err)
	}
	if n.Running() {
		t.Error("the node still runs")
	}
}

func TestRestartKeepsTheData(t *testing.T) {
	c := newCluster(t, modeServe)
	n := c.Nodes()[0]
	must(t, c.Start)
	first := n.Process()
	must(t, n.Kill)
	must(t, n.Start)
	if first == n.Process() || first.PID() == n.Process().PID() || !n.Running() {
		t.Error("the node was not restarted")
	}
	starts, err := os.ReadFile(filepath.Join(n.Config().Dir, "starts"))
	if err != nil {
		t.Fatal(err)
	}
	if string(starts) != "start\nstart\n" {
		t.Errorf("starts on the data = %q, want two", starts)
	}
	if exits := n.Exits(); len(exits) != 1 || !exits[0].Killed {
		t.Errorf("exits = %+v, want one kill", exits)
	}
}

func TestLogFile(t *testing.T) {
	c := newCluster(t, modeLog)
	n := c.Nodes()[0]
	must(t, c.Start)
	must(t, n.Kill)
	log, err := os.ReadFile(n.LogFile())
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Count(string(log), "\n"); got != 100 {
		t.Errorf("the log has %d lines, want 100", got)
	}
}

func TestSample(t *testing.T) {
	c := newCluster(t, modeServe)
	n := c.Nodes()[0]
	if _, err := n.Sample(t.Context()); !errors.Is(err, cluster.ErrNotRunning) {
		t.Errorf("sample before the start: error = %v, want ErrNotRunning", err)
	}
	must(t, c.Start)
	s, err := n.Sample(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if s.RSSBytes < 1<<20 || s.OpenFiles < 4 || s.CPUSeconds < 0 {
		t.Errorf("sample = %+v", s)
	}
	must(t, n.Kill)
	if _, err := n.Sample(t.Context()); !errors.Is(err, cluster.ErrNotRunning) {
		t.Errorf("sample after the end: error = %v, want ErrNotRunning", err)
	}
}

func TestNewRejectsInvalidArguments(t *testing.T) {
	for name, configs := range map[string][]cluster.NodeConfig{
		"no nodes":    nil,
		"wrong index": {{Index: 1}},
	} {
		if _, err := cluster.New(testSystem{}, hostRuntime{}, configs, cluster.Options{}); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := cluster.New(testSystem{}, hostRuntime{}, []cluster.NodeConfig{{}}, cluster.Options{LogDir: file}); err == nil {
		t.Error("no error for a log directory that is a file")
	}
}
