package attachlab

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
)

// Only its parent can wait for a process, so the end of a node is polled: quickly after a signal.
const (
	minWatchInterval = time.Millisecond
	maxWatchInterval = 100 * time.Millisecond
)

// process is one run of a node. It implements lab.Process.
type process struct {
	node       *node
	agent      *agent.Agent
	placement  *placement // nil unless it is a container
	started    time.Time
	exited     chan struct{}
	exit       cluster.Exit // complete once exited is closed
	exitOnce   sync.Once
	hurry      chan struct{}
	sent       atomic.Int32 // the last signal that may end it
	isFrozen   atomic.Bool
	isForeign  atomic.Bool           // a supervisor has started it
	isOrphaned atomic.Bool           // its first process has ended by itself, and others are left
	stopErr    atomic.Pointer[error] // of the command that stops it

	mu  sync.Mutex        // guards ids
	ids []agent.ProcessID // never empty
}

func (p *process) PID() int                { return p.known()[0].PID }
func (p *process) Exited() <-chan struct{} { return p.exited }

func (p *process) Exit() (cluster.Exit, bool) {
	if !cluster.HasExited(p) {
		return cluster.Exit{}, false
	}
	return p.exit, true
}

func (p *process) known() []agent.ProcessID {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.ids)
}

func (p *process) setKnown(ids []agent.ProcessID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ids = ids
}

// current returns the known processes that live, and those that they have started since.
func (p *process) current(ctx context.Context) ([]agent.ProcessID, error) {
	living, err := p.agent.Inspect(ctx, p.known()...)
	if err != nil {
		return nil, err
	}
	pids := each.Map(living, func(one agent.Process) int { return one.PID })
	ids, err := p.agent.Trees(ctx, pids...)
	switch {
	case err != nil:
		return nil, err
	case len(ids) == 0:
		return nil, os.ErrProcessDone
	}
	p.setKnown(ids)
	return ids, nil
}

// PIDs implements lab.Process. They are those of the node's host, where the commands of faults run.
func (p *process) PIDs() ([]int, error) {
	ids, err := p.current(context.Background())
	return procs.PIDsOf(ids), err
}

// listeners returns none if the processes have just ended.
func (p *process) listeners(ctx context.Context) ([]agent.Listener, error) {
	ids, err := p.current(ctx)
	switch {
	case errors.Is(err, os.ErrProcessDone):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return p.agent.Listeners(ctx, procs.PIDsOf(ids)...)
}

// Signal implements lab.Process.
func (p *process) Signal(sig syscall.Signal) error {
	ctx, n := context.Background(), p.node
	if err := n.cluster.disturb(ctx); err != nil {
		return err
	}
	ids, err := p.current(ctx)
	if err != nil {
		return err
	}
	defer func() {
		wait.Notify(p.hurry)
	}()
	switch sig {
	case 0:
	case syscall.SIGSTOP:
		p.isFrozen.Store(true) // even a call that fails may freeze some processes
	case syscall.SIGCONT:
		if err := p.agent.Signal(ctx, sig, ids...); err != nil {
			return err
		}
		p.isFrozen.Store(false)
		return nil
	default:
		return n.end(ctx, p, sig, ids)
	}
	return p.agent.Signal(ctx, sig, ids...)
}

// thaw continues the processes if they are frozen and have not ended.
func (p *process) thaw() error {
	if !p.isFrozen.Load() {
		return nil
	}
	if err := p.Signal(syscall.SIGCONT); !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return nil
}

// ThreadStates implements lab.Process.
func (p *process) ThreadStates() (states []byte, _ error) {
	living, err := p.agent.Inspect(context.Background(), p.known()...)
	if err == nil && len(living) == 0 {
		err = os.ErrProcessDone
	}
	for _, one := range living {
		states = append(states, one.States...)
	}
	return states, err
}

// watch polls until the node has ended, or until ctx does.
func (p *process) watch(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for interval := maxWatchInterval; ; interval = min(interval*3/2, maxWatchInterval) {
		timer.Reset(interval)
		select {
		case <-timer.C:
			_ = p.poll(ctx) // the next one may work
		case <-p.hurry:
			interval = minWatchInterval
		case <-p.exited:
			return
		case <-ctx.Done():
			return
		}
	}
}

// poll records the end of the node if it has no process left. One that cannot be reached has not ended.
func (p *process) poll(ctx context.Context) error {
	if living, err := p.agent.Inspect(ctx, p.known()...); err != nil || len(living) > 0 {
		p.isOrphaned.Store(err == nil && p.sent.Load() == 0 && living[0].ID != p.node.service.Load().Record.Main)
		return err
	}
	p.exitOnce.Do(func() {
		p.exit = cluster.Exit{At: time.Now(), Status: "a status that only its parent knows"}
		if p.node.forwarder != nil {
			p.node.forwarder.Reset()
		}
		if p.node.Pod != nil && p.isFrozen.Load() { // the pause has failed its liveness probe
			p.sent.CompareAndSwap(0, int32(syscall.SIGKILL))
		}
		if sig := syscall.Signal(p.sent.Load()); sig != 0 {
			p.exit.Killed, p.exit.Status = true, "signal: "+sig.String()
		}
		close(p.exited)
	})
	return nil
}
