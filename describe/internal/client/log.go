package client

import (
	"fmt"
	"io"
	"strings"
	"sync"

	"chaosctl/internal/input/clip"
)

// logFile keeps the stderr of all runs of a client, up to maxLog. It is safe for concurrent use.
type logFile struct {
	mu      sync.Mutex // guards the fields below
	file    io.Writer
	written int
}

// Write implements io.Writer. It never fails, because a full disk must not end the client.
func (l *logFile) Write(text []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.written < maxLog {
		_, _ = l.file.Write(text)
		if l.written += len(text); l.written >= maxLog {
			_, _ = fmt.Fprintf(l.file, "\nchaosctl: the output after %d MiB is left out\n", maxLog>>20)
		}
	}
	return len(text), nil
}

// note adds a line of chaosctl, also to a full log.
func (l *logFile) note(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, _ = fmt.Fprintf(l.file, "chaosctl: %v\n", err)
}

// oneLine returns the beginning of a client's words without line breaks.
func oneLine(text string) string {
	return strings.Join(strings.Fields(clip.Head(text, maxMessage)), " ")
}
