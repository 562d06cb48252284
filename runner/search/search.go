package search

import (
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/schedule"
)

// Settings are stored with a campaign.
type Settings struct {
	Workloads []string `json:"workloads,omitempty"` // to draw from, the most general one first; none for that of the campaign
	Resizes   bool     `json:"resizes,omitempty"`   // some clusters may have LargeCluster nodes
	Heavy     bool     `json:"heavy,omitempty"`     // some cycles may have more clients, and large bursts
	Elastic   bool     `json:"elastic,omitempty"`   // more clusters run while processors are idle
	Gentle    bool     `json:"gentle,omitempty"`    // each cycle has one fault, on one node
	Replayed  []string `json:"replayed,omitempty"`  // the schedules of one cluster, in place of new ones

	// Surveys makes the search open with a cycle that measures the service. The next three fields say whether that measurement may
	// change the number of clients, the recovery limit, and the number of operations in a cycle.
	Surveys     bool `json:"surveys,omitempty"`
	FitsClients bool `json:"fits_clients,omitempty"`
	FitsLimits  bool `json:"fits_limits,omitempty"`
	KeepsWrites bool `json:"keeps_writes,omitempty"` // the user has chosen the operations of a cycle

	OtherWorkloads []string `json:"other_workloads,omitempty"` // those of the system, which get cycles of their own
	LargeWorkload  string   `json:"large_workload,omitempty"`  // with large values; empty if the workload is fixed

	Calls string `json:"calls,omitempty"` // OnlyCalls or AlsoCalls if it sweeps the calls of drivers

	Tuning string `json:"tuning,omitempty"` // see ParseTuning

	Tactics     []string `json:"tactics,omitempty"`      // those of TacticOffers that the campaign supports
	CrashPoints []string `json:"crash_points,omitempty"` // the faults for cycles with crash points; none if they do not suit

	Without []string `json:"without,omitempty"` // the kinds that the user has left out
	Waived  []string `json:"waived,omitempty"`  // the guarantees that the search need not test without those kinds
	Trusted []string `json:"trusted,omitempty"` // the names of the trusted roles, for the result
}

const (
	// OnlyCalls makes the sweep of a suite the whole search.
	OnlyCalls = "only"
	// AlsoCalls lets other cycles follow it.
	AlsoCalls = "also"
	// LargeCluster is the smallest size with two different majorities.
	LargeCluster = 5
	// MaxCycles is the length of the longest-lived clusters.
	MaxCycles = 24
)

// Config describes the campaign for which a Generator writes cycles.
type Config struct {
	Settings
	Seed   uint64
	For    time.Duration
	Cycles int // the highest number of cycles; 0 for no limit

	Nodes, Quorum int
	Writes        int // per cycle, unless Heavy
	Concurrency   int
	IsRestless    bool // its load has a fixed rate or comes from drivers, so no operation can run alone
	ShowsNoLoss   bool // nothing reads its acknowledged changes back, so no cycle can test durability
	IsApplication bool // its invariants read every operation again
	Roles         history.Roles
	Guarantees    history.Guarantees
	MaxRecovery   time.Duration
	Known         []metrics.KnownFailure

	Kinds  []fault.Kind
	Offers []schedule.Schedule // those of Offers that the campaign supports; at least one
}

// The names of the activities, which are the first level of the table. Each of Settings.OtherWorkloads is an activity too.
const (
	observing        = "promises and profiles"
	findingFunctions = "coverage"
	onRoles          = "roles"
	onLinks          = "links"
	atSteps          = "steps"
	atRareSteps      = "rare steps"
	failingCalls     = "errors"
	atCrashPoints    = "crash points"
	atFunctions      = "functions"
	atActions        = "functions of actions"
	filling          = "fills"
	catchingUp       = "catch-up"
	overlapping      = "overlaps"
	waiting          = "long faults"

	atRequests        = "requests"
	emptyingPools     = "repeated requests"
	delayingRequests  = "slow requests"
	silencingRequests = "silent requests"
	atCallers         = "callers"
)
