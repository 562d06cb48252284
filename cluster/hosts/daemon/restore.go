package daemon

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/wait"
)

const (
	shutdownTimeout = 90 * time.Second // as systemd allows by default
	killTimeout     = 5 * time.Second
	appearTimeout   = 10 * time.Second // after the command has succeeded
	supervisorDelay = 8 * time.Second  // within the default time for a restart
	defaultPatience = 30 * time.Second
	findInterval    = 20 * time.Millisecond
	// settleTime is how long a state must last to be more than a step of a start: the processes of a command that goes on, a process
	// that is not the node, or a server that still has the rights with which it opened its port.
	settleTime = time.Second
)

// ErrNotReady reports that a node runs as recorded, but does not serve.
var ErrNotReady = errors.New("it runs, but is not ready")

// Restore compares the node with its record, repairs the difference, and waits until it is ready. It reports whether there was one.
func (s Service) Restore(ctx context.Context, ending []procs.ID, c hostcmd.Command, start Starter) (differed bool, err error) {
	for {
		if differed, err = s.revive(ctx, ending, c, start); err != nil {
			return true, err
		}
		hasEnded, notReady := s.awaitReady(ctx, start)
		if hasEnded && differed && s.Container != "" && len(ending) > 0 { // the engine may have been working on a stop
			ending = nil
			continue
		}
		if hasEnded && differed {
			return true, errors.New("it ended before it was ready")
		} else if hasEnded { // another program had started it
			continue
		}
		started, err := s.Record.startDependents(ctx, start)
		if left := s.Record.stoppedDependents(ctx, start); len(left) > 0 {
			return true, errors.Join(fmt.Errorf("units that depend on it do not start: %s", strings.Join(left, ", ")), err)
		}
		return differed || len(started) > 0, notReady
	}
}

// Revive is Restore, but it returns once the node has a process.
func (s Service) Revive(ctx context.Context, ending []procs.ID, c hostcmd.Command, start Starter) error {
	_, err := s.revive(ctx, ending, c, start)
	if err == nil {
		_, _ = s.Record.startDependents(ctx, start, "--no-block") // Restore checks them
	}
	return err
}

// revive waits for the end of processes that were told to end, and starts the node unless something else has done so.
func (s Service) revive(ctx context.Context, ending []procs.ID, c hostcmd.Command, start Starter) (hasStarted bool, err error) {
	if awaitEnd(ending); s.Container != "" {
		return s.startContainer(ctx, c, start)
	}
	isOff := func(seen sighting) bool { return s.hasOtherUser(seen, c) }
	seen, missing := s.look(ctx, start)
	isOpen := func(waited time.Duration) bool {
		return (seen.hasDoubts || isOff(seen)) && waited < settleTime || missing != nil && s.awaitsSupervisor() && waited < supervisorDelay
	}
	for began := time.Now(); isOpen(time.Since(began)) && wait.For(ctx, time.After(findInterval)); {
		seen, missing = s.look(ctx, start)
	}
	switch {
	case s.Unit != "" && (missing != nil || len(ending) > 0): // a stop may still be queued
		_, _ = systemctl(ctx, start, "reset-failed", s.Unit) // systemd refuses a start after a few quick ones
	case isOff(seen):
		terminate(seen.ids)
	case missing == nil:
		return false, nil
	}
	for _, variant := range s.variants(c) {
		failure := s.start(ctx, variant, start, isOff)
		if failure == nil {
			return true, nil
		}
		err = cmp.Or(err, failure)
	}
	return true, err
}

// hasOtherUser reports whether the node serves, but not as its recorded user.
func (s Service) hasOtherUser(seen sighting, c hostcmd.Command) bool {
	return s.choosesUser(c) && len(seen.ids) > 0 && seen.listens == s.Record.Listens && !s.hasUser(seen)
}

func (s Service) hasUser(seen sighting) bool {
	return slices.ContainsFunc(seen.ids, func(id procs.ID) bool {
		return slices.Contains(statusNumbers(readProc(id.PID, "status"), "Uid", 10), s.Record.UID)
	})
}

// start runs a command, and returns once the node has a process. The command is never killed, because it may be the node itself.
func (s Service) start(ctx context.Context, c hostcmd.Command, start Starter, isOff func(sighting) bool) error {
	ended := make(chan error, 1)
	go func() { ended <- runToEnd(c, s.launching(start)) }() // it ends with the command, or with this process
	var failure error
	absent, right, hoped := time.Now(), time.Now(), time.Now() // when each was last true
	for ticks := time.Tick(findInterval); ; {
		hasEnded := ended == nil
		seen, missing := s.look(ctx, start)
		if missing != nil {
			absent = time.Now()
		}
		if !isOff(seen) {
			right = time.Now()
		}
		if !hasEnded || missing == nil || seen.hasDoubts && s.PIDFile != "" {
			hoped = time.Now()
		}
		switch {
		case time.Since(right) >= settleTime:
			terminate(seen.ids)
			return fmt.Errorf("the command does not start it as user %d: set user under attach", s.Record.UID)
		case missing == nil && s.choosesUser(c) && !s.hasUser(seen): // it has yet to drop its rights
		case missing == nil && (hasEnded || time.Since(absent) >= settleTime):
			return nil
		case failure != nil:
			return failure
		case time.Since(hoped) >= appearTimeout:
			return fmt.Errorf("after the command, %w", missing)
		}
		select {
		case failure = <-ended:
			ended = nil
		case <-ticks:
		case <-ctx.Done():
			return fmt.Errorf("after the command, %w", cmp.Or(missing, context.Cause(ctx)))
		}
	}
}

// awaitReady waits until the node listens as before and passes its probe, or has ended.
func (s Service) awaitReady(ctx context.Context, start Starter) (hasEnded bool, _ error) {
	if s.Record == nil {
		return false, nil
	}
	for began := time.Now(); ; {
		seen, err := s.look(ctx, start)
		switch {
		case err != nil && ctx.Err() == nil:
			return true, nil
		case s.Record.HasPort() && seen.listens == nowhere:
			err = errors.New("it does not listen on its port")
		case (!s.Record.HasPort() || s.Container != "") && err == nil && !s.Record.First.Lives() && uptime()-seen.ids[0].SinceBoot() < settleTime:
			err = errors.New("it has only just started")
		case err == nil:
			if err = s.probe(ctx); err == nil {
				return false, nil
			}
		}
		if time.Since(began) > cmp.Or(s.Patience, defaultPatience) || !wait.For(ctx, time.After(findInterval)) {
			return false, fmt.Errorf("%w: %w", ErrNotReady, err)
		}
	}
}

func runToEnd(c hostcmd.Command, start Starter) error {
	var output bytes.Buffer
	c.Detach = true
	status, err := c.Run(context.Background(), start, &output, &output)
	if err != nil || status.Code == 0 {
		return err
	}
	words := strings.Join(strings.Fields(output.String()), " ")
	return fmt.Errorf("%s: %s", status.Text, cmp.Or(clip.Tail(words, 400), "no output"))
}

func terminate(ids []procs.ID) {
	for _, id := range ids {
		_ = id.Signal(syscall.SIGTERM) // it may have ended
	}
	awaitEnd(ids)
}

// awaitEnd kills the processes that do not end in time.
func awaitEnd(ids []procs.ID) {
	for began := time.Now(); len(procs.Inspect(ids)) > 0 && time.Since(began) < shutdownTimeout+killTimeout; <-time.After(findInterval) {
		for _, id := range ids {
			if time.Since(began) > shutdownTimeout {
				_ = id.Signal(syscall.SIGKILL) // it may have ended
			}
		}
	}
}
