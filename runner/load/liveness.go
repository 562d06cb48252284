package load

import (
	"context"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
)

// Occasion says when a liveness check runs.
type Occasion uint8

// The occasions.
const (
	BeforeLoad Occasion = iota // to learn which node serves what; its requests should stay out of the history
	DuringLoad                 // beside the clients
	AfterLoad                  // the cycle waits for it: after a round, after restarts, and between the steps of a fault
	AfterRead                  // after the final read, when no change can hide a loss; only Checklist.Retry is used
)

// Check describes one liveness check to a workload.
type Check struct {
	Occasion  Occasion
	Namespace string // that of the warm-up, which no checker judges
	// IsBrief is set in repetitions of a very short cycle. They may leave out operations that neither a description nor the workload has.
	IsBrief bool
	// Probe sends Workload.Probe to a node, or Workload.WarmUp before the load.
	Probe func(ctx context.Context, node int) Attempt
	// Do sends a request to a node and adds it to the history. It calls next as it calls Workload.Begin. With false, it skips the attempt.
	Do func(ctx context.Context, node int, next func(Call) (Request, bool)) Attempt
}

// Checklist lists what a service must serve in one liveness check.
type Checklist struct {
	Steps []Step // each node takes them in order
	// Retry returns a step for the key of an operation that has failed, or false. It is called as Workload.Begin is, and may be nil.
	Retry func(failed history.Operation) (Step, bool)
}

// Step is an operation that the liveness check repeats until it succeeds.
type Step struct {
	Operation string // the nodes that served a step of this name before the load owe it afterwards
	Key       string // for messages; may be empty
	// Try makes one attempt. Attempts may overlap.
	Try func(ctx context.Context, node int) Attempt
	// Prepare sends other work that a declined step may need, such as an order for a shipment. It may be nil.
	Prepare func(ctx context.Context, node int)
	// Allowance extends the recovery limit.
	Allowance time.Duration

	MayMiss    bool // NotFound and Mismatch count as service
	IsRead     bool // read-only replicas may serve it
	IsProven   bool // by the warm-up, so it is owed in any case
	IsRequired bool // a campaign in which it never succeeds is inconclusive
	IsSampled  bool // it can be repeated at will, to measure the share that fails
	IsPatient  bool // it may take longer than the recovery limit, so only an attempt that has ended counts
	IsShared   bool // one node is enough
	IsSetup    bool // later checks need its effect, so it runs before the load even if earlier cycles have shown who serves it

	// IsIndependent says that it needs no other step, so it is tried even after one that was never served.
	IsIndependent bool

	// HasUsers says that each client is a user of its own. If the context of Try or Prepare has a client, they act as that one. A client
	// whose last attempt has failed must then succeed again. The operations of the history have Operation as their ID.
	HasUsers bool

	// IsOwedByWriters says that each node which accepts changes owes it, unless that node responds with NotLeader. So a node that fails
	// it from the start is not taken for a replica.
	IsOwedByWriters bool
}

// Attempt is the result of Step.Try.
type Attempt struct {
	cluster.WriteResult
	IsSkipped  bool // there was nothing to try
	IsDeclined bool // an application has refused it for a reason of its own, such as an empty stock
	IsListed   bool // as in Result
}
