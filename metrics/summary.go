package metrics

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics/history"
)

// Summary is the result of a campaign, written to campaign-summary.json. docs/reference/schemas describes the fields.
type Summary struct {
	CampaignID     string    `json:"campaign_id"`
	AIMemoryGitRef string    `json:"ai_memory_git_ref"`
	CompletedAt    time.Time `json:"completed_at"`
	OverallPass    bool      `json:"overall_pass"`

	Service    Service        `json:"service,omitzero"`
	Lab        string         `json:"lab,omitempty"` // where the nodes ran, such as sandbox or plain
	Schema     string         `json:"schema"`
	Format     int            `json:"format,omitempty"`
	WrittenBy  string         `json:"written_by,omitempty"` // the build that ran the campaign
	StartedAt  time.Time      `json:"started_at"`
	DurationS  float64        `json:"duration_s"`
	Verdict    Verdict        `json:"verdict"`
	Reasons    []string       `json:"reasons"` // why the verdict is not a pass
	Stopped    string         `json:"stopped"` // why the campaign ended early; empty if it did not
	Planned    int            `json:"planned"` // cycles
	Faults     []FaultSummary `json:"faults"`  // in the order given by the user
	SeededLoss *SeededLoss    `json:"seeded_loss,omitempty"`
	// LossControl is the result of the same control if the campaign has run it of its own accord.
	LossControl *SeededLoss  `json:"loss_control,omitempty"`
	Config      any          `json:"config"`
	Decision    string       `json:"decision,omitempty"` // of the sequential test
	Gates       []GateResult `json:"gates"`

	// Subjects has the parts of those Reasons that are about a fault or a gate.
	Subjects []Reason `json:"reason_subjects,omitempty"`

	Guarantees []GuaranteeSummary `json:"guarantees,omitempty"` // those that the system states, by name
	Notes      []string           `json:"notes,omitempty"`      // what the campaign did not test, and statements that would explain a failure
	Excused    map[string]int     `json:"excused,omitempty"`    // by Excuse.What
	Search     *SearchSummary     `json:"search,omitempty"`     // nil if the schedules were named

	// NotesByKind repeats those Notes that have a kind.
	NotesByKind map[NoteKind][]string `json:"notes_by_kind,omitempty"`

	Assertions []history.Assertion `json:"assertions,omitempty"` // inside the service, of all cycles

	Database *DatabaseComparison `json:"database,omitempty"` // of all cycles
	Races    *RaceSummary        `json:"races,omitempty"`    // likewise

	ErrorsWithoutFault map[string]ServerErrors `json:"errors_without_fault,omitempty"` // by operation

	StarvedRepeats int           `json:"starved_repeats,omitempty"` // of all cycles
	Unconfirmed    []Unconfirmed `json:"unconfirmed,omitempty"`

	Failures      []Failure      `json:"failures,omitempty"` // the worst and clearest first, and known ones last
	Known         []KnownSummary `json:"known,omitempty"`
	LongestOutage *CycleOutage   `json:"longest_outage,omitempty"`

	Program     string       `json:"program,omitempty"` // that a replay ran, for people
	Replay      *Repetition  `json:"replay,omitempty"`  // nil unless the campaign replays a failure
	Regressions []Repetition `json:"regressions,omitempty"`

	BrokenGuarantees []string `json:"broken_guarantees,omitempty"`
	Weakness         string   `json:"weakness,omitempty"` // a guarantee that the system does not claim

	HasOneCopy bool `json:"-"` // no cycle had two nodes that hold the same data

	Times                         // over all faults
	LossClaim `json:"loss_claim"` // over all faults
}

// Service names the system under test. Empty fields are unknown.
type Service struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"` // as its program prints it
}

// String returns the name and the version, without repeating the name.
func (s Service) String() string {
	switch {
	case s.Version == "":
		return s.Name
	case strings.HasPrefix(strings.ToLower(s.Version), strings.ToLower(s.Name)+" "):
		return s.Version
	}
	return s.Name + " (" + s.Version + ")"
}

// FaultSummary summarizes the cycles of one fault.
type FaultSummary struct {
	Totals
	Fault     string  `json:"fault"`
	FaultSpec string  `json:"fault_spec"`
	Verdict   Verdict `json:"verdict"`
	Planned   int     `json:"planned"` // cycles
	Cycles    Tally   `json:"cycles"`
	Uncovered int     `json:"uncovered"` // inconclusive cycles whose only problem is that the fault affected too few writes
	Acked     int     `json:"acked"`
	Lost      int     `json:"lost"` // acknowledged writes that are on no node

	KnownCycles int `json:"known_cycles,omitempty"` // of the failed cycles, those with only known failures; Checks and Times omit them
	KnownLost   int `json:"known_lost,omitempty"`   // of Lost, the writes of those cycles

	ConvergenceBound *float64 `json:"convergence_bound"` // the least one of all cycles; null if none is known
	MidWrite         int      `json:"mid_write"`         // cycles in which the fault caught a write in flight
	MinContained     *int     `json:"min_contained"`     // the fewest writes of a cycle that began and ended during the fault
	DurationS        float64  `json:"duration_s"`        // sum over its cycles
	Times

	WorstCycle      int            `json:"worst_cycle"`      // a cycle with the worst verdict; 0 if all passed
	DuplicateCycles []int          `json:"duplicate_cycles"` // the first MaxKeys cycles with several records
	Checks          []CheckSummary `json:"checks"`

	LossClaim `json:"loss_claim"`

	LegacyBound float64 `json:"legacy_convergence_bound"` // see LegacyTotals

	Probes       WriteCount            `json:"probes,omitzero"`          // writes beyond the planned ones
	WritesByNode map[string]WriteCount `json:"writes_by_node,omitempty"` // planned ones and probes

	Family  string        `json:"family,omitempty"`  // of the workload; empty for rows
	Control bool          `json:"control,omitempty"` // its cycles had no fault on purpose
	Roles   history.Roles `json:"-"`                 // for the names of nodes

	Limits []string `json:"limits,omitempty"` // how the fault differs from the real event; sorted
	// Points are the functions and calls at which faults hit the worst cycle, if it failed.
	Points []string `json:"points,omitempty"`
}

