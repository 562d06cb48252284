package journal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent/firewall"
	"chaosctl/cluster/hosts/daemon"
	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/netspace"
)

// Undo says how to take back one change: by a signal, by removing a chain, or by a command. It is written before the change, and may
// be applied twice, so it must do no harm if there is nothing to take back.
type Undo struct {
	What string `json:"what"` // for people, such as "start etcd"

	Signal    syscall.Signal   `json:"signal,omitempty"`
	Processes []procs.ID       `json:"processes,omitempty"` // those that have ended are left out
	Chain     *firewall.Chain  `json:"chain,omitempty"`
	Network   string           `json:"network,omitempty"` // the namespace of the chain; empty for that of the host
	Command   *hostcmd.Command `json:"command,omitempty"` // must exit with 0; it always runs detached
	Timeout   time.Duration    `json:"timeout,omitempty"` // of the command; by default one minute
	// Service is restored after the processes have ended. The command starts it if that is needed.
	Service *daemon.Service `json:"service,omitempty"`
	// Once is for a command that fails if there is nothing to take back. Its entry is dropped after the first attempt.
	Once bool `json:"once,omitempty"`
}

const (
	defaultTimeout = time.Minute
	quotedLines    = 3 // of a command that fails
)

// Apply takes the change back, and reports whether there may have been one. The function starts processes that may outlive the caller.
func (u Undo) Apply(start func(*exec.Cmd) error) (differed bool, _ error) {
	differed = true
	err := u.afterSignal(func(ctx context.Context) (err error) {
		switch {
		case u.Chain != nil:
			if space, exists := netspace.Find(u.Network); exists {
				defer space.Close()
				err = firewall.Firewall{Start: space.Starter(start)}.Remove(*u.Chain)
			}
		case u.Service != nil:
			differed, err = u.Service.Restore(ctx, u.Processes, *u.Command, start)
		case u.Command != nil:
			err = u.run(ctx, start)
		}
		return err
	})
	return differed, err
}

// Revive is the beginning of Apply for a Service: it returns once that has a process.
func (u Undo) Revive(start func(*exec.Cmd) error) error {
	return u.afterSignal(func(ctx context.Context) error { return u.Service.Revive(ctx, u.Processes, *u.Command, start) })
}

func (u Undo) timeout() time.Duration { return cmp.Or(u.Timeout, defaultTimeout) }

func (u Undo) afterSignal(do func(context.Context) error) error {
	var errs []error
	for _, id := range u.Processes {
		if err := id.Signal(u.Signal); !errors.Is(err, os.ErrProcessDone) {
			errs = append(errs, err)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), u.timeout())
	defer cancel()
	if err := errors.Join(append(errs, do(ctx))...); err != nil {
		return fmt.Errorf("%s: %w", u.What, err)
	}
	return nil
}

func (u Undo) run(ctx context.Context, start func(*exec.Cmd) error) error {
	command, output := *u.Command, cluster.NewTail(quotedLines)
	command.Detach = true
	switch status, err := command.Run(ctx, start, output, output); {
	case err != nil || status.Code == 0:
		return err
	case ctx.Err() != nil:
		return fmt.Errorf("no end within %v", u.timeout())
	default:
		return fmt.Errorf("%s: %s", status.Text, cmp.Or(strings.Join(output.Lines(), " | "), "no output"))
	}
}
