package doctor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
	"chaosctl/runner/injection"
)

// How long a fault lasts. On a slow host, the nodes may do nothing within the short time.
const (
	shortFault = 250 * time.Millisecond
	longFault  = 4 * time.Second
)

// probeDir is on a file system of the sandbox, so that it ends with the sandbox.
const probeDir = "/run/chaosctl-probe"

// injectIntoIdle injects a fault into idle processes, heals it and returns the evidence.
func injectIntoIdle(ctx context.Context, f fault.Fault, l lab.Lab, size int, dir string) (w history.FaultWindow, err error) {
	configs := cycle.NodeConfigs(l, cycle.Settings{Nodes: size, Quorum: cycle.Majority(size)}, dir)
	harness, err := injection.Build(injection.Blueprint{Lab: l, Server: IdleFor(f), Configs: configs, NextProgram: NextIdleProgram()})
	if err != nil {
		return w, err
	}
	defer func() { err = errors.Join(err, harness.Close(context.WithoutCancel(ctx))) }()
	f, err = harness.Prepare(ctx, f)
	if err != nil {
		return w, err
	}
	nodes := harness.Cluster
	if err := nodes.Start(ctx); err != nil { // Run limits the whole probe
		return w, err
	}
	if err := WriteData(nodes); err != nil {
		return w, err
	}
	w, err = injectFor(ctx, harness, f, shortFault)
	if err == nil && !w.Effective && !w.Killed && w.IsHealed() {
		return injectFor(ctx, harness, f, longFault)
	}
	return w, err
}

func injectFor(ctx context.Context, harness *injection.Harness, f fault.Fault, duration time.Duration) (w history.FaultWindow, err error) {
	start := time.Now()
	active, err := harness.Inject(ctx, f, injection.Moment{
		Requests: OneRequest{}, Rand: rand.New(rand.NewPCG(0, 0)), Elapsed: func() time.Duration { return time.Since(start) },
	})
	if err != nil {
		return w, err
	}
	wait.Sleep(ctx, duration)
	err = active.Heal(ctx)
	return active.Window(), err
}

// NextIdleProgram returns a program to which idle nodes can be upgraded: this executable under another name.
func NextIdleProgram() string { return fmt.Sprintf("/proc/%d/exe", os.Getpid()) }

// Proved begins the detail of a fault that has worked. Its facts follow.
const Proved = "injected and healed"

// evidence returns the facts of a probe, or an error if the fault had no effect or was not healed.
func evidence(w history.FaultWindow) (string, error) {
	switch {
	case !w.Effective:
		return "", errors.New("injected without effect: " + w.Reason)
	case !w.IsHealed():
		return "", errors.New("not healed: " + w.Reason)
	}
	facts, err := json.Marshal(w.Facts)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s: %s", Proved, facts), nil
}

// OneRequest is a fault.Requests with one request in flight.
type OneRequest struct{}

// Unanswered implements fault.Requests.
func (OneRequest) Unanswered() int { return 1 }

// Drain implements fault.Requests.
func (OneRequest) Drain(context.Context) (int, error) { return 1, nil }

// AwaitRecentRequest implements fault.Requests.
func (OneRequest) AwaitRecentRequest(context.Context) error { return nil }

// AwaitAcked implements fault.Requests.
func (OneRequest) AwaitAcked(context.Context, int) (node int, err error) { return 0, nil }

// WriteData gives idle nodes a file that a fault can lose.
func WriteData(nodes lab.Cluster) error {
	for _, n := range nodes.Nodes() {
		if err := os.WriteFile(filepath.Join(n.Config().Dir, "data"), []byte("probe"), 0o600); err != nil {
			return err
		}
	}
	return nil
}
