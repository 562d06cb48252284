package metrics

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/internal/input/storedfile"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
	"chaosctl/metrics/profile"
)

// Schema names the kind of the JSON files of a campaign.
const Schema = storedfile.Schema

// ErrSchema means that a record or a summary has an unknown schema or a newer format.
var ErrSchema = storedfile.ErrUnsupported

// Record is one line of chaos-report.jsonl: the result of one cycle. docs/reference/schemas describes the fields. The
// first ten keys and their order are fixed, because programs for an earlier harness read them.
type Record struct {
	Cycle            int      `json:"cycle"`
	Fault            string   `json:"fault"` // the name given by the user
	Writes           int      `json:"writes"`
	OK               int      `json:"ok"`
	QuorumNotMet     int      `json:"quorum_not_met"`
	Fail             int      `json:"fail"`              // all other writes, so that writes = ok + quorum_not_met + fail
	CountNode0       *int     `json:"count_node0"`       // rows after the first settling; null if the node was dead or unreadable
	CountNode1       *int     `json:"count_node1"`       //
	CountNode2       *int     `json:"count_node2"`       //
	ConvergenceBound *float64 `json:"convergence_bound"` // null if nothing was acknowledged or a live node could not be read

	Schema       string                `json:"schema"`
	Format       int                   `json:"format,omitempty"` // of the build that judged the cycle
	Campaign     string                `json:"campaign"`
	Namespace    string                `json:"namespace"`
	Seed         string                `json:"seed"`
	StartedAt    time.Time             `json:"started_at"`
	DurationMS   float64               `json:"duration_ms"`
	Attempts     int                   `json:"attempts"`              // the record describes the last one
	PrecededBy   []history.Attempt     `json:"preceded_by,omitempty"` // what ran on the same cluster before, in order
	Roles        history.Roles         `json:"roles,omitempty"`
	FaultSpec    string                `json:"fault_spec"`
	Unknown      int                   `json:"unknown"` // of fail: writes that may have taken effect
	Codes        map[string]int        `json:"codes"`
	FaultWindows []history.FaultWindow `json:"fault_windows"`

	Verdict   Verdict   `json:"verdict"`
	Flags     []string  `json:"flags"`
	Findings  []Finding `json:"findings"`
	Acked     int       `json:"acked"`      // acknowledged writes that no delete may have undone
	LostAcked []string  `json:"lost_acked"` // the first MaxKeys of them that are on no node

	SettleLimitMS    float64                        `json:"settle_limit_ms"`
	ConvergeMS       map[string]*float64            `json:"converge_ms"` // by node; null if it did not converge
	ReconnectMS      *float64                       `json:"reconnect_ms"`
	LiveNodes        []string                       `json:"live_nodes"`    // alive at the first settling
	MissingAcked     map[string]int                 `json:"missing_acked"` // by live node
	ExtraUnacked     map[string]int                 `json:"extra_unacked"` // by live node
	FinalCounts      []NodeCount                    `json:"final_counts"`
	ResourceUsage    []history.ResourceUsage        `json:"resource_usage"`
	StagesMS         map[string]float64             `json:"stages_ms"`
	LatencyByOutcome map[string]Latency             `json:"latency_by_outcome"`
	LatencyByPhase   map[history.Phase]PhaseLatency `json:"latency_by_phase"`
	FaultCoverage    *FaultCoverage                 `json:"fault_coverage"`
	QuorumTimeoutMS  float64                        `json:"quorum_timeout_ms"`
	Decisions        []string                       `json:"decisions"`
	HarnessError     *string                        `json:"harness_error"`
	Interrupted      bool                           `json:"interrupted"`

	Family  string `json:"family,omitempty"`  // of the workload; empty for history.Rows. Otherwise, fields about rows are null or empty
	Control bool   `json:"control,omitempty"` // the cycle had no fault on purpose
	Sharded bool   `json:"sharded,omitempty"` // the count of a node covers only its own rows

	Probes       *WriteCount           `json:"probes,omitempty"` // writes beyond the planned ones; nil if clients sent none
	WritesByNode map[string]WriteCount `json:"writes_by_node"`   // planned ones and probes
	Guarantees   map[string]Exercise   `json:"guarantees"`       // those that the system states
	Liveness     *Liveness             `json:"liveness,omitempty"`
	Notes        []string              `json:"notes,omitempty"`      // about the way in which the cycle ran, for the summary
	WrittenBy    string                `json:"written_by,omitempty"` // the build that ran the cycle
	Host         string                `json:"host,omitempty"`       // of the worker that ran the cycle; empty without workers
	Excuses      []Excuse              `json:"excuses,omitzero"`
	Outage       *Outage               `json:"outage"` // the longest one; null if no write met or followed a fault

	// UnexpectedResponses has the requests with successful responses that broke their expect.
	UnexpectedResponses []history.ResponseCheck `json:"unexpected_responses,omitempty"`

	// Suite is set if the cycle has run a test suite with faults at its calls.
	Suite *history.Suite `json:"suite,omitempty"`

	// Sweep is as in history.History.
	Sweep *history.Sweep `json:"sweep,omitempty"`
	// Database is set if the cycle has compared the changes of operations with undisturbed ones.
	Database *DatabaseComparison `json:"database,omitempty"`
	Races    *RaceSummary        `json:"races,omitempty"`

	// Counts has the rows of every node after the first settling, with those of probes. It is nil if count_node0 to 2 say the same.
	Counts []*int `json:"settled_counts,omitempty"`

	// Known has the campaign's entries that match a failure of the cycle. They do not change its verdict.
	Known []KnownFailure `json:"known,omitempty"`

	Operations map[string]OperationCount `json:"operations,omitempty"` // of an application, by name
	// WithoutFault counts the requests of each operation before the first fault of the cluster.
	WithoutFault map[string]ServerErrors `json:"without_fault,omitempty"`

	Generated bool     `json:"generated,omitempty"` // the search or a reproducer gave FaultSpec; Fault is the kind of its first fault
	Purpose   Purpose  `json:"purpose,omitempty"`
	Reached   []string `json:"reached,omitempty"` // as in history.CycleInfo

	Profile *profile.Profile `json:"profile,omitempty"` // if the search has observed the service in this cycle
	Fit     *profile.Fit     `json:"fit,omitempty"`     // the options that a survey has added to FaultSpec
	Targets profile.Targets  `json:"targets,omitzero"`

	Assertions []history.Assertion `json:"assertions,omitempty"` // inside the service, of all nodes

	StarvedRepeats int `json:"starved_repeats,omitempty"` // as in history.CycleInfo

	// UnconfirmedFailure is the title of a failure for which the cycle was running again when it was interrupted.
	UnconfirmedFailure string `json:"unconfirmed_failure,omitempty"`

	Symptoms []Symptom `json:"failures,omitzero"` // as stored; Failures also serves records without them

	Diagnoses []Diagnosis `json:"-"` // see WithDiagnoses
}

