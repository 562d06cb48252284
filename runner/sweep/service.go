package sweep

import (
	"context"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
	"chaosctl/runner/race"
	"chaosctl/runner/sweep/rows"
)

// Service is a running application whose other clients rest.
type Service interface {
	Clients
	Faults
	Checks

	// TakeChanges returns the rows that have changed since the last call.
	TakeChanges(ctx context.Context) ([]Change, error)
	// TakeSources returns the tables that the application has read since the last call, as sqlstate.Object.SourceName names them.
	TakeSources() []string
	// RequestsSince returns the requests between different roles since a time, in order.
	RequestsSince(since time.Duration) []Request
	// Elapsed returns the time on the clock of the history.
	Elapsed() time.Duration

	// Suspect announces damage that has outlasted the recovery limit once.
	Suspect(e history.Effect)
	// Report records a confirmed problem, and reports whether the stage may go on.
	Report(ctx context.Context, p Problem) (goesOn bool)
}

// Clients send the operations of a Service.
type Clients interface {
	// Send runs an operation. For a name that Config.Operations lacks, the workload chooses one.
	Send(ctx context.Context, user int, name string, cue *load.Cue) history.Operation
	// Retry continues an operation at the step that has failed.
	Retry(ctx context.Context, failed history.Operation) history.Operation
	NewUser() int
	// ExcuseUser keeps the liveness check from asking for a user whose failure belongs to a problem.
	ExcuseUser(user int)
}

// Faults disturb the requests of a Service.
type Faults interface {
	// Plan announces further rounds.
	Plan(rounds int)
	// Inject begins a round. Its fault ends by itself once it has hit, or has waited in vain.
	Inject(ctx context.Context, r Round) (Injection, error)
	// BeginRaces begins a round whose fault is a race.
	BeginRaces(r Round) RaceWindow
	// Rotation returns the number of processes that take turns at the last request that was hit, and whether its own has served it again.
	Rotation() (workers int, hasReturned func() bool)
	// Clear says whether the fault of a window is harmless as far as the stage knows.
	Clear(window string, isCleared bool)
}

// Checks are the other judges of a cycle.
type Checks interface {
	// Evaluate asks each invariant once, without an effect on the verdict. It is about the operations that began between two times.
	Evaluate(ctx context.Context, since, until time.Duration) map[string]Evaluation
	// Waive ends the evaluations of some invariants. The pair is nil unless its serial order has broken them.
	Waive(invariants []string, pair *history.Pair)
	// IsUndamaged reports whether the invariants hold once the workers are done. If not, the history has the evidence.
	IsUndamaged(ctx context.Context) bool
	// Recovers is the same for the liveness check.
	Recovers(ctx context.Context) bool
	// FindExit reports whether a node is down, and whether nothing permits that.
	FindExit() (isDown, isCrash bool)
	// Restart starts the nodes that are down, and reports whether they have become ready.
	Restart(ctx context.Context) bool
}

// Evaluation is that of an invariant.
type Evaluation struct {
	history.Evaluation
	IsEventual bool
}

// Round is one fault, during which one operation runs alone.
type Round struct {
	Operation string
	Fault     fault.Fault
	// Position is that in the schedule of the cycle, or -1 if the stage has chosen the round.
	Position int
	// IsMinor is set in the last tiers, which rarely find a bug.
	IsMinor bool
}

// Injection is an active fault at a request.
type Injection interface {
	HasHit() bool
	// Healed is closed once the fault has ended.
	Healed() <-chan struct{}
	// End heals the fault, and returns the ID of its window.
	End() (window string, err error)
}

// RaceWindow is the window that all holds of a round share.
type RaceWindow interface {
	ID() string
	// Hold keeps the next such request from its server, and closes held when it has come. release returns nil if it has not.
	Hold(r race.Request) (held <-chan struct{}, release func() *history.RequestHit)
	// Record follows each race.
	Record(races history.Races, hit history.RequestHit)
	// End takes the reason why no request was held, or nil.
	End(ctx context.Context, missed error) error
}

// Change is a changed row with the evidence of its origin.
type Change struct {
	rows.Change
	// Key is the index of the newest operation whose key the row has, or -1.
	Key int
	// Transaction is equal for changes that belong together.
	Transaction string
	// IsOfWorker is set if a node that serves no clients has made it.
	IsOfWorker bool
	// IsOfTests is set if no node has made it, but a fixture of the tests.
	IsOfTests bool
	// ShowsReads is set if TakeSources has the reads of its table.
	ShowsReads bool
}

// Request is a request between two roles, or a step of a transaction of SQLite.
type Request struct {
	race.Request
	Sent time.Duration
	// IsOpen is set while it has no response and no fault holds it.
	IsOpen bool
	// Keys are those of the operations that it mentions.
	Keys []string

	// IsOfWorker is set unless a serving node has sent it, or one that such a node has called.
	IsOfWorker bool
	// IsInTransaction is set for a statement of SQL or a command of SMTP that commits nothing.
	IsInTransaction bool
	// IsUnseen is set if it goes to a role whose data is not compared, although an invariant may depend on that.
	IsUnseen bool

	// IsAtQueue is set if it goes to Redis or to a broker.
	IsAtQueue bool

	IsHandshake, IsHTTP, IsOneWay bool
	// Errors are those that a real server can give it.
	Errors []string
}

// Config describes the service.
type Config struct {
	// Operations is empty if the workload has none with names.
	Operations []application.Operation
	Pairs      []history.Pair

	// ComparesRows is false if there is no store to read.
	ComparesRows bool
	// IsStrict lets each difference fail, and not only damage.
	IsStrict      bool
	HasWorkers    bool
	HasInvariants bool

	// Limit is the time in which the service must have finished an operation after a fault.
	Limit time.Duration
	// Until is the time after which no try begins, and Cutoff that after which none is judged.
	Until, Cutoff time.Duration
	Seed          uint64
}

// Problem is a confirmed failure of one try.
type Problem struct {
	Round  Round
	Window string
	// Began is the start of the try, and Operations are its attempts.
	Began, Ended time.Duration
	Operations   []history.Operation

	IsCrash bool
	// Effect is nil if the rows show no damage.
	Effect *history.Effect
	// Duplicate is set if the only damage is a second object at a provider. It has a signature of its own.
	Duplicate *history.Repeat
	// Broken has the invariants that the try has broken.
	Broken map[string]Evaluation
	// Race is set if the try was one.
	Race *history.Race
	// Call is set if the try was one of a call, and Test if only a test has noticed it.
	Call *history.CallTry
	Test *history.FailedTest
}

// Result is the outcome of a stage, apart from its problems.
type Result struct {
	// Database has the differences that are only listed.
	Database history.Database
	// Planned has the names of all targets, and Tried those of the ones that a fault has hit.
	Planned, Tried []string
	// Left counts the plans that have not run.
	Left int
	// Untested is as in history.Sweep, and Rest estimates the time for it.
	Untested []string
	Rest     time.Duration
	// HasEnded is set if the cycle should run no further round, because it has failed or its cluster is of no use.
	HasEnded bool
}
