package history

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"chaosctl/internal/stdlib/each"
)

// NodeName returns the identifier of a node in records and file names. People read Roles.Label.
func NodeName(node int) string { return "node" + strconv.Itoa(node) }

// Guarantees are the guarantees of a system. Other properties are checked and reported too, but do not
// decide the verdict.
type Guarantees struct {
	Durable      bool `json:"durable"`                 // an acknowledged write is on the disks of at least Quorum nodes
	Convergent   bool `json:"convergent"`              // connected nodes end up with equal contents
	CatchesUp    bool `json:"catches_up"`              // a node that was away gets the changes that it missed
	MergesFields bool `json:"merges_fields,omitempty"` // concurrent updates of different fields of a row both survive
	Bounded      bool `json:"bounded"`                 // memory, files and disk space do not grow much faster than the data
	Linearizable bool `json:"linearizable,omitempty"`  // each key behaves as one register (Herlihy and Wing, 1990)
	// ReadYourWrites: a client finds its own writes on every node.
	ReadYourWrites bool `json:"read_your_writes,omitempty"`
	// SurvivesStop: a service that is not Durable still keeps its acknowledged changes when it is asked to shut down.
	SurvivesStop bool `json:"survives_stop,omitempty"`
	// Unsynced: a write may be acknowledged before it is on a disk, so a power cut may remove it.
	Unsynced bool `json:"unsynced,omitempty"`
	// ManualFailover: no other node takes over from a killed primary, so changes and replication may wait for its return.
	ManualFailover bool `json:"manual_failover,omitempty"`
	// StaleReads: a node may pass a write on, acknowledge it, and answer a read before its own copy has it.
	StaleReads bool `json:"stale_reads,omitempty"`
	// RestartAfterDiskError: after an error of its disk, a node may refuse requests until it is restarted. The harness does that.
	RestartAfterDiskError bool `json:"restart_after_disk_error,omitempty"`
	// DetectsCorruption: a node whose files are damaged repairs them or stops serving, and never shows wrong data.
	DetectsCorruption bool `json:"detects_corruption,omitempty"`
	// RejoinsAfterDataLoss is set if the user has stated that a node with an empty or older disk returns without an operator.
	RejoinsAfterDataLoss bool `json:"rejoins_after_data_loss,omitempty"`

	AtLeastOnce bool `json:"at_least_once,omitempty"` // a queue delivers each acknowledged message until a consumer acknowledges it
	ExactlyOnce bool `json:"exactly_once,omitempty"`  // the same, and never after that
	Ordered     bool `json:"ordered,omitempty"`       // it first delivers the messages of each producer in their order
}

// Has reports whether a word of --guarantees is promised, and whether it is such a word.
func (g Guarantees) Has(word string) (isPromised, isKnown bool) {
	isPromised, isKnown = map[string]bool{
		"durable": g.Durable, "converges": g.Convergent, "catches-up": g.CatchesUp, "merges-fields": g.MergesFields,
		"bounded": g.Bounded, "linearizable": g.Linearizable, "read-your-writes": g.ReadYourWrites,
		"at-least-once": g.AtLeastOnce || g.ExactlyOnce, "exactly-once": g.ExactlyOnce, "ordered": g.Ordered,
		"detects-corruption": g.DetectsCorruption, "survives-stop": g.SurvivesStop,
	}[word]
	return isPromised, isKnown
}