// IsSpoiled reports whether an interrupt, the host or the harness has kept a cycle from judging the service. A resumed campaign runs such
// a cycle again. A failed cycle is never spoiled.
func (r Record) IsSpoiled() bool {
	hasError := r.Verdict == Error || r.HarnessError != nil
	return r.Verdict != Fail && (r.Interrupted || hasError || IsOnlyStarved(r.Findings))
}

// WriteCount counts writes and deletes.
type WriteCount struct {
	Writes int `json:"writes"`
	OK     int `json:"ok"`
}

func (c WriteCount) plus(other WriteCount) WriteCount {
	return WriteCount{c.Writes + other.Writes, c.OK + other.OK}
}

// Checked returns the number of acknowledged writes that checkers looked for, including probes.
func (r Record) Checked() int {
	if r.Probes == nil {
		return r.Acked
	}
	return r.Acked + r.Probes.OK
}

// ConvergenceTime returns how many milliseconds the slowest node took to converge. It returns false if a node never
// did.
func (r Record) ConvergenceTime() (ms float64, converged bool) {
	for _, took := range r.ConvergeMS {
		if took == nil {
			return 0, false
		}
		ms = max(ms, *took)
	}
	return ms, len(r.ConvergeMS) > 0
}

// NodeCount is the number of rows of a node at the end of the cycle.
type NodeCount struct {
	Node     string  `json:"node"`
	Rows     *int    `json:"rows"` // null if the node could not be read
	Error    *string `json:"error"`
	Pages    int     `json:"pages"`
	PageSize int     `json:"page_size"`
}

// NewRecord summarizes a cycle. The history may be incomplete: unknown values become null or are left out.
func NewRecord(info history.CycleInfo, h *history.History, verdict Verdict, findings []Finding) Record {
	r := NewRecordWithoutHistograms(info, h, verdict, findings)
	r.LatencyByPhase = latencyByPhase(h)
	return r
}