// MarshalJSON writes null for the numbers about rows if the workload has none.
func (f FaultSummary) MarshalJSON() ([]byte, error) {
	type fields FaultSummary // without this method
	if f.Family == "" {
		return json.Marshal(fields(f))
	}
	var lost *int
	if f.CountsLosses() {
		lost = &f.Lost
	}
	return json.Marshal(struct {
		fields
		Lost        *int     `json:"lost"`
		LegacyBound *float64 `json:"legacy_convergence_bound"`
	}{fields: fields(f), Lost: lost})
}

// Deciding returns Cycles without those that have only known failures.
func (f FaultSummary) Deciding() Tally {
	cycles := f.Cycles
	cycles.Fail -= f.KnownCycles
	return cycles
}

// CountsLosses reports whether the workload has a checker that counts lost writes.
func (f FaultSummary) CountsLosses() bool { return lossChecker(f.Family) != "" }

// IsControl reports whether the campaign had only cycles without faults.
func (s Summary) IsControl() bool {
	return len(s.Faults) > 0 && !slices.ContainsFunc(s.Faults, func(f FaultSummary) bool { return !f.Control })
}

// Checked returns the sum of Record.Checked. Lost counts among these writes.
func (f FaultSummary) Checked() int { return f.Acked + f.Probes.OK }

// IsLossKnown reports whether the number of lost writes is known. Records of the earlier harness do not have it.
func (f FaultSummary) IsLossKnown() bool {
	return f.Acked == 0 || f.Lost > 0 || slices.ContainsFunc(f.Checks, func(c CheckSummary) bool {
		return c.Checker == lossChecker(f.Family) && c.Cycles.Pass+c.Cycles.Fail > 0
	})
}

// Totals are sums over cycles.
type Totals struct {
	TotalCycles       int `json:"total_cycles"`
	TotalWrites       int `json:"total_writes"`
	TotalOK           int `json:"total_ok"`
	TotalQuorumNotMet int `json:"total_quorum_not_met"`
	TotalFail         int `json:"total_fail"`
}

// LegacyTotals is the summary that an earlier harness wrote for each fault, for programs that still read it.
type LegacyTotals struct {
	Totals
	// ConvergenceBound compares row counts instead of identities. It can exceed 1, because rows of
	// unacknowledged writes count.
	ConvergenceBound float64 `json:"convergence_bound"`
}

// LegacyTotals returns the summary in the format of the earlier harness.
func (f FaultSummary) LegacyTotals() LegacyTotals { return LegacyTotals{f.Totals, f.LegacyBound} }

// CheckSummary summarizes the findings of one checker.
type CheckSummary struct {
	Checker       string   `json:"checker"`
	Gating        int      `json:"gating"`         // cycles whose verdict it decided
	GatingVerdict Verdict  `json:"gating_verdict"` // its worst verdict in these cycles; a pass if there are none
	Cycles        Tally    `json:"cycles"`         // all cycles by its verdict
	Verdict       Verdict  `json:"verdict"`        // its worst verdict
	ExampleCycles []int    `json:"example_cycles"` // the first MaxKeys cycles with that verdict; empty for a pass
	Reason        string   `json:"reason"`         // in the first of them
	Keys          int      `json:"keys"`           // affected keys of all cycles that failed
	ExampleKeys   []string `json:"example_keys"`   // the first MaxKeys of them

	Guarantee string `json:"guarantee,omitempty"` // that a failure breaks
	Rank      int    `json:"rank,omitempty"`      // as in Finding
}

// Tally counts cycles by verdict.
type Tally struct {
	Pass         int `json:"pass"`
	Fail         int `json:"fail"`
	Error        int `json:"error"`
	Inconclusive int `json:"inconclusive"`
}

func (t *Tally) counter(v Verdict) *int {
	switch v {
	case Pass:
		return &t.Pass
	case Fail:
		return &t.Fail
	case Error:
		return &t.Error
	}
	return &t.Inconclusive
}

// Add counts a verdict.
func (t *Tally) Add(v Verdict) { *t.counter(v)++ }

// Count returns the number of cycles with a verdict.
func (t Tally) Count(v Verdict) int { return *t.counter(v) }

// Worst returns the worst verdict that was counted, or Inconclusive if there is none.
func (t Tally) Worst() Verdict {
	for _, v := range []Verdict{Fail, Error, Inconclusive, Pass} {
		if t.Count(v) > 0 {
			return v
		}
	}
	return Inconclusive
}
