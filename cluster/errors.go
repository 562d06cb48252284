package cluster

import (
	"errors"
	"fmt"

	"chaosctl/internal/input/bounded"
	"chaosctl/metrics/history"
)

// Errors of nodes.
var (
	ErrRunning    = errors.New("the node is already running")
	ErrNotRunning = errors.New("the node is not running")
	ErrClosed     = errors.New("the cluster is closed")
)

// LimitError reports that an answer or an output is too large. Await does not ask again after it, and a read that returns it ends the
// campaign. What names the input. Unit is that of Limit, such as "keys"; without it, Limit is in bytes and a multiple of 1 MiB.
type LimitError = bounded.LimitError

// ExitedError reports that a node ended before it was ready.
type ExitedError struct {
	Node   int
	Status string        // such as "exit status 1"
	Output []string      // its first and last lines
	Roles  history.Roles // of the cluster; may be nil
}

func (e *ExitedError) Error() string {
	return fmt.Sprintf("%s ended before it was ready (%s)%s", NodeConfig{Index: e.Node, Roles: e.Roles}.Label(), e.Status, Excerpt(e.Output))
}

// NotReadyError reports that a node was killed because it was not ready in time.
type NotReadyError struct {
	Node   int
	Output []string      // its first and last lines
	Err    error         // why the wait ended, with the last answer of the node
	Roles  history.Roles // of the cluster; may be nil
}

func (e *NotReadyError) Error() string {
	return fmt.Sprintf("%s was not ready: %v%s", NodeConfig{Index: e.Node, Roles: e.Roles}.Label(), e.Err, Excerpt(e.Output))
}

func (e *NotReadyError) Unwrap() error { return e.Err }