// NewRecordWithoutHistograms is a faster NewRecord, whose LatencyByPhase has only the numbers of operations.
func NewRecordWithoutHistograms(info history.CycleInfo, h *history.History, verdict Verdict, findings []Finding) Record {
	x := model.New(h)
	lost, _ := lostWrites(findings)
	r := Record{
		Cycle: info.Cycle, Fault: info.Fault,

		Schema: Schema, Format: storedfile.Format, Campaign: info.Campaign, Namespace: h.Namespace, Seed: info.Seed,
		StartedAt: info.StartedAt.UTC(), DurationMS: Milliseconds(info.Duration),
		Attempts: info.Attempts, PrecededBy: h.PrecededBy, Roles: h.Roles, FaultSpec: info.FaultSpec,
		Codes:        map[string]int{},
		FaultWindows: append([]history.FaultWindow{}, h.FaultWindows...),

		Verdict: verdict, Findings: append([]Finding{}, findings...),
		LostAcked: append([]string{}, lost...), Symptoms: []Symptom{},

		SettleLimitMS:    Milliseconds(h.Expectations.SettleLimit),
		ConvergeMS:       map[string]*float64{},
		ReconnectMS:      reconnectTime(x),
		LiveNodes:        []string{},
		MissingAcked:     map[string]int{},
		ExtraUnacked:     map[string]int{},
		FinalCounts:      []NodeCount{},
		ResourceUsage:    lastUsage(h),
		Decisions:        append([]string{}, info.Decisions...),
		StagesMS:         map[string]float64{},
		LatencyByOutcome: latencyByOutcome(h.Operations),
		LatencyByPhase:   countByPhase(h),
		QuorumTimeoutMS:  Milliseconds(info.QuorumTimeout),
		Interrupted:      h.Interrupted,
		Control:          h.IsControl(),
		Outage:           LongestOutage(h),
		Generated:        h.Expectations.Generated, Reached: info.Reached, Assertions: assertionsOf(h),
		StarvedRepeats: info.StarvedRepeats,
	}
	r.countWrites(h)
	r.Liveness = livenessOf(h)
	r.WithoutFault = errorsWithoutFault(x)
	r.Notes = append(limitsOf(x), listedRepeats(h)...)
	if h.Suite != nil {
		r.Suite = h.Suite
		r.Notes = append(r.Notes, h.Suite.Notes...)
	}
	r.UnexpectedResponses = unexpectedResponses(h)
	r.Database = databaseComparisonOf(h, info.Cycle)
	r.Races = racesOf(h)
	r.Sweep = h.Sweep
	if h.HasRows() {
		r.measureRows(x)
	} else {
		r.Family, r.Acked, r.Operations = h.Expectations.Family, r.OK, countOperations(x)
	}
	for _, s := range h.Stages {
		r.StagesMS[s.Name] += Milliseconds(s.Ended - s.Began)
	}
	if len(h.FaultWindows) > 0 {
		r.FaultCoverage = new(MeasureFaultCoverage(h))
	}
	if len(h.Errors) > 0 {
		text := strings.Join(h.Errors, "; ")
		r.HarnessError = &text
	}
	r.Flags, r.Guarantees, r.Excuses = flags(x, &r), exercises(x, findings), excuses(x)
	if verdict == Fail {
		r.Symptoms = symptomsOf(model.New(h.WithoutDamage()), decidingFindings(r))
		return r
	}
	for i := range r.FaultWindows {
		r.FaultWindows[i].Unsynced = nil // a search has thousands of harmless ones
		r.FaultWindows[i].Calls = nil
	}
	return r
}

// lastUsage returns the last resource usage of each node.
func lastUsage(h *history.History) []history.ResourceUsage {
	last := []history.ResourceUsage{}
	for _, u := range h.Usage {
		if i := slices.IndexFunc(last, func(other history.ResourceUsage) bool { return other.Node == u.Node }); i >= 0 {
			last[i] = u
		} else {
			last = append(last, u)
		}
	}
	return last
}

// countWrites counts writes and deletes by outcome and by status code.
func (r *Record) countWrites(h *history.History) {
	r.WritesByNode = map[string]WriteCount{}
	if h.Expectations.HasProbes() {
		r.Probes = &WriteCount{}
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Kind == history.Read {
			continue
		}
		one, node := WriteCount{Writes: 1, OK: countIf(op.Outcome == history.OK)}, history.NodeName(op.Node)
		r.WritesByNode[node] = r.WritesByNode[node].plus(one)
		if op.Probe {
			if r.Probes != nil {
				*r.Probes = r.Probes.plus(one)
			}
			continue
		}
		r.Writes++
		code := "none"
		if op.Code != 0 {
			code = strconv.Itoa(op.Code)
		}
		r.Codes[code]++
		switch {
		case op.Outcome == history.OK:
			r.OK++
		case op.QuorumNotMet:
			r.QuorumNotMet++
		default:
			r.Fail++
			r.Unknown += countIf(op.Outcome == history.Unknown)
		}
	}
}
