package child

import (
	"errors"
	"syscall"
	"time"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/event"
)

// ErrMissedDeadline is in the error of a child that was killed because of Options.HasDeadline.
var ErrMissedDeadline = errors.New("chaosctl has killed it, because it missed its deadline")

const (
	// dumpTime is how long a child has to print its goroutines.
	dumpTime = 5 * time.Second
	// maxStderr is enough for the stacks of tens of thousands of goroutines.
	maxStderr = 32 << 20
)

// enforceDeadline returns once the child has ended.
func (c *Child) enforceDeadline(id procs.ID) {
	if c.watchdog.run(c.ended) == nil {
		return
	}
	// The runtime answers SIGQUIT with all goroutines, and exits. A stopped process takes the signal once it is continued. If either
	// signal fails, the child has ended, or the kill ends it.
	_ = id.Signal(syscall.SIGQUIT)
	_ = id.Signal(syscall.SIGCONT)
	if !wait.Within(c.ended, dumpTime) {
		_ = c.process.Kill() // Read reports how it has ended
	}
}

// Death returns the event for an error of Events or Read. The subject begins its message, as in "the shard died".
func (c *Child) Death(subject string, err error) event.Event {
	return event.Event{
		Type: event.ShardDied, Time: time.Now(), Error: subject + ": " + err.Error(),
		Stderr: c.secrets.Redactor().Text(string(c.wholeStderr)), MissedDeadline: errors.Is(err, ErrMissedDeadline),
	}
}

// headBuffer keeps the first maxStderr bytes that are written to it.
type headBuffer []byte

func (b *headBuffer) Write(p []byte) (int, error) {
	*b = append(*b, p[:min(len(p), maxStderr-len(*b))]...)
	return len(p), nil
}
