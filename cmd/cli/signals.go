package cli

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/urfave/cli/v2"
)

// repeatWindow is how long further signals belong to the first one. GNU timeout, terminals and service managers signal a process and
// then its whole process group.
const repeatWindow = time.Second

// errSecondSignal is the cause when a second signal ends a campaign's context.
var errSecondSignal = errors.New("a second signal arrived")

// interruption handles the signals that arrive while a campaign runs.
type interruption struct {
	stop   chan struct{} // closed by the first signal
	done   chan struct{}
	cancel context.CancelCauseFunc
	wait   sync.WaitGroup
	first  os.Signal // valid after close
}

// handleSignals returns a context that ends at the second signal. Signals within repeatWindow count as one.
func (env Env) handleSignals(ctx context.Context, p *progress) (context.Context, *interruption) {
	ctx, cancel := context.WithCancelCause(ctx)
	i := &interruption{stop: make(chan struct{}), done: make(chan struct{}), cancel: cancel}
	i.wait.Go(func() {
		select {
		case i.first = <-env.Signals:
			p.println("Stopping: healing faults and storing results (interrupt again to stop at once)")
			close(i.stop)
		case <-i.done:
			return
		}
		for stopped := time.Now(); ; {
			select {
			case <-env.Signals:
				if time.Since(stopped) >= repeatWindow {
					cancel(errSecondSignal)
					return
				}
			case <-i.done:
				return
			}
		}
	})
	return ctx, i
}

// close stops handling signals and returns the first one, or nil.
func (i *interruption) close() os.Signal {
	close(i.done)
	i.wait.Wait()
	i.cancel(nil)
	return i.first
}

// withSignals runs an action with a context that ends at the first signal, and returns that signal.
func (env Env) withSignals(ctx context.Context, action func(context.Context) error) (os.Signal, error) {
	ctx, cancel := context.WithCancel(ctx)
	var signal os.Signal
	var wait sync.WaitGroup
	wait.Go(func() {
		select {
		case signal = <-env.Signals:
			cancel()
		case <-ctx.Done():
		}
	})
	err := action(ctx)
	cancel()
	wait.Wait()
	return signal, err
}

// interruptible is withSignals for an action whose result does not matter after a signal.
func (env Env) interruptible(ctx context.Context, action func(context.Context) error) error {
	signal, err := env.withSignals(ctx, action)
	if signal != nil {
		return interrupted(signal)
	}
	return err
}

// readOnly wraps an action that changes nothing, so that a signal ends the command at once. The action
// is abandoned, and ends with the process.
func (env Env) readOnly(action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		done := make(chan error, 1)
		go func() { done <- action(c) }()
		select {
		case err := <-done:
			return err
		case signal := <-env.Signals:
			return interrupted(signal)
		}
	}
}

func interrupted(signal os.Signal) error {
	return &failure{signalStatus(signal), codeInterrupted, errors.New("interrupted")}
}

// stoppedAtOnce is the error after a second signal.
func stoppedAtOnce(signal os.Signal, hint string) error {
	return &failure{signalStatus(signal), codeInterrupted, errors.New("stopped at once, with all servers and faults; " + hint)}
}
