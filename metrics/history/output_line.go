package history

import (
	"slices"
	"time"
)

// OutputLine is a line of a node's log, of a kind that its role had not logged before the first fault on its cluster.
type OutputLine struct {
	Node    int           `json:"node"`             // -1 for a job or a client
	Source  string        `json:"source,omitempty"` // the name of the log, if it belongs to no node
	At      time.Duration `json:"at"`               // Never if the log has no times
	Line    string        `json:"line"`             // the message, without its time
	Frame   string        `json:"frame,omitempty"`  // the first own function of its stack
	Level   LogLevel      `json:"level,omitempty"`
	Repeats int           `json:"repeats,omitempty"` // later lines of its kind
	Kind    string        `json:"kind"`              // as in CycleInfo.Reached

	Location string `json:"location,omitempty"` // of the first own frame, such as "dist/web.js:26"
	TraceID  string `json:"trace_id,omitempty"`
}

// LogLevel says how grave a line of a log claims to be. It is empty for other lines.
type LogLevel string

// The levels of lines.
const (
	LevelWarning LogLevel = "warning"
	LevelError   LogLevel = "error"
)

// Rank is higher for a graver level.
func (l LogLevel) Rank() int { return slices.Index([]LogLevel{LevelWarning, LevelError}, l) + 1 }
