package history

import (
	"slices"
	"strings"
	"time"
)

// Applications is the family of workloads that run the operations of an application. The ID of each is its name, and attempts with the
// same key are retries.
const Applications = "applications"

// Invariant is a promise of an application, with the responses to the request that checks it.
type Invariant struct {
	Name        string       `json:"name"`
	Condition   string       `json:"condition"`            // a jq program; empty if the request only has to succeed
	Eventually  bool         `json:"eventually,omitempty"` // otherwise it holds on every successful response
	Evaluations []Evaluation `json:"evaluations"`          // in the order of their ends

	Each string `json:"each,omitempty"` // the operation that it reads back, with one request for each acknowledged one
	At   string `json:"at,omitempty"`   // the role that it asks; empty for those that serve

	// Forgotten counts the acknowledged operations that a service without the guarantee durable has lost. It is 1 if the invariant
	// cannot name them.
	Forgotten int `json:"forgotten,omitempty"`
	// WaivedFor is a pair that breaks it even in a serial order. It has no evaluation from then on.
	WaivedFor *Pair `json:"waived_for,omitempty"`
	// IsSetAside is the same for damage that another cycle reports, and for a retry that the description does not have.
	IsSetAside bool `json:"set_aside,omitempty"`
}

// IsWaived reports whether the cycle has stopped evaluating it.
func (v Invariant) IsWaived() bool { return v.WaivedFor != nil || v.IsSetAside }

// Missing describes the operations that an Invariant could not read back.
type Missing struct {
	Count int      `json:"count"`
	Keys  []string `json:"keys"` // of the first ones
	// Unanswered counts those for which the service only reported an error of its own, with a status of 500 or more.
	Unanswered int `json:"unanswered,omitempty"`
	// Refused counts those whose request the service has declined, with a status such as 403 that does not say "not found".
	Refused int `json:"refused,omitempty"`
	// Surplus counts those whose response has too much: it would be right with a smaller number or a shorter list.
	Surplus int `json:"surplus,omitempty"`
}

// Evaluation is one check of an Invariant at one node.
type Evaluation struct {
	Node    int           `json:"node"`
	Began   time.Duration `json:"began"`
	Ended   time.Duration `json:"ended"`
	Final   bool          `json:"final,omitempty"` // the load had stopped
	Holds   bool          `json:"holds"`
	Detail  string        `json:"response,omitempty"` // its beginning; empty within a series of equal results
	Error   string        `json:"error,omitempty"`    // why there was no successful response
	Problem string        `json:"problem,omitempty"`  // why the condition could not be applied to one

	// Waited is set if an invariant that holds eventually has not held in time before a fault. The clients had paused for so long.
	Waited time.Duration `json:"waited,omitempty"`
	// Allowance is the time beyond the recovery limit that the workers need for their backlog. A shorter wait proves nothing.
	Allowance time.Duration `json:"allowance,omitempty"`

	// CaughtUp is set in a control for losses if it had just held for all operations since the loss, so that no wait could help.
	CaughtUp bool `json:"caught_up,omitempty"`

	// Excused is the time of the last permitted loss, or 0. The operations that had begun by then were in $unknown instead of $acked.
	Excused time.Duration `json:"excused,omitempty"`

	// Of an invariant with Each, whose Detail is the response for the first missing operation:
	Checked int      `json:"checked,omitempty"`
	Missing *Missing `json:"missing,omitempty"`
	// Tolerated counts the operations that it did not find, and that an undoing operation may or may not have removed.
	Tolerated int `json:"tolerated,omitempty"`

	// Offenders has the operations because of which an invariant without Each is broken, if those are known.
	Offenders *Missing `json:"offenders,omitempty"`

	// Of an invariant that joins the items of pages:
	Pages int `json:"pages,omitempty"`
	Items int `json:"items,omitempty"`
}

// IsBroken reports whether a response has contradicted the invariant.
func (e Evaluation) IsBroken() bool { return !e.Holds && e.Error == "" && e.Problem == "" }

// ReadsBack reports whether the invariant compares the service with the acknowledged operations.
func (v Invariant) ReadsBack() bool { return v.Each != "" || strings.Contains(v.Condition, "$acked") }

// MissesData reports whether an evaluation has found that acknowledged operations are gone, and not only that the service fails.
func (v Invariant) MissesData(e Evaluation) bool {
	return e.IsBroken() && v.ReadsBack() && (e.Missing == nil || e.Missing.Unanswered < e.Missing.Count)
}

// Violation returns the evaluation that contradicts the invariant, and the last one before it that held. Either may be nil. For one that
// holds eventually, only the last response of each node counts, or else the end of an earlier wait.
func (v Invariant) Violation() (broken, held *Evaluation) {
	for i, e := range v.Evaluations {
		isLater := func(other Evaluation) bool { return other.Node == e.Node && (other.Holds || other.IsBroken()) }
		if e.IsBroken() && (!v.Eventually || e.Final && !slices.ContainsFunc(v.Evaluations[i+1:], isLater)) {
			broken = &v.Evaluations[i]
			break
		}
		if e.IsBroken() && e.Waited > 0 && broken == nil {
			broken = &v.Evaluations[i]
		}
	}
	for i, e := range v.Evaluations {
		if broken != nil && e.Holds && e.Ended <= broken.Began && (held == nil || e.Node == broken.Node || held.Node != broken.Node) {
			held = &v.Evaluations[i]
		}
	}
	return broken, held
}
