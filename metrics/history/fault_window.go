package history

import (
	"encoding/json"
	"slices"
	"time"
)

// FaultWindow is the evidence of one fault: which nodes it hit, how, and when. Times of events
// that did not happen are Never.
type FaultWindow struct {
	ID            string           `json:"id"`                      // unique within the cycle
	Fault         string           `json:"fault"`                   // the fault with all its parameters
	Action        bool             `json:"action,omitempty"`        // it is maintenance, and no fault
	Nodes         []int            `json:"nodes"`                   // the nodes it hit
	Killed        bool             `json:"killed"`                  // those nodes are dead afterwards
	Disk          DiskState        `json:"disk,omitempty"`          // the contents of a killed node's disk afterwards
	DiskFailed    bool             `json:"disk_failed,omitempty"`   // the disks of those nodes returned errors: they may exit until they are restarted
	Starved       bool             `json:"starved,omitempty"`       // those nodes ran out of memory or file descriptors: they may exit until they are restarted
	Restarted     bool             `json:"restarted,omitempty"`     // the fault ended those nodes and started them again; it may leave some down
	Stopped       []int            `json:"stopped"`                 // nodes whose processes were stopped from ActiveFrom until HealStarted
	Isolated      []int            `json:"isolated"`                // nodes cut off from every peer, both ways, during the same time
	Groups        [][]int          `json:"groups,omitempty"`        // nodes that reached only each other, during the same time; nil if a fault separated none
	Planned       time.Duration    `json:"-"`                       // how long it should last; 0 for a kill
	UntilSettled  bool             `json:"until_settled,omitempty"` // it was to last longer than Planned: until the nodes had settled
	InjectStarted time.Duration    `json:"-"`                       // the injection began
	ActiveFrom    time.Duration    `json:"-"`                       // the effect was confirmed
	HealStarted   time.Duration    `json:"-"`                       // healing began
	Healed        time.Duration    `json:"-"`                       // healing was confirmed
	Effective     bool             `json:"effective"`               // the effect was observed, not merely requested
	Facts         map[string]int64 `json:"facts"`                   // measurements: pids, dropped packets, stopped threads
	Reason        string           `json:"reason,omitempty"`        // why the fault was not effective or not healed
	Limit         string           `json:"limit,omitempty"`         // how the fault differs from the real event; the same text in every cycle

	Held  bool              `json:"held,omitempty"`  // a thread of those nodes was held, which may have paused the others
	Point string            `json:"point,omitempty"` // where in its program the fault hit the node, such as "function main.commit"
	Drawn map[string]string `json:"drawn,omitempty"` // parameters that repeat a choice of the fault that the seed does not determine

	// Unsynced lists what a power cut has taken from the disks, the newest change first.
	Unsynced []UnsyncedFile `json:"unsynced,omitempty"`

	// Requests lists the first requests between nodes that the fault has hit, if it aims at some. The harness sets it.
	Requests []RequestHit `json:"requests,omitempty"`

	// PresentRequests names the requests on the fault's links if the one that it aims at has never come.
	PresentRequests []string `json:"present_requests,omitempty"`

	// Races is set if the fault has let two operations meet.
	Races *Races `json:"races,omitempty"`

	// Calls lists the first calls of each node that a fault of its disk has hindered.
	Calls []HinderedCall `json:"calls,omitempty"`

	// Settlings counts how often the cycle had waited for the nodes to agree before the round of the fault. The harness sets it.
	Settlings int `json:"settlings,omitempty"`

	// Alone is set if one operation ran alone under the fault. The harness sets it.
	Alone bool `json:"alone,omitempty"`
	// Cleared is set if the service served after such a round, and its invariants held. The harness sets it.
	Cleared bool `json:"cleared,omitempty"`
	// Touched lists the nodes without which the rest of the cluster is free of the fault. The harness sets it. Empty means all.
	Touched []int `json:"touched,omitempty"`

	// Guests lists the other nodes that mount a part of the disks that the fault has hit. They get their errors, and end when they lose
	// power or data. The harness sets it.
	Guests []int `json:"guests,omitempty"`
	// ReadOnlyGuests lists those of them that cannot write there. The harness sets it.
	ReadOnlyGuests []int `json:"read_only_guests,omitempty"`
}

// DisksCut is the fact of a FaultWindow that counts the nodes that lost everything they had not synced.
const DisksCut = "disks_cut"

// BytesFilled is the fact that counts the free space which a fault has taken. A node can see that without a failed write.
const BytesFilled = "bytes_filled"

// OperationsAffected is the fact that counts the calls and requests to a disk that a fault has made fail or wait.
const OperationsAffected = "operations_affected"

// ReadsFail is a fact of 1 if a fault makes reads from a disk fail.
const ReadsFail = "reads_fail"

// Weakened is a fact of 1 if the host lacks something for the full effect of a fault. The Limit of the window says what.
const Weakened = "weakened"

// TracedMS is the fact that says for how long a node was traced before its hold, or after its restart.
const TracedMS = "traced_ms"

// The facts of a fault that has changed the wall clock of its nodes.
const (
	ClockOffsetUS = "offset_us"
	ClockDriftUS  = "drift_us_per_s"
)

// RequestsDuplicated is the fact that counts the requests between nodes that a fault has delivered twice.
const RequestsDuplicated = "requests_duplicated"

