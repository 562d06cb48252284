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
	"chaosctl/internal/cluster/agent/firewall"
	"chaosctl/internal/sys/procs"
)

// Undo says how to take back one change: by a signal, by removing a chain, or by a command. It is written before the change, and may
// be applied twice, so it must do no harm if there is nothing to take back.
type Undo struct {
	What string `json:"what"` // for people, such as "start etcd"

	Signal    syscall.Signal  `json:"signal,omitempty"`
	Processes []procs.ID      `json:"processes,omitempty"` // those that have ended are left out
	Chain     *firewall.Chain `json:"chain,omitempty"`
	Command   *procs.Command  `json:"command,omitempty"` // must exit with 0; it always runs detached
	Timeout   time.Duration   `json:"timeout,omitempty"` // of the command; by default one minute
	// The command starts Service after the processes have ended. It is skipped if the service already runs.
	Service *procs.Service `json:"service,omitempty"`
	// Once is for a command that fails if there is nothing to take back. Its entry is dropped after the first attempt.
	Once bool `json:"once,omitempty"`
}

const (
	defaultTimeout = time.Minute
	quotedLines    = 3 // of a command that fails
)

// Apply takes the change back. The function starts processes that may outlive the caller.
func (u Undo) Apply(start func(*exec.Cmd) error) error {
	var errs []error
	for _, id := range u.Processes {
		if err := id.Signal(u.Signal); !errors.Is(err, os.ErrProcessDone) {
			errs = append(errs, err)
		}
	}
	if u.Chain != nil {
		_, _, err := firewall.Firewall{Start: start}.Remove(*u.Chain)
		errs = append(errs, err)
	}
	if u.Command != nil {
		errs = append(errs, u.run(start))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("%s: %w", u.What, err)
	}
	return nil
}

func (u Undo) run(start func(*exec.Cmd) error) error {
	timeout := cmp.Or(u.Timeout, defaultTimeout)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if u.Service != nil {
		return u.Service.Revive(ctx, u.Processes, *u.Command, start)
	}
	command, output := *u.Command, cluster.NewTail(quotedLines)
	command.Detach = true
	switch status, err := command.Run(ctx, start, output, output); {
	case err != nil || status.Code == 0:
		return err
	case ctx.Err() != nil:
		return fmt.Errorf("no end within %v", timeout)
	default:
		return fmt.Errorf("%s: %s", status.Text, cmp.Or(strings.Join(output.Lines(), " | "), "no output"))
	}
}