// Expectations holds the settings that a verdict depends on.
type Expectations struct {
	Nodes           int           `json:"nodes"`                       // size of the cluster
	Quorum          int           `json:"quorum"`                      // copies of an acknowledged write, including the coordinator's
	Writes          int           `json:"writes"`                      // planned operations
	Workload        string        `json:"workload"`                    // its name; empty means unique inserts
	Threshold       float64       `json:"threshold"`                   // least convergence bound that passes, 0 to 1
	SettleLimit     time.Duration `json:"settle_limit"`                // how long nodes may take to become equal
	MaxRecovery     time.Duration `json:"max_recovery"`                // how long the recovery from a fault may take; 0 for no limit
	Guarantees      Guarantees    `json:"guarantees"`                  //
	RequireMidWrite bool          `json:"require_mid_write"`           // a write must be in flight when the fault is injected, and get no answer
	MinContained    int           `json:"min_contained"`               // operations that must begin and end during the fault
	MinOverlapping  int           `json:"min_overlapping"`             // operations that must overlap the fault
	Family          string        `json:"family,omitempty"`            // of the workload; empty means Rows
	ProbeRate       float64       `json:"probe_rate,omitempty"`        // probes per second and node; 0 if clients stopped after the planned operations
	Control         bool          `json:"control,omitempty"`           // the cycle has no fault on purpose
	Isolation       Isolation     `json:"isolation,omitempty"`         // that the family Transactions is checked for
	Routed          bool          `json:"routed,omitempty"`            // drivers choose the nodes, so no single node owes an answer
	Generated       bool          `json:"generated,omitempty"`         // the search wrote the schedule, so a fault may find no target
	Sharded         bool          `json:"sharded,omitempty"`           // a node holds and lists only a part of the keys
	ReadsSingleKeys bool          `json:"reads_single_keys,omitempty"` // a reading of a node asks it for each written key
}

// Traits say how a system is built, where that changes how it is tested or judged. They travel as one value from system.Kind to the
// cycle, the clients, the workload and the history.
type Traits struct {
	Routed  bool // a driver chooses the node of a request
	Sharded bool // a node holds and lists only its own keys
	// ReadsSingleKeys means that the service has no list, so that a reading of a node asks it for each written key.
	ReadsSingleKeys bool
}

// SetTraits stores each trait in the field of its name.
func (e *Expectations) SetTraits(t Traits) {
	e.Routed = t.Routed
	e.Sharded = t.Sharded
	e.ReadsSingleKeys = t.ReadsSingleKeys
}

// Rows is the family of workloads that write rows under keys, and compare the rows of all nodes.
const Rows = "rows"

// WorkloadFamily returns the family of the workload.
func (e Expectations) WorkloadFamily() string { return cmp.Or(e.Family, Rows) }

// Exit is the end of a node's process before the teardown of the cycle.
type Exit struct {
	Node        int           `json:"node"`
	At          time.Duration `json:"at"`
	Expected    bool          `json:"expected"`                // a signal from the harness ended it
	OutOfMemory bool          `json:"out_of_memory,omitempty"` // the kernel killed it because the host had no memory left
	Status      string        `json:"status"`                  // such as "signal: killed"

	// Of a node with a restart policy that ended by itself:
	Supervised bool `json:"supervised,omitempty"` // the policy restarts it
	LeftDown   bool `json:"left_down,omitempty"`  // the policy does not

	// Of a process that ended by itself or never became ready, if its last output says why:
	Message string `json:"message,omitempty"`
	Frame   string `json:"frame,omitempty"` // the innermost function of the program itself
	// FormerMessage is the line of a stack that stands for the message in the alias of the crash.
	FormerMessage string `json:"former_message,omitempty"`
	// FormerFrame is the function of a library that stands for Frame in that alias.
	FormerFrame string `json:"former_frame,omitempty"`
}

// Restart is the restart of a killed node on its own data. The node stays cut off from the others
// until it has been read once, unless it needs them to start.
type Restart struct {
	Node     int           `json:"node"`
	Signaled time.Duration `json:"signaled,omitempty"` // a fault that restarts the node itself told it to end; else 0
	Started  time.Duration `json:"started"`
	Ready    time.Duration `json:"ready"`            // it accepted requests, or Never
	Rejoined time.Duration `json:"rejoined"`         // it could reach the other nodes again, or Never
	Joined   bool          `json:"joined,omitempty"` // it could reach the others from the start
	Error    string        `json:"error,omitempty"`  // why it did not become ready
	// TimedOut is set if the wait for the node ended before the start did.
	TimedOut bool `json:"timed_out,omitempty"`
	// BySupervisor is set if another program started the node. Ready is then Never if chaosctl stopped it again, or did not wait for it.
	BySupervisor bool `json:"by_supervisor,omitempty"`
	// Patient is set if chaosctl repeats the restart after each exit until the recovery limit is over.
	Patient bool `json:"patient,omitempty"`
}

