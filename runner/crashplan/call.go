// Package crashplan decides which faults a call gets, in which order they are tried, and what their verdicts mean for a
// sweep. It starts no process.
//
// Commands, the crash points of services and the search each list calls and carry faults out. They all take the faults, the endings and
// the order from here, so that the way in does not decide which bugs a user finds.
package crashplan

// Phase is a part of the life of a node. A command has none.
type Phase string

// The phases, in their order.
const (
	Start     Phase = "start" // on an empty directory
	Load      Phase = "load"
	Recovery  Phase = "recovery" // after a kill, until the node can be read
	LaterLoad Phase = "later load"
	Stop      Phase = "stop"
	Reopening Phase = "reopening" // the start after that stop, and its first write
)

// The names of the calls that are requests to a database.
const (
	Commit    = "commit"
	LastWrite = "last write" // of a transaction
)

// Call is a distinct call.
type Call struct {
	Phase Phase
	Name  string // as in filecall, or Commit or LastWrite
	File  string // a filecall.Pattern, or the names of the requests of a transaction
	// IsLookup sets apart an open that changes nothing, and a read while a client reads. They would hide the reads of a compaction.
	IsLookup bool
}

// InSimilarPhase moves a call to the first phase with the same work.
func (c Call) InSimilarPhase() Call {
	switch c.Phase {
	case LaterLoad:
		c.Phase = Load
	case Reopening:
		c.Phase = Recovery
	default:
	}
	return c
}
