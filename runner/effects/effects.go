// Package effects compares what an operation leaves in an SQL database under a fault with what it leaves undisturbed.
//
// Suppose that five undisturbed sign-ups each add one row to users and one to addresses. That is their baseline. A round of the sweep
// then loses the response to "INSERT INTO users", and the client gets an error. The database has the user and no address, so the same
// client tries again, and is refused. The workers get their time, and the address is still missing. Further undisturbed sign-ups show
// that the baseline still holds. Only then is the effect recorded: the sign-up is half done. That is damage, which fails the cycle.
// A missing session would only be listed.
//
// The package counts rows and amounts between two samples, so no other operation may run beside the one that it observes.
package effects

import (
	"context"
	"errors"
	"slices"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/metrics/history"
)

// Service is a running application, with the client of the rounds in which one operation runs alone.
type Service interface {
	// Read returns the data at this moment, without the tables and columns that may differ.
	Read(ctx context.Context) (*sqlstate.Sample, error)
	// TakeSources returns the tables that the application has read since the last call, without their schemas and in lower case.
	TakeSources() []string
	// Send runs an operation. For an unknown name, it chooses any change.
	Send(ctx context.Context, name string) history.Operation
	// Repeat runs a new operation with the random values of an earlier one.
	Repeat(ctx context.Context, like history.Operation) history.Operation
	// Retry continues an operation at the step that has failed.
	Retry(ctx context.Context, failed history.Operation) history.Operation
	// Ended returns the operations that have ended since a time, and reports whether none is in flight.
	Ended(since time.Duration) (ended []history.Operation, isIdle bool)
	// InvariantsHold evaluates those of the description once, without an effect on the verdict.
	InvariantsHold(ctx context.Context) bool
	// Elapsed returns the time on the clock of the history.
	Elapsed() time.Duration
}

// Config describes the service.
type Config struct {
	Operations []string // those that change something
	Reads      []string // the others
	// HasWorkers is set if a role may do work after a response.
	HasWorkers bool
	// HasInvariants is set if the description has any, and AwaitsWork if one of them holds eventually.
	HasInvariants, AwaitsWork bool
	// Retried has the operations whose description allows a retry.
	Retried []string
	// Patience is the time in which the service must have finished an operation after a fault.
	Patience time.Duration
	// IsGuaranteed is set if each difference fails the cycle, and not only damage. Except has patterns for the tables and columns that may differ.
	IsGuaranteed bool
	Except       []string
	// IsOver reports whether a wait is of no use: the search has no time left, or a node has crashed.
	IsOver func() bool
	// LeavesOpen reports whether other rounds judge some damage. This one then gets no result.
	LeavesOpen func(history.Effect) bool
	// BeginProof is called before the first wait of a round for damage, and end when the round is over.
	BeginProof func(history.Effect) (end func())
}

// Cluster is the state of an Observer that lasts as long as its cluster.
type Cluster struct {
	// IsSpent means that the cluster should get no further fault: its workers have stopped, or a retry has broken an invariant.
	IsSpent bool

	// isWarm is set once each operation has run on the cluster. A first run may create rows that all later ones only use, such as an
	// account for fees. First runs are therefore neither learned nor compared.
	isWarm bool
	// working has the tables that undisturbed operations have changed on the cluster. It is nil until its first observed round.
	working map[string]bool
	// disturbed is the end of the last fault that the observer did not follow. The workers may still be repairing its damage.
	disturbed time.Time
	// owed has the tables in which the workers may still repair an earlier difference.
	owed []sqlstate.Object
}

// Disturb records a fault that was not observed. Its work may arrive during a later round.
func (c *Cluster) Disturb() { c.disturbed = time.Now() }

func (c *Cluster) noteWork(found changes) {
	if c.working == nil {
		c.working = map[string]bool{}
	}
	for q := range found {
		c.working[q.Table.Table] = true
	}
}

// Observer observes the rounds of one cycle. While one of its methods runs, no other client may send an operation.
type Observer struct {
	Service
	Config
	*Knowledge
	*Cluster

	result history.Database
	// The last sample after which all work was done, and the time at which it was taken. It is nil after any other fault.
	settled   *sqlstate.Sample
	settledAt time.Duration
}

// errUndecided ends the comparison of a round without a result.
var errUndecided = errors.New("the changes cannot be attributed")

// Result returns the comparisons so far.
func (o *Observer) Result() *history.Database {
	result := o.result
	result.IsGuaranteed = o.IsGuaranteed
	result.IsJudged = true
	result.Except = o.Except
	result.LeftOut = slices.Clone(o.LeftOut)
	result.Unlearned = o.Unlearned
	result.Problem = o.Problem
	return &result
}

// Pause precedes operations or faults that the observer does not follow.
func (o *Observer) Pause() { o.settled = nil }

// giveUp leaves a round without a result.
func (o *Observer) giveUp() {
	o.settled = nil
	o.Disturb()
}

// HasFailed reports whether an effect fails the cycle.
func (o *Observer) HasFailed() bool { return len(o.Result().Failing()) > 0 }

// fails reports whether an effect would fail the cycle if it lasted.
func (o *Observer) fails(e history.Effect) bool { return o.IsGuaranteed || len(e.Damage) > 0 }

// read records the tables that cannot be compared.
func (o *Observer) read(ctx context.Context) (*sqlstate.Sample, error) {
	sample, err := o.Read(ctx)
	if err != nil {
		return nil, err
	}
	for _, table := range sample.Large {
		o.leaveOut(history.LeftOut{Place: history.Place{Table: table.Table}, IsLarge: true})
	}
	return sample, nil
}

// attemptsSince returns the attempts to change something.
func (o *Observer) attemptsSince(since time.Duration) (attempts []attempt, hasReads bool, err error) {
	ended, isIdle := o.Ended(since)
	if !isIdle {
		return nil, false, errUndecided
	}
	for _, op := range ended {
		if op.Kind == history.Read {
			hasReads = true
		} else {
			attempts = append(attempts, newAttempt(op))
		}
	}
	return attempts, hasReads, nil
}

// limit is the time for the work after a fault. A worker may lose one poll to the fault, and another one to its dead connection.
func (o *Observer) limit() time.Duration { return o.Patience + 2*o.Quiet }

// mayWorkLater reports whether one of some attempts may change the database after its response.
func (o *Observer) mayWorkLater(attempts ...attempt) bool {
	return slices.ContainsFunc(attempts, func(a attempt) bool {
		b := o.Baselines[a.ID]
		isKnownAsPrompt := b != nil && len(b.Late) == 0
		return o.Quiet > 0 && !isKnownAsPrompt
	})
}
