package crashcommand

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/sys/confine"
	"chaosctl/internal/sys/durable"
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

	Verdict      metrics.Verdict `json:"verdict"`
	Reason       string          `json:"reason,omitempty"`
	Ending       string          `json:"ending"` // of the command, such as "exit status 1"
	HasSucceeded bool            `json:"succeeded"`
	CheckEnding  string          `json:"check_ending,omitempty"`
	DurationMS   float64         `json:"duration_ms"`

	Damage      []Damage `json:"damage,omitempty"`
	Unsynced    []string `json:"unsynced,omitempty"` // the files from which a power cut has taken something
	TornAppends []string `json:"torn_appends,omitempty"`
	Calls       []Call   `json:"calls,omitempty"`
	Output      []string `json:"output,omitempty"`
	CheckOutput []string `json:"check_output,omitempty"`

	state          durable.State
	stopped        []confine.Violation
	doubt          string // why it cannot pass
	wasCutShort    bool   // chaosctl has killed it after a milder fault
	hasHung        bool   // its first process was killed at a limit
	hasFailedCheck bool
	hasHungCheck   bool
}

func newPoint(c candidate, calls []Call) Point {
	p := Point{Number: c.number, Fault: c.fault, IsEnd: c.call == len(calls), FreeBytes: c.room * blockSize, state: c.state}
	if !p.IsEnd {
		p.Address = calls[c.call].address
	}
	if c.fault == PowerCut {
		p.Keeps = map[durable.State]string{
			durable.OnlySynced: "only what was synced", durable.WithMetadata: "names but no unsynced data",
			durable.WithLastWrite: "the last write but no earlier one", durable.Torn: "some sectors",
		}[c.state]
	}
	return p
}

// FaultTitle returns the name of a fault for people.
func FaultTitle(fault string) string {
	return cmp.Or(map[string]string{CtrlC: "Ctrl-C", DiskFull: "full disk", PowerCut: "power cut"}[fault], fault)
}

// Moment says when the fault came.
func (p Point) Moment() string {
	text := fmt.Sprint("before the ", p.Call)
	if p.IsEnd {
		text = "after the command has ended"
	} else if p.Fault == CtrlC || p.Fault == DiskFull {
		text = fmt.Sprint("at the ", p.Call)
	}
	if p.Keeps != "" {
		text += ", keeping " + p.Keeps
	}
	return text
}

func (p *Point) observe(x *execution, loss durable.Loss) {
	hit := slices.IndexFunc(x.calls, func(c Call) bool { return c.IsHit })
	if hit >= 0 {
		p.Call = x.calls[hit]
	} else {
		hit = len(x.calls)
	}
	p.Calls = slices.Clone(x.calls[max(0, hit-callsBefore):min(len(x.calls), hit+1+callsAfter)])
	p.Ending = x.ending()
	p.HasSucceeded = x.hasSucceeded()
	p.hasHung = x.hasHung
	p.Output = x.Output
	p.stopped = x.Violations
	inCopy := func(files ...string) (names []string) {
		for _, file := range files {
			if path := filepath.Join(x.space.root, file); confine.Contains(x.space.copy.Dir, path) {
				names = append(names, x.space.nameOf(path))
			}
		}
		return names
	}
	for _, change := range loss.Changes {
		p.Unsynced = append(p.Unsynced, inCopy(change.File)...)
	}
	slices.Sort(p.Unsynced)
	p.Unsynced = slices.Compact(p.Unsynced)
	p.TornAppends = inCopy(loss.TornAppends...)
	p.doubt = loss.Blindness
	if kept := inCopy(loss.Kept...); len(kept) > 0 {
		p.doubt = "the disk model cannot explain or undo a change of " + someOf(kept)
	}
}

func (p *Point) observeCheck(x *execution) {
	p.CheckEnding = x.ending()
	p.CheckOutput = x.Output
	p.hasFailedCheck = !x.hasSucceeded()
	p.hasHungCheck = x.hasHung
	p.stopped = append(p.stopped, x.Violations...)
}

// judge derives the verdict from the observations. It never blames the command for a stopped change or a time limit.
func (p *Point) judge(v *versions) {
	problem := p.problem(v)
	p.Verdict = metrics.Inconclusive
	switch {
	case len(p.stopped) > 0:
		p.Reason = stoppedReason(p.stopped)
	case p.hasHungCheck:
		p.Reason = "the check has " + p.CheckEnding + "; --timeout gives it more time"
	case problem != "" && p.wasCutShort:
		p.Reason = "the command went on after the fault until chaosctl killed it (see --timeout); then " + problem
	case problem != "":
		p.Verdict = metrics.Fail
		p.Reason = problem
	case p.doubt != "":
		p.Reason = p.doubt
	default:
		p.Verdict = metrics.Pass
		p.Reason = ""
	}
}

// problem says how the rule is broken, or returns "".
func (p *Point) problem(v *versions) string {
	if p.hasFailedCheck {
		text := "the check fails (" + p.CheckEnding + ")"
		if p.HasSucceeded {
			text = "the command reported success, and " + text
		}
		for _, line := range slices.Backward(p.CheckOutput) {
			if line = strings.TrimSpace(line); line != "" {
				return fmt.Sprintf("%s: %.200s", text, line)
			}
		}
		return text
	}
	for _, d := range p.Damage {
		if p.CheckEnding == "" && !d.IsNew && !v.varying[d.File] {
			return d.String()
		}
	}
	return ""
}
