package attachlab

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/wait"
)

// SupervisorRestarts implements lab.Supervised.
func (n *node) SupervisorRestarts() []lab.Restart {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.restarts)
}

// addRestart returns the index of a restart that has happened after the last exit, and after a given time.
func (n *node) addRestart(after time.Time) int {
	if exits := n.Exits(); len(exits) > 0 && !after.After(exits[len(exits)-1].At) {
		after = exits[len(exits)-1].At.Add(time.Microsecond)
	}
	n.hasSupervisor.Store(true)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.restarts = append(n.restarts, lab.Restart{Started: after})
	return len(n.restarts) - 1
}

// follow notices when another program starts the node. If a fault has ended it and there is a command to stop it, it stays down, because
// checkers rely on that. Otherwise the new processes are its next run.
func (n *node) follow(ctx context.Context) {
	var absent time.Time
	var stopped []agent.ProcessID
	for ticks := time.Tick(findInterval); wait.For(ctx, ticks); {
		p, began := n.Newest(), time.Now()
		if !cluster.HasExited(p) && !p.isOrphaned.Load() {
			continue
		}
		ids, err := n.find(ctx)
		if err != nil {
			absent = began
			continue
		}
		n.control.Lock()
		switch {
		case n.Newest() != p: // chaosctl has started it
		case n.isKeptDown:
			if !slices.Contains(stopped, ids[0]) && !slices.Contains(p.known(), ids[0]) && n.journal(context.WithoutCancel(ctx), ids) == nil {
				stopped = ids
				n.addRestart(absent)
				n.stop(p)
			}
		case n.adopt(ctx) == nil && n.Newest() != p:
			next := n.Newest()
			if n.engine != nil { // it may name a container long after its start
				absent = next.started
			}
			index := n.addRestart(absent)
			next.isForeign.Store(true)
			n.cluster.watchers.Go(func() { n.noteReady(ctx, next, index) })
		}
		n.control.Unlock()
	}
}

func (n *node) noteReady(ctx context.Context, p *process, restart int) {
	if cluster.WhileRunning(ctx, p, n.completeStart) == nil {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.restarts[restart].Ready = time.Now()
	}
}

// stop begins the owner's command; control is held. A command that fails shows in a node that does not end.
func (n *node) stop(p *process) {
	command := n.command(n.Stop)
	command.Detach = n.Halt == nil // docker stop starts nothing, so the guardian may end it
	if n.Halt != nil && p.sent.Load() == int32(syscall.SIGKILL) {
		command.Args = n.Halt
	}
	n.stoppers.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		var output bytes.Buffer
		if err := n.agent().Run(ctx, command, &output, &output); err != nil {
			p.stopErr.Store(new(fmt.Errorf("stop: %w: %.400s", err, bytes.TrimSpace(output.Bytes()))))
		}
	})
}
