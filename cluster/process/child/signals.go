package child

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// StopSignals returns the signals that end a process in good order. Under nohup, SIGHUP is not among them.
func StopSignals() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{os.Interrupt, syscall.SIGTERM}
	}
	return []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
}

// stopContext returns a context that ends with one of StopSignals. An ignored SIGHUP is caught and dropped from then on. Otherwise
// nodes would ignore it too, and behave differently under nohup.
func stopContext() (context.Context, context.CancelFunc) {
	ctx, stop := signal.NotifyContext(context.Background(), StopSignals()...)
	dropped := make(chan os.Signal, 1)
	signal.Notify(dropped, syscall.SIGHUP)
	return ctx, func() {
		signal.Stop(dropped)
		stop()
	}
}
