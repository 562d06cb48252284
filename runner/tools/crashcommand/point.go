package crashcommand

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/confine"
	"chaosctl/metrics"
)

// The calls that a point keeps around its fault.
const (
	callsBefore = 10
	callsAfter  = 4
)

// Point is one fault, and its result.
type Point struct {
	Number    int     `json:"point"` // from 1, in the order of time
	Fault     string  `json:"fault"`
	Address   Address `json:"address,omitzero"`
	Call              // at which the fault came
	IsEnd     bool    `json:"at_end,omitempty"`     // the power is cut after the command
	Keeps     string  `json:"keeps,omitempty"`      // what survives a power cut
	FreeBytes int64   `json:"free_bytes,omitempty"` // of a full disk, when the command starts

	// A point in a database has these in place of a call:
	Request  string `json:"request,omitempty"`
	Commit   int    `json:"commit,omitempty"`   // the number of the commit that the request is, or precedes
	IsAfter  bool   `json:"after,omitempty"`    // the database has carried the request out
	IsCancel bool   `json:"canceled,omitempty"` // it has canceled the request halfway

	Verdict      metrics.Verdict `json:"verdict"`
	Reason       string          `json:"reason,omitempty"`
	Ending       string          `json:"ending"` // of the command, such as "exit status 1"
	HasSucceeded bool            `json:"succeeded"`
	CheckEnding  string          `json:"check_ending,omitempty"`
	RerunEnding  string          `json:"rerun_ending,omitempty"`
	DurationMS   float64         `json:"duration_ms"`

	Problems []Problem `json:"problems,omitempty"` // of a point that fails, the new ones first
	IsKnown  bool      `json:"known,omitempty"`    // all its problems are, so it does not fail the sweep
	Notes    []string  `json:"notes,omitempty"`

	Damage      []Damage `json:"damage,omitempty"`
	Differences []string `json:"differences,omitempty"` // of the database from that of undisturbed runs
	Unsynced    []string `json:"unsynced,omitempty"`    // the files from which a power cut has taken something
	TornAppends []string `json:"torn_appends,omitempty"`
	Calls       []Call   `json:"calls,omitempty"`
	Output      []string `json:"output,omitempty"`
	CheckOutput []string `json:"check_output,omitempty"`
	RerunOutput []string `json:"rerun_output,omitempty"`

	planned        candidate
	states         []fileState
	lost           map[string]string // the reasons, by the file that had the content
	wrongModes     map[string]string // likewise
	unsaved        []input
	incomplete     []string // new files
	rerun          *rerun   // nil if the command has not run again
	stopped        []confine.Violation
	refused        []string // the servers that only the runs of this point have missed
	doubt          string   // why it cannot pass
	wasCutShort    bool     // chaosctl has killed it after a milder fault
	hasHung        bool     // its first process was killed at a limit
	hasFailedCheck bool
	hasHungCheck   bool
}

func newPoint(c candidate) *Point {
	p := &Point{
		Number: c.number, Fault: c.fault, IsEnd: c.address == nil, FreeBytes: c.room * blockSize, Commit: c.commit, IsAfter: c.isAfter,
		IsCancel: c.isCancel, planned: c,
	}
	if !p.IsEnd {
		p.Address = *c.address
	}
	if c.commit > 0 {
		p.Request = c.address.Call
	}
	if c.fault == powerCut {
		p.Keeps = map[durable.State]string{
			durable.OnlySynced: "only what was synced", durable.WithMetadata: "names but no unsynced data",
			durable.WithLastWrite: "the last write but no earlier one", durable.Torn: "some sectors",
			durable.WithOverwrites: "overwritten data but no new length",
		}[c.state]
	}
	return p
}

// FaultTitle returns the name of a fault for people.
func FaultTitle(fault string) string {
	titles := map[string]string{
		ctrlC: "Ctrl-C", DiskFull: "full disk", diskError: "failed sync", powerCut: "power cut",
		lostConnection: "disconnect", serverError: "server error",
	}
	return cmp.Or(titles[fault], fault)
}

// Moment says when the fault came.
func (p Point) Moment() string {
	switch {
	case p.IsCancel:
		return fmt.Sprintf("halfway through commit %d, %q, which runs CONCURRENTLY and is canceled", p.Commit, p.Request)
	case p.Fault == serverError:
		return fmt.Sprintf("at %q, for commit %d", p.Request, p.Commit)
	case p.IsAfter:
		return fmt.Sprintf("after commit %d, %q", p.Commit, p.Request)
	case p.Request != "":
		return fmt.Sprintf("before commit %d, %q", p.Commit, p.Request)
	}
	text := fmt.Sprint("before the ", p.Call)
	if p.IsEnd {
		text = "after the command has ended"
	} else if p.Fault != kill && p.Fault != powerCut {
		text = fmt.Sprint("at the ", p.Call)
	}
	if p.Keeps != "" {
		text += ", keeping " + p.Keeps
	}
	return text
}

// observeCalls keeps the call that the fault has hit, and its neighbors.
func (p *Point) observeCalls(calls []Call) {
	hit := slices.IndexFunc(calls, func(c Call) bool { return c.IsHit })
	if hit >= 0 {
		p.Call = calls[hit]
	} else {
		hit = len(calls)
	}
	p.Calls = slices.Clone(calls[max(0, hit-callsBefore):min(len(calls), hit+1+callsAfter)])
}

// observe notes the result of the run with the fault.
func (s *sweep) observe(p *Point, x *execution) {
	p.Ending = x.ending()
	p.HasSucceeded = x.hasSucceeded()
	p.hasHung = x.hasHung
	p.Output = x.Output
	s.addRun(p, x)
}

func (s *sweep) observeRerun(p *Point, x *execution) {
	p.RerunEnding = x.ending()
	p.RerunOutput = x.Output
	s.addRun(p, x)
}

// checkAfter runs the user's check, if there is one, on the state that a point has left.
func (s *sweep) checkAfter(ctx context.Context, p *Point) error {
	if s.task.Check == "" {
		return nil
	}
	x, err := s.runCheck(ctx, p.HasSucceeded, nil)
	if err != nil {
		return err
	}
	p.CheckEnding = x.ending()
	p.CheckOutput = x.Output
	p.hasFailedCheck = !x.hasSucceeded()
	p.hasHungCheck = x.hasHung
	s.addRun(p, x)
	return nil
}
