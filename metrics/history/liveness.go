package history

import (
	"fmt"
	"time"
)

// LivenessCheck is one test of whether the service serves its operations. The first one of a cycle precedes the faults.
type LivenessCheck struct {
	Began time.Duration `json:"began"`
	Ended time.Duration `json:"ended"`
	// Served lists the operations that some node acknowledged. Unserved lists the required ones that were tried without that.
	Served   []string       `json:"served,omitempty"`
	Unserved []Unserved     `json:"unserved,omitempty"`
	Waits    []LivenessWait `json:"waits,omitempty"`
}

// Unserved is an operation that no node acknowledged.
type Unserved struct {
	Operation string `json:"operation"`
	Error     string `json:"error"` // the last one
	// Listed is set if the description lists that response as a refusal.
	Listed bool `json:"listed,omitempty"`
}

// LivenessWait is an operation that a LivenessCheck had to repeat.
type LivenessWait struct {
	Operation string `json:"operation"`
	Key       string `json:"key,omitempty"`
	Node      int    `json:"node"` // -1 if any node could have served it

	From     time.Duration   `json:"from"`
	Until    time.Duration   `json:"until"`
	Attempts []time.Duration `json:"attempts"` // when each began
	// Allowance extends the recovery limit by the operation's usual latency, a Retry-After or a redelivery timeout.
	Allowance time.Duration `json:"allowance,omitempty"`

	Served bool   `json:"served"`          // at Until; otherwise the check ended then
	Error  string `json:"error,omitempty"` // of the last attempt that failed
	Slow   bool   `json:"slow,omitempty"`  // that attempt was a sample or a long read, and may have met timeouts

	// Declined is set if an application refused it, which may be correct. The wait counts only if a Refusal blames the faults.
	Declined bool `json:"declined,omitempty"`
	Status   int  `json:"status,omitempty"` // of the last refusal of such a wait
	// Words has the text of those refusals without numbers and ids, if most of them had the same one.
	Words string `json:"words,omitempty"`
	// Total is set if the node served no other operation of the check either.
	Total bool `json:"total,omitempty"`
	// OfUser is set if one user waited, while the service served others.
	OfUser bool `json:"of_user,omitempty"`

	Problem string `json:"problem,omitempty"` // the commonest error with a message of the service

	// Sample is set if only some requests failed. Attempts has those after the limit. The wait counts only if a Refusal blames the faults.
	Sample *Sample `json:"sample,omitempty"`
}

// Sample is a series of requests of one operation.
type Sample struct {
	After  Rate `json:"after"`            // the recovery limit
	Before Rate `json:"before"`           // the faults, as far as the runner knew
	Client *int `json:"client,omitempty"` // that sent it; nil for the spare user
}

// Rate counts requests, and those of them that failed.
type Rate struct {
	Sent   int `json:"sent"`
	Failed int `json:"failed"`
}

// Add counts a request.
func (r *Rate) Add(hasFailed bool) {
	r.Sent++
	if hasFailed {
		r.Failed++
	}
}

func (r Rate) String() string { return fmt.Sprintf("%d of %d", r.Failed, r.Sent) }

// Refusal is an operation that succeeded at first, and that the service declined, or often failed, for longer than the recovery limit.
type Refusal struct {
	Operation string        `json:"operation"`
	From      time.Duration `json:"from"`     // of the wait
	Attempts  int           `json:"attempts"` // during the wait
	Status    int           `json:"status"`
	Words     string        `json:"words,omitempty"`   // as in LivenessWait
	OfUser    bool          `json:"of_user,omitempty"` // the same
	Cause     RefusalCause  `json:"cause"`
	Evidence  string        `json:"evidence"` // what a cluster without faults did with the same attempts, or why there was none

	// Of a wait with a sample:
	Sample  *Sample `json:"sample,omitempty"`
	Node    int     `json:"node,omitempty"`
	Control Rate    `json:"control,omitzero"` // on a cluster without faults
}

// NeedsRate reports whether the operation has failed too often, instead of being declined. A comparison of rates finds the cause.
func (r Refusal) NeedsRate() bool { return r.Sample != nil && r.Status == 0 }

// RefusalCause is the result of the control for a Refusal.
type RefusalCause string

// The causes of a refusal.
const (
	RefusedByLoad  RefusalCause = "load" // a cluster without faults refuses it too, like a shop that has sold out
	RefusedByFault RefusalCause = "fault"
	RefusedUnknown RefusalCause = "unknown"
)
