package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"

	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/cluster/process/usage"
	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/procs"
)

const (
	opMemory    wire.Op[[]int, uint64]           = "memory"
	opRun       wire.Op[Command, hostcmd.Status] = "run"
	opTrees     wire.Op[[]int, []ProcessID]      = "trees"
	opInspect   wire.Op[[]ProcessID, []Process]  = "inspect"
	opListeners wire.Op[[]int, []Listener]       = "listeners"
	opSignal    wire.Op[signalling, wire.None]   = "signal"
)

// ExitError reports that a command has failed.
type ExitError struct{ status hostcmd.Status }

func (e *ExitError) Error() string { return e.status.Text }

// ExitCode returns -1 if a signal has ended the command.
func (e *ExitError) ExitCode() int { return e.status.Code }

// Run runs a command and waits for its end. It returns an *ExitError unless the status is 0. The end of ctx kills the command with its
// children. Processes that it leaves end with the session, unless it is detached. The writers may be nil, and must not block.
func (a *Agent) Run(ctx context.Context, c Command, stdout, stderr io.Writer) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	status, err := call(ctx, a, opRun, c, stdout, stderr)
	return commandError(ctx, status, err)
}

func commandError(ctx context.Context, status hostcmd.Status, err error) error {
	switch {
	case err != nil || status.Code == 0:
		return err
	case ctx.Err() != nil:
		return context.Cause(ctx)
	}
	return &ExitError{status}
}

// Trees returns the living ones of some processes, followed by their descendants, without the agent and its guardian.
func (a *Agent) Trees(ctx context.Context, pids ...int) ([]ProcessID, error) {
	return call(ctx, a, opTrees, pids)
}

// Inspect leaves out the processes that have ended.
func (a *Agent) Inspect(ctx context.Context, ids ...ProcessID) ([]Process, error) {
	return call(ctx, a, opInspect, ids)
}

// Memory returns the resident bytes of some processes. Pages that they share count once.
func (a *Agent) Memory(ctx context.Context, pids []int) (uint64, error) {
	return call(ctx, a, opMemory, pids)
}

// Listeners returns the sockets on which some processes wait for connections or datagrams. Without pids, it returns all of the host.
func (a *Agent) Listeners(ctx context.Context, pids ...int) ([]Listener, error) {
	return call(ctx, a, opListeners, pids)
}

type signalling struct {
	Signal    syscall.Signal
	Processes []ProcessID
}

// Signal returns os.ErrProcessDone if all processes have ended. SIGSTOP is journaled, and SIGCONT forgets that. It refuses the agent,
// its guardian and its ancestors, such as sshd and init.
func (a *Agent) Signal(ctx context.Context, sig syscall.Signal, ids ...ProcessID) error {
	return do(ctx, a, opSignal, signalling{sig, ids})
}

func (s *server) handleProcesses(h wire.Handlers) {
	opRun.Handle(h, func(ctx context.Context, c Command) (hostcmd.Status, error) {
		start := s.start
		if c.Detach {
			start = s.startDetached
		}
		return c.Run(ctx, start, wire.Output(ctx, 0), wire.Output(ctx, 1))
	})
	opTrees.Handle(h, func(_ context.Context, pids []int) ([]ProcessID, error) {
		own := []int{os.Getpid(), s.guardian.Load().pid()}
		return slices.DeleteFunc(procs.Trees(pids), func(id ProcessID) bool { return slices.Contains(own, id.PID) }), nil
	})
	opMemory.Handle(h, func(_ context.Context, pids []int) (uint64, error) { return usage.Memory(pids), nil })
	opInspect.Handle(h, func(_ context.Context, ids []ProcessID) ([]Process, error) { return procs.Inspect(ids), nil })
	opListeners.Handle(h, func(_ context.Context, pids []int) ([]Listener, error) {
		if len(pids) == 0 {
			return procs.Listeners(), nil
		}
		return procs.ListenersOf(pids), nil
	})
	opSignal.Handle(h, func(_ context.Context, r signalling) (wire.None, error) { return wire.None{}, s.signal(r) })
}

func (s *server) signal(r signalling) error {
	vital := append(procs.Lineage(os.Getpid()), s.guardian.Load().pid())
	for _, id := range r.Processes {
		if slices.Contains(vital, id.PID) {
			return fmt.Errorf("process %d carries the control connection, which a fault must not cut", id.PID)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range r.Processes {
		if r.Signal != syscall.SIGSTOP || s.stopped[id] != "" {
			continue
		}
		name, err := s.journal.Add(Undo{What: fmt.Sprint("continue process ", id.PID), Signal: syscall.SIGCONT, Processes: []ProcessID{id}})
		if err != nil {
			return err
		}
		s.stopped[id] = name
	}
	var errs []error
	var settled []ProcessID // no longer stopped
	anyLives := false
	for _, id := range r.Processes {
		err := id.Signal(r.Signal)
		hasEnded := errors.Is(err, os.ErrProcessDone)
		if !hasEnded {
			errs, anyLives = append(errs, err), true
		}
		if hasEnded || err == nil && (r.Signal == syscall.SIGCONT || r.Signal == syscall.SIGKILL) {
			settled = append(settled, id)
		}
	}
	for _, id := range settled {
		if name := s.stopped[id]; name != "" {
			errs = append(errs, s.journal.Forget(name))
			delete(s.stopped, id)
		}
	}
	if !anyLives {
		return os.ErrProcessDone
	}
	return errors.Join(errs...)
}
