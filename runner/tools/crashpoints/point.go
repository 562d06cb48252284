package crashpoints

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/schedule"
	"chaosctl/runner/tools/crashpoints/crashnode"
)

// Point is one fault at one moment, and its result.
type Point struct {
	Number int  `json:"point"` // from 1, in the order of time; the live points follow the others
	Flush  int  `json:"flush"` // that the crash interrupts, or else the next one, from 1; 0 for a live point
	IsTorn bool `json:"torn"`
	// Keeps says what survives without a sync at a point that is not torn: "metadata", "last write", which includes that, or "overwrites".
	Keeps   string `json:"keeps,omitempty"`
	IsStart bool   `json:"during_start,omitempty"`
	IsEnd   bool   `json:"at_end,omitempty"` // it comes after the last write of its phase, and interrupts no flush
	Near    string `json:"near,omitempty"`   // a rare operation

	Fault string          `json:"fault,omitempty"` // power_cut, kill, stop, disk_error or disk_full
	Phase crashplan.Phase `json:"phase,omitempty"`
	Call  string          `json:"call,omitempty"` // that fails, or was about to run
	File  string          `json:"file,omitempty"` // with * for numbers and ids

	// A live point has a run of the node for itself.
	IsLive  bool             `json:"live,omitempty"`
	Variant string           `json:"variant,omitempty"` // which of those calls
	IsShort bool             `json:"short,omitempty"`   // the write stores half of its bytes before the error
	Ending  crashplan.Ending `json:"ending,omitempty"`
	Skipped string           `json:"skipped,omitempty"` // why it was not checked

	Verdict      metrics.Verdict   `json:"verdict"`
	Acknowledged int               `json:"acknowledged"` // writes that had to survive
	SectorsKept  int               `json:"cached_sectors_kept"`
	SectorsLost  int               `json:"cached_sectors_lost"`
	DurationMS   float64           `json:"duration_ms"`
	Findings     []metrics.Finding `json:"findings,omitempty"`
	Log          string            `json:"log,omitempty"`

	Unsynced []history.UnsyncedFile `json:"unsynced,omitempty"` // of a point that fails

	TornAppends     []string `json:"torn_appends,omitempty"`      // the files
	NeedsTornAppend bool     `json:"needs_torn_append,omitempty"` // the point fails, and passes with whole appends

	LacksOperations bool `json:"lacks_operations,omitempty"` // that an application had acknowledged

	moment crashnode.Moment
	state  durable.State
	trial  *crashnode.Trial // of a live point
	cost   time.Duration    // the same
}

func pointAt(m crashnode.Moment, state durable.State) Point {
	return Point{
		Flush: m.Flush + 1, IsStart: m.Phase == crashplan.Start, IsEnd: m.IsEnd, IsTorn: state == durable.Torn,
		Keeps: map[durable.State]string{durable.WithMetadata: "metadata", durable.WithLastWrite: "last write", durable.WithOverwrites: "overwrites"}[state],
		Fault: m.Fault(state), Phase: m.Phase, Call: m.Name, File: m.File, moment: m, state: state,
	}
}

func pointOf(t crashnode.Trial) Point {
	return Point{
		Fault: t.Kind, Phase: t.Phase, Call: t.Name, File: t.File,
		IsLive: true, Variant: t.Variant, IsShort: t.IsShort, Ending: t.Ending, trial: &t,
	}
}

// withEnding returns a point whose failure needs no error, but only the fault of its ending. Without a fault, it returns the same point.
func (p Point) withEnding(fault string) Point {
	if fault != "" {
		p.Fault = fault
		p.IsShort = false
	}
	return p
}

// needs reports whether the history of a point has a kind of fault.
func (p Point) needs(kind string) bool {
	isAfterStop := p.Phase == crashplan.Stop || p.Phase == crashplan.Reopening
	cutsPower := p.IsLive && p.trial.CutsPower
	switch kind {
	case p.Fault:
		return true
	case schedule.CrashPointFault:
		return cutsPower
	case schedule.KillPointFault:
		endsWithKill := p.IsLive && !cutsPower && p.Ending != crashplan.Stops
		return endsWithKill || p.Phase == crashplan.Recovery || p.Phase == crashplan.LaterLoad || isAfterStop && !p.IsLive
	case "stop":
		return isAfterStop || p.Ending == crashplan.Stops
	}
	return false
}

func (p Point) isError() bool { return crashplan.Errno(p.Fault) != 0 }

func (p Point) call() crashplan.Call {
	if p.trial != nil {
		return p.trial.Call
	}
	return p.moment.Call
}

// String names the fault and its moment, as in "point 7 (kill before rename of state.tmp, during the recovery)".
func (p Point) String() string {
	parts := []string{faultWords(p.Fault) + " " + p.place()}
	if p.IsEnd && p.Phase == crashplan.Stop && p.Fault != schedule.CrashPointFault {
		parts[0] = p.place()
	}
	add := func(text string, applies bool) {
		if applies {
			parts = append(parts, text)
		}
	}
	add(p.Variant, p.Variant != "")
	add("after half of its bytes", p.IsShort)
	add("during the "+string(p.Phase), !p.IsEnd)
	add("near "+p.Near, p.Near != "" && !p.IsEnd && (p.Phase == crashplan.Load || p.Phase == crashplan.LaterLoad))
	add("torn", p.IsTorn)
	add("keeps "+p.Keeps, p.Keeps != "")
	add("whole", p.Fault == schedule.CrashPointFault && !p.IsTorn && p.Keeps == "")
	add("then the node "+string(p.Ending), p.isError())
	return fmt.Sprintf("point %d (%s)", p.Number, strings.Join(parts, ", "))
}

func faultWords(fault string) string {
	if fault == crashplan.DiskFull {
		return "full disk"
	}
	return strings.ReplaceAll(fault, "_", " ")
}

func (p Point) place() string {
	call := p.Call
	if p.File == "." {
		call += " of the directory"
	} else if p.File != "" {
		call += " of " + p.File
	}
	switch {
	case p.IsEnd && p.Phase == crashplan.Load:
		return "after the last write"
	case p.IsEnd:
		return "after the " + string(p.Phase)
	case p.Call == "":
		return fmt.Sprint("in flush ", p.Flush)
	case p.isError():
		return "at " + call
	case p.Ending != "":
		return "after " + call
	}
	return "before " + call
}

// hasLostWrite reports whether the node came back without an acknowledged write.
func (p Point) hasLostWrite() bool {
	return p.LacksOperations || p.fails(metrics.AckedLostCheck, "lost_update")
}

func (p Point) fails(checkers ...string) bool {
	return slices.ContainsFunc(p.Findings, func(f metrics.Finding) bool {
		return f.Verdict == metrics.Fail && slices.Contains(checkers, f.Checker)
	})
}
