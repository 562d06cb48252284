package cluster_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"chaosctl/cluster"
)

type fakeRun struct {
	exited chan struct{}
	lost   error
}

func (r *fakeRun) Exited() <-chan struct{} { return r.exited }
func (r *fakeRun) Exit() (cluster.Exit, bool) {
	return cluster.Exit{}, cluster.HasExited(r) && r.lost == nil
}
func (r *fakeRun) HostPID() int                    { return 0 }
func (r *fakeRun) Signal(syscall.Signal) error     { close(r.exited); return nil }
func (r *fakeRun) MarkReady(context.Context) error { return nil }
func (r *fakeRun) Explain(err error) error         { return cmp.Or(r.lost, err) }

// fakeHost is the server and the remote runtime of one node.
type fakeHost struct {
	cluster.Server
	run       *fakeRun
	refreshes int
	ready     func(context.Context, *fakeRun) error
}

func (h *fakeHost) Command(cluster.NodeConfig) *exec.Cmd                  { return &exec.Cmd{} }
func (h *fakeHost) Ready(ctx context.Context, _ cluster.NodeConfig) error { return h.ready(ctx, h.run) }
func (h *fakeHost) Address(int) string                                    { return "" }
func (h *fakeHost) Refresh(context.Context, int) error                    { h.refreshes++; return nil }
func (h *fakeHost) Newest(int) cluster.OwnRun                             { return h.run }

func (h *fakeHost) Start(context.Context, int, *exec.Cmd) error {
	h.run = &fakeRun{exited: make(chan struct{})}
	return nil
}

func TestRunsOfARemoteNode(t *testing.T) {
	t.Parallel()
	host := &fakeHost{}
	c, err := cluster.New(host, host, []cluster.NodeConfig{{Dir: t.TempDir()}}, cluster.Options{})
	if err != nil {
		t.Fatal(err)
	}
	ends := func(lost error) func(context.Context, *fakeRun) error {
		return func(ctx context.Context, r *fakeRun) error {
			r.lost = lost
			close(r.exited)
			<-ctx.Done()
			return ctx.Err()
		}
	}
	n := c.Nodes()[0]
	for _, step := range []struct {
		ready            func(context.Context, *fakeRun) error
		want             string
		isRunning        bool
		exits, refreshes int
	}{
		{ends(nil), "ended before it was ready", false, 1, 0},
		{ends(errors.New("the host is lost")), "the host is lost", false, 1, 1},
		{func(context.Context, *fakeRun) error { return io.EOF }, "was not ready: EOF", false, 2, 2},
		{func(context.Context, *fakeRun) error { return nil }, "<nil>", true, 2, 3},
		{nil, "already running", true, 2, 3},
	} {
		host.ready = step.ready
		err := n.Start(t.Context())
		if !strings.Contains(fmt.Sprint(err), step.want) || n.Running() != step.isRunning || len(n.Exits()) != step.exits || host.refreshes != step.refreshes {
			t.Fatalf("error %v, running %v, %d exits, %d refreshes; want %+v", err, n.Running(), len(n.Exits()), host.refreshes, step)
		}
	}
	if err := c.Close(t.Context()); err != nil || n.Running() || !errors.Is(n.Start(t.Context()), cluster.ErrClosed) {
		t.Errorf("a closed node runs, or can start: %v", err)
	}
}
