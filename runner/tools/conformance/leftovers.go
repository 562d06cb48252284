package conformance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/linux/procs"
)

// leftoverTimeout is how long processes may take to end after a fault, and links to work again. Real leftovers stay for ever, so a
// shorter limit would only blame a fault for a busy host.
const leftoverTimeout = fault.HealTimeout

// checkHealthy checks that the nodes run and answer, unless the evidence explains their end. The harness has already looked for
// stopped ones.
func (t *injectionRun) checkHealthy(ctx context.Context) error {
	excused := t.killed
	if t.injection != nil {
		w := t.injection.Window()
		if !w.IsHealed() {
			return nil // the check has reported that
		}
		if w.MayLeaveDown() {
			excused = slices.Concat(excused, w.Nodes)
		}
	}
	nodes := t.nodes.Nodes()
	for i, n := range nodes {
		if !n.Running() && !slices.Contains(excused, i) {
			return fmt.Errorf("node %d has ended, but the evidence does not say that it was killed", i)
		}
	}
	if len(excused) > 0 {
		return nil // the others may need them to be ready
	}
	ready, cancel := t.settings.ReadyContext(ctx)
	defer cancel()
	for i, n := range nodes {
		if err := t.server.Ready(ready, n.Config()); err != nil {
			return fmt.Errorf("node %d does not answer after the fault: %w", i, err)
		}
	}
	return nil
}

// checkLinks also finds changes that a fault has made with commands.
func (b *bench) checkLinks(ctx context.Context) error {
	if !b.place.Can(lab.Links) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, leftoverTimeout)
	defer cancel()
	for from := range b.settings.Nodes {
		for to := range b.settings.Nodes {
			err := cluster.Await(ctx, pollInterval, func(ctx context.Context) error {
				if reaches, err := b.lab.Reaches(ctx, lab.Link{From: from, To: to}); err != nil || reaches {
					return err
				}
				return errors.New("it drops packets")
			})
			if err != nil {
				return fmt.Errorf("the link from node %d to node %d after the fault: %w", from, to, err)
			}
		}
	}
	return nil
}

// processes lists the living processes of the sandbox. Outside one, those of a fault cannot be told from others.
func (b *bench) processes() []procs.ID {
	if !b.place.Sandboxed {
		return nil
	}
	return procs.Trees(procs.All())
}

// checkProcesses returns an error if a process has outlived its cluster.
func (b *bench) checkProcesses(ctx context.Context, before []procs.ID) error {
	var stray error
	ctx, cancel := context.WithTimeout(ctx, leftoverTimeout)
	defer cancel()
	_ = cluster.Await(ctx, pollInterval, func(context.Context) error {
		stray = nil
		for _, p := range procs.Inspect(b.processes()) {
			if !slices.Contains(before, p.ID) {
				stray = fmt.Errorf("the process %.200q still runs after the fault", strings.Join(p.Args, " "))
			}
		}
		return stray
	})
	return stray
}