// IntegrityCheck is the result of checking the database file of a stopped node.
type IntegrityCheck struct {
	Node   int    `json:"node"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail,omitempty"` // the damage, in the words of the database
}

// CrashLine is a line of a node's log that reports a panic, a fatal error or a damaged database.
type CrashLine struct {
	Node int    `json:"node"`
	Line string `json:"line"`

	Damage bool `json:"damage,omitempty"` // it reports damaged data, which no fault excuses
	// The node wrote the line between these times. Both are 0 if that is unknown.
	From  time.Duration `json:"from,omitempty"`
	Until time.Duration `json:"until,omitempty"`

	// As in Exit, from the lines around it. Only the first crash line between From and Until has them.
	Message     string `json:"message,omitempty"`
	Frame       string `json:"frame,omitempty"`
	FormerFrame string `json:"former_frame,omitempty"`
}

// LeaderReport is the answer of a system that was asked for its leader.
type LeaderReport struct {
	At   time.Duration `json:"at"`
	Node int           `json:"node"` // -1 if it named none
}

// Stall is an interval in which other work on the host kept a node or the clients waiting for a CPU.
type Stall struct {
	From  time.Duration `json:"from"`
	Until time.Duration `json:"until"`
	Delay time.Duration `json:"delay"` // the longest run-queue delay of one of them, at most the interval
}

// StageInterval is the time that a stage of the cycle took.
type StageInterval struct {
	Name  string        `json:"name"`
	Began time.Duration `json:"began"`
	Ended time.Duration `json:"ended"`
}

// History holds everything that is known about one cycle. All times count from the start of the cycle on
// one monotonic clock. Encode writes it; its JSON lacks operations and observations.
type History struct {
	Expectations    Expectations     `json:"expectations"`
	Namespace       string           `json:"namespace"`                  // the main namespace
	OtherNamespaces []string         `json:"other_namespaces,omitempty"` // further namespaces that were written to
	Operations      []Operation      `json:"-"`
	FaultWindows    []FaultWindow    `json:"fault_windows"`
	Observations    []Observation    `json:"-"`
	Invariants      []Invariant      `json:"invariants,omitempty"`
	Drivers         []Driver         `json:"drivers,omitempty"`
	Values          []Value          `json:"values,omitempty"` // of rows: the short ones, or all for the checkers of users
	Exits           []Exit           `json:"exits"`
	Restarts        []Restart        `json:"restarts"`
	Stages          []StageInterval  `json:"stages"`
	Integrity       []IntegrityCheck `json:"integrity,omitempty"` // empty if no file was checked
	CrashLines      []CrashLine      `json:"crash_lines,omitempty"`
	Assertions      []NodeAssertions `json:"assertions,omitempty"`
	Usage           []ResourceUsage  `json:"usage,omitempty"`       // in the order of time
	HostErrors      []string         `json:"host_errors,omitempty"` // host problems that make every finding unreliable: disk full, out of memory
	Errors          []string         `json:"errors,omitempty"`      // errors of the harness itself
	Interrupted     bool             `json:"interrupted,omitempty"` // the cycle was ended early
	Roles           Roles            `json:"roles,omitempty"`
	Writers         []int            `json:"writers,omitempty"`         // the nodes that accept changes; empty if the system has a leader
	PrecededBy      []Attempt        `json:"preceded_by,omitempty"`     // what ran on the same cluster before, in order
	Checkers        []string         `json:"checkers,omitempty"`        // that judge the cycle; empty means the built-in ones
	Leaders         []LeaderReport   `json:"leaders,omitempty"`         // in the order of time
	Stalls          []Stall          `json:"stalls,omitempty"`          // in the order of time
	Unstated        []string         `json:"unstated,omitempty"`        // the keys, such as stale_reads, that the description could add
	Advice          string           `json:"advice,omitempty"`          // of the adapter, about another key that may explain a failure
	OtherWorkloads  []string         `json:"other_workloads,omitempty"` // as in system.Kind
	Rereads         []Reread         `json:"rereads,omitempty"`
	Liveness        []LivenessCheck  `json:"liveness,omitempty"` // in the order of time; empty without probes
	// Refusals has the results of the control for operations that the service has kept refusing after a fault.
	Refusals []Refusal `json:"refusals,omitempty"`
	// Unlisted has a sample of the acknowledged keys that no final list shows, if single reads have found all of that sample.
	Unlisted []string `json:"unlisted,omitempty"`
	// ShowedWarmUp is set if a node has listed the write of the warm-up.
	ShowedWarmUp bool `json:"showed_warm_up,omitempty"`
	// ListsAtLeader is set if followers refused to be read in full before any fault, so that the leader was read in their place.
	ListsAtLeader bool `json:"lists_at_leader,omitempty"`
	// UnrecognizedMiss is set if the description's read did not recognize a missing key before any fault.
	UnrecognizedMiss *UnrecognizedMiss `json:"unrecognized_miss,omitempty"`
	// ResponseChecks has the results of the conditions expect and always of the clients' requests.
	ResponseChecks []ResponseCheck `json:"response_checks,omitempty"`
	// RepeatsLoad is set if the cycle repeats its load after a rise of resource usage. Otherwise each rise counts as a leak.
	RepeatsLoad bool `json:"repeats_load,omitempty"`
	// Checkout is the name of the folder with the description. Messages may have it, and signatures must not.
	Checkout string `json:"checkout,omitempty"`
	// Output holds the unusual lines of the logs of a failed cycle, in the order of time. It decides no verdict.
	Output []OutputLine `json:"output,omitempty"`
	// Requests holds the requests between the roles of a failed cycle, in the order of time. It decides no verdict. A long cycle lacks
	// the older ones that were undisturbed.
	Requests []Request `json:"requests,omitempty"`
	// EarlierPeaks holds, by resource, the samples at which rises ended in earlier cycles on the same cluster.
	EarlierPeaks map[string][]ResourceUsage `json:"earlier_peaks,omitempty"`
	// Database is set if the cycle has compared the changes of operations with undisturbed ones.
	Database *Database `json:"database,omitempty"`
	// Providers is set if an external role has accepted changes of operations.
	Providers *Providers `json:"providers,omitempty"`
	// Sweep is set if the cycle has chosen its own rounds, or is one try of such a cycle.
	Sweep *Sweep `json:"sweep,omitempty"`
	// Suite is set by the workload Calls.
	Suite *Suite `json:"suite,omitempty"`
}