// DiskState describes the contents of a killed node's disk.
type DiskState string

// The states of a disk. Only an intact one must hold the writes that the node acknowledged.
const (
	DiskIntact   DiskState = ""         // everything that was synced
	DiskReverted DiskState = "reverted" // an older copy
	DiskEmpty    DiskState = "empty"
	DiskCorrupt  DiskState = "corrupt" // some of its files are damaged
	DiskGone     DiskState = "gone"    // the node never returns
)

// GoneNodes returns the nodes that faults removed for good, and those that are lost to damaged files.
func (h *History) GoneNodes() []int {
	var gone []int
	for _, w := range h.FaultWindows {
		if w.Killed && w.Disk == DiskGone {
			gone = append(gone, w.Nodes...)
		}
	}
	for _, node := range h.CorruptedNodes() {
		if !slices.Contains(gone, node) && h.isLostToCorruption(node) {
			gone = append(gone, node)
		}
	}
	return gone
}

// MayExit reports whether a node may end by itself at a time, because it was starved or its disk returned errors. Many databases do that
// deliberately, because the result of a failed write is unknown. A restart after the heal ends this permission, unless the node's files
// are damaged. The harness restarts such a node; the verdict ends the excuse sooner. ReliesOnRestartUntil gives a further reason.
func (h *History) MayExit(node int, at time.Duration) bool {
	return h.CorruptedAt(node) <= at || slices.ContainsFunc(h.FaultWindows, func(w FaultWindow) bool {
		if w.InjectStarted <= at && at < h.ReliesOnRestartUntil(w, node) {
			return true
		}
		isHit := slices.Contains(w.Nodes, node) || slices.Contains(w.Guests, node)
		return w.allowsExit() && isHit && w.InjectStarted != Never && w.InjectStarted <= at &&
			!slices.ContainsFunc(h.Restarts, func(r Restart) bool {
				return r.Node == node && r.Started > max(w.InjectStarted, w.Healed) && r.Started < at
			})
	})
}

// AckWhileStopped returns an operation that a node acknowledged while the fault had supposedly
// stopped it, or nil. Such an operation proves that the fault had no effect.
func (h *History) AckWhileStopped(w FaultWindow) *Operation {
	if len(w.Stopped) == 0 || !w.HasInterval() {
		return nil
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome == OK && !op.Routed && op.ID != Pushed && slices.Contains(w.Stopped, op.Node) && op.ContainedIn(w.ActiveFrom, w.HealStarted) {
			return op
		}
	}
	return nil
}

// Unreachable lists nodes with which a node could not exchange packets from ActiveFrom until HealStarted.
func (w FaultWindow) Unreachable(node int) []int {
	unreachable := slices.Clone(w.Isolated)
	for _, group := range w.Groups {
		if !slices.Contains(group, node) {
			unreachable = append(unreachable, group...)
		}
	}
	return unreachable
}

// Label returns the fault after its Point, if it has one. Tables cut off the end of a long label.
func (w FaultWindow) Label() string {
	if w.Point == "" {
		return w.Fault
	}
	return "at " + w.Point + ": " + w.Fault
}

// IsHealed reports whether healing was confirmed.
func (w FaultWindow) IsHealed() bool { return w.Healed != Never }

// Meets reports whether the fault has acted at some time of [from, to].
func (w FaultWindow) Meets(from, to time.Duration) bool {
	return w.InjectStarted != Never && w.InjectStarted <= to && from <= max(w.InjectStarted, w.ActiveFrom, w.Healed)
}

// HasInterval reports whether the start and the end of the fault's effect are known.
func (w FaultWindow) HasInterval() bool {
	return w.Effective && w.ActiveFrom != Never && w.HealStarted != Never
}

// faultWindowJSON has times in milliseconds, and null for Never.
type faultWindowJSON struct {
	untimedFaultWindow
	PlannedMS       milliseconds `json:"planned_ms"`
	InjectStartedMS milliseconds `json:"inject_started_ms"`
	ActiveFromMS    milliseconds `json:"active_from_ms"`
	HealStartedMS   milliseconds `json:"heal_started_ms"`
	HealedMS        milliseconds `json:"healed_ms"`
}

type untimedFaultWindow FaultWindow // without its methods

// MarshalJSON writes times in milliseconds and Never as null.
func (w FaultWindow) MarshalJSON() ([]byte, error) {
	return json.Marshal(faultWindowJSON{
		untimedFaultWindow(w), milliseconds(w.Planned), milliseconds(w.InjectStarted), milliseconds(w.ActiveFrom),
		milliseconds(w.HealStarted), milliseconds(w.Healed),
	})
}

// UnmarshalJSON reads what MarshalJSON writes, to the nanosecond.
func (w *FaultWindow) UnmarshalJSON(text []byte) error {
	var j faultWindowJSON
	err := json.Unmarshal(text, &j)
	*w = FaultWindow(j.untimedFaultWindow)
	w.Planned, w.InjectStarted, w.ActiveFrom = time.Duration(j.PlannedMS), time.Duration(j.InjectStartedMS), time.Duration(j.ActiveFromMS)
	w.HealStarted, w.Healed = time.Duration(j.HealStartedMS), time.Duration(j.HealedMS)
	return err
}
