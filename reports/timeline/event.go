package timeline

import (
	"math"
	"strconv"
	"time"

	"chaosctl/metrics/history"
)

// Kind is the kind of an event.
type Kind string

// The kinds of events.
const (
	Write   Kind = "write"   // a client stored a value
	Delete  Kind = "delete"  // a client removed the key
	Read    Kind = "read"    // a client read the key
	Reading Kind = "reading" // chaosctl read nodes in full
	Fault   Kind = "fault"   // a fault was injected
	Heal    Kind = "heal"    // a fault was healed
	Kill    Kind = "kill"    // a fault ended processes
	Exit    Kind = "exit"    // a process ended by itself
	Restart Kind = "restart" // a node was started again, until it accepted requests
	Rejoin  Kind = "rejoin"  // a restarted node could reach the others again
	Stage   Kind = "stage"   // a stage of the cycle
	Audit   Kind = "audit"   // an invariant was evaluated, or a driver ran
	Outage  Kind = "outage"  // the liveness check had to repeat an operation
	Usage   Kind = "usage"   // the resource usage of a node was measured
	Log     Kind = "log"     // a node's log has a line about a crash
	Output  Kind = "output"  // a node's log has an unusual line
	Disk    Kind = "disk"    // a power cut has undone a change of a file
	Loss    Kind = "loss"    // the shape of the lost writes
	Surplus Kind = "surplus" // the same, if some of them show too much
	Stall   Kind = "stall"   // acknowledged work was never done
	Call    Kind = "call"    // a fault has hindered a call on a file
	Request Kind = "request" // the operation of a failure has caused a request between nodes
	Race    Kind = "race"    // a step of a race was sent, released or answered
	File    Kind = "file"    // a node's database file is damaged
	Problem Kind = "problem" // the harness or the host had a problem, or a checker found one that has no time
)

// Event is something that happened during a cycle. Fields that do not apply to its kind are empty.
type Event struct {
	At        Offset         `json:"at_s"`
	Until     Offset         `json:"until_s"` // when it was over; null if never
	Kind      Kind           `json:"kind"`
	Nodes     []string       `json:"nodes,omitempty"`
	Client    *int           `json:"client,omitempty"`
	Namespace string         `json:"namespace,omitempty"` // of the operation, if the events concern several
	Value     string         `json:"value,omitempty"`     // hash of the value that was written or read
	Outcome   string         `json:"outcome,omitempty"`   // what the client knows: ok, refused or unknown
	Code      int            `json:"code,omitempty"`      // status code of the answer
	Version   int64          `json:"version,omitempty"`   // of the row that was written or read
	Copies    int            `json:"copies,omitempty"`    // that the answer reported
	Stage     string         `json:"stage,omitempty"`     // of the cycle
	Shown     []Shown        `json:"shown,omitempty"`     // contents of the nodes that were read
	Outcomes  map[string]int `json:"outcomes,omitempty"`
	Detail    string         `json:"detail,omitempty"`   // such as the fault with its parameters, or an error
	Decisive  bool           `json:"decisive,omitempty"` // it decides the finding
	Note      string         `json:"note,omitempty"`     // why it matters

	Key       string `json:"key,omitempty"`       // of an operation that a finding names
	Operation *int   `json:"operation,omitempty"` // its index in the history
	Data      string `json:"data,omitempty"`      // request and answer of an operation in the terms of its workload

	Labels   map[string]string `json:"labels,omitempty"`   // of the Nodes that have a role, such as db/node3
	Contents map[string]string `json:"contents,omitempty"` // the values behind the hashes in Value and Shown, if the history has them

	Statement string `json:"statement,omitempty"` // of a Request in SQL, without its values
	IsHit     bool   `json:"hit,omitempty"`       // it is the guilty Request
	IsSecond  bool   `json:"second,omitempty"`    // it belongs to the second operation of a race, and stands beside those of the first
	Frame     string `json:"frame,omitempty"`     // the first own function in the stack of a line
	Location  string `json:"location,omitempty"`  // the file and line of that frame
	TraceID   string `json:"trace_id,omitempty"`  // of a line, or of the operation at its guilty Request

	Requests []history.RequestHit `json:"requests,omitempty"` // that a fault has hit

	// Words says what a fault did to its nodes, such as "lost power".
	Words string `json:"words,omitempty"`
	Fault string `json:"fault,omitempty"` // with its parameters
	// Priority is the position of an event among those that tell the story of a failure, from 1. Other events have 0.
	Priority int `json:"-"`

	index     *int                    // of an operation
	file      string                  // of Disk
	offenders []string                // of Audit, if they are known
	ends      map[time.Duration]place // when a reading of each place ended
}

// Shown is the part of a node's contents that an event is about.
type Shown struct {
	Node      string   `json:"node"`
	Namespace string   `json:"namespace,omitempty"` // if the events concern several
	Values    []string `json:"values,omitempty"`    // of the key: none if the node lacks it, several if it has the key more than once
	Version   int64    `json:"version,omitempty"`   // of its row
	Rows      *int     `json:"rows,omitempty"`      // number of rows, if the event is not about a key
	Error     string   `json:"error,omitempty"`     // why the node could not be read
	Decisive  bool     `json:"decisive,omitempty"`  // it decides the finding, whatever the other nodes show
}

// Offset is a time since the start of the cycle, or history.Never.
type Offset time.Duration

// MarshalJSON writes seconds, and null for history.Never.
func (o Offset) MarshalJSON() ([]byte, error) {
	if time.Duration(o) == history.Never {
		return []byte("null"), nil
	}
	const microseconds = 1e6
	seconds := math.Round(time.Duration(o).Seconds()*microseconds) / microseconds
	return strconv.AppendFloat(nil, seconds, 'f', -1, 64), nil
}