// HasRows reports whether the workload is of the family Rows.
func (h *History) HasRows() bool { return h.Expectations.WorkloadFamily() == Rows }

// IsControl reports whether the cycle has no fault on purpose. A fault that happened anyway is judged like any other.
func (h *History) IsControl() bool { return h.Expectations.Control && len(h.FaultWindows) == 0 }

// ObservationsAt returns the observations of a stage in the order they were made.
func (h *History) ObservationsAt(stage Stage) []Observation {
	return each.Filter(h.Observations, func(o Observation) bool { return o.Stage == stage })
}

// LastObservationsAt returns the last observation of each node at a stage, ordered by node. If the cycle had the stage several
// times, only the last time counts.
func (h *History) LastObservationsAt(stage Stage) []Observation {
	began := time.Duration(0)
	for _, s := range h.Stages {
		if s.Name == string(stage) {
			began = s.Began
		}
	}
	last := map[int]Observation{}
	for _, o := range h.Observations {
		if o.Stage == stage && o.Began >= began {
			last[o.Node] = o
		}
	}
	return each.Map(slices.Sorted(maps.Keys(last)), func(node int) Observation { return last[node] })
}

// Acked returns the acknowledged writes in the order of their index. Deletes and reads are left out.
func (h *History) Acked() []Operation {
	return each.Filter(h.Operations, func(op Operation) bool { return op.Kind == Write && op.Outcome == OK })
}

// RejoinedAt returns when a restarted node could last reach the other nodes again, or Never.
func (h *History) RejoinedAt(node int) time.Duration {
	for _, r := range slices.Backward(h.Restarts) {
		if r.Node == node {
			return r.Rejoined
		}
	}
	return Never
}
