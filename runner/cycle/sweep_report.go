package cycle

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/faults/proxy"
	"chaosctl/internal/files/private"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle/behaviour"
	"chaosctl/runner/cycle/output"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
	"chaosctl/runner/sweep"
)

// maxKeptLog is the end of a log that the record of a failed try keeps, in bytes.
const maxKeptLog = 1 << 20

// Report implements sweep.Service.
//
// A sweep runs hundreds of tries in one cycle, and goes on after a failed one. So it gives that try a record of its own, whose history is
// an excerpt: one round, its operations and its evidence. The ordinary checkers judge that, and it is stored at once. Its schedule is
// the reproducer. Without a free number for such a record, the evidence stays in the history of the cycle, which then ends.
func (s *sweepStage) Report(ctx context.Context, p sweep.Problem) (goesOn bool) {
	p.Call, p.Test = secret.AllFields(s.plan.Redactor, p.Call), secret.AllFields(s.plan.Redactor, p.Test)
	if s.plan.Sweep == nil || len(s.plan.Sweep.Numbers) == 0 {
		s.editWindow(p.Window, func(w *history.FaultWindow) { blame(w, p) })
		s.rec.withHistory(func(h *history.History) { addEvidence(h, p, false) })
		return false
	}
	own := *s.plan
	own.number = s.plan.Sweep.Numbers[0]
	own.Schedule = schedule.Schedule{Name: p.Round.Fault.Name, Rounds: []schedule.Round{roundOf(p.Round)}, Options: s.plan.Schedule.Options}
	own.Sweep = nil
	rec := s.excerpt(&own, p)
	if rec.judge().verdict != metrics.Fail || ctx.Err() != nil { // A supervisor may have the permission to restart the node.
		return true
	}
	s.plan.Sweep.Numbers = s.plan.Sweep.Numbers[1:]
	s.plan.Sweep.Done = append(s.plan.Sweep.Done, p.Round.ID())
	s.reports.Wait()
	s.reports.Go(func() { s.publish(rec, p) }) // Reading the logs takes as long as a try.
	return true
}

func (s *sweepStage) publish(rec *recorder, p sweep.Problem) {
	rec.history.Output = s.outputOf(rec, p)
	result := rec.result()
	if err := s.keepLogs(rec); err != nil {
		result.Record.Notes = append(result.Record.Notes, fmt.Sprintf("the logs of a failed try were not kept: %v", err))
	}
	rec.emit(event.Event{Type: event.CycleFinished, Record: &result.Record, History: result.History})
}

// blame makes the window of a round show the race that has failed, which need not be its last one.
func blame(w *history.FaultWindow, p sweep.Problem) {
	switch {
	case p.Call != nil && p.Call.Result == history.CallRaced: // A double submit is known by its request, and not by its pair.
		w.Races = nil
	case p.Race != nil:
		w.Races = &history.Races{Last: *p.Race, Errors: w.Races.Errors}
	}
}

// addEvidence adds a problem to a history. Only an excerpt has no other fault after which an eventual invariant would get time again.
func addEvidence(h *history.History, p sweep.Problem, isExcerpt bool) {
	if p.Call != nil {
		h.Suite = &history.Suite{Calls: 1, Tries: []history.CallTry{*p.Call}, Failed: p.Test}
	}
	if p.Duplicate != nil {
		h.Providers = &history.Providers{Compared: 1, Repeats: []history.Repeat{*p.Duplicate}}
	} else if p.Effect != nil {
		h.Database.Effects = append(h.Database.Effects, *p.Effect)
	}
	for i, v := range h.Invariants {
		e, isBroken := p.Broken[v.Name]
		if isBroken && e.IsEventual {
			e.Waited = e.Began - p.Ended
		}
		if isBroken && (isExcerpt || !e.IsEventual) {
			h.Invariants[i].Evaluations = append(v.Evaluations, e.Evaluation)
		}
	}
}

// excerpt returns a recorder with the history of one try. It takes the exits of the nodes out of the history of the cycle.
func (s *sweepStage) excerpt(own *plan, p sweep.Problem) *recorder {
	rec := newRecorder(own, &behaviour.Known{})
	rec.started = s.rec.started
	h := &rec.history
	window := WindowID(own.number, 0)
	s.editWindow(p.Window, func(w *history.FaultWindow) { h.FaultWindows = []history.FaultWindow{*w} })
	w := &h.FaultWindows[0]
	w.ID = window
	w.Cleared = false
	blame(w, p)
	if hits := s.injections[p.Window].requests(); len(hits) > 0 {
		w.Requests = s.windows.public(hits)
	}
	if p.Effect != nil {
		p.Effect.Window = window
	}
	if p.Call != nil {
		p.Call.Window = window
	}
	h.Operations = p.Operations
	h.Expectations.Writes = h.Planned()
	h.Sweep = &history.Sweep{TryOf: s.plan.number}
	s.rec.withHistory(func(whole *history.History) {
		h.Namespace = whole.Namespace
		h.Writers = whole.Writers
		h.Stages = append(slices.Clone(whole.Stages), history.StageInterval{Name: history.LoadStage, Began: p.Began, Ended: s.rec.elapsed()})
		h.Liveness = slices.Clone(whole.Liveness[:min(1, len(whole.Liveness))])
		h.Restarts = each.Filter(whole.Restarts, func(r history.Restart) bool { return w.Killed && w.InjectStarted < r.Started && r.Started < p.Ended })
		if d := whole.Database; d != nil {
			h.Database = &history.Database{IsJudged: true, IsGuaranteed: d.IsGuaranteed, Except: d.Except}
		}
		for _, v := range whole.Invariants {
			if _, isBroken := p.Broken[v.Name]; isBroken {
				h.Invariants = append(h.Invariants, history.Invariant{Name: v.Name, Condition: v.Condition, Eventually: v.Eventually, Each: v.Each, At: v.At})
			}
		}
	})
	if p.IsCrash {
		s.moveCrashes(h)
	}
	addEvidence(h, p, true)
	until := max(p.Ended, w.Healed)
	logged := proxy.WithoutHandshakes(s.requests.since(time.Time{}))
	h.Requests = slices.DeleteFunc(s.requests.describe(logged), func(r history.Request) bool {
		return r.Sent > until || r.Sent < p.Began && (r.Outcome == "" || r.Ended < w.InjectStarted) // A worker may have waited for the job.
	})
	return rec
}

// moveCrashes also drops the liveness checks that have waited for a crashed node.
func (s *sweepStage) moveCrashes(excerpt *history.History) {
	exits, lines := len(s.rec.history.Exits), len(s.rec.history.CrashLines)
	s.nodes.recordExits()
	for _, e := range slices.Clone(s.rec.history.Exits[exits:]) {
		_ = s.faults.logs.scan(e.Node, s.nodes.node(e.Node)) // Without its log, the exit has no message.
	}
	s.rec.withHistory(func(whole *history.History) {
		excerpt.Exits = slices.Clone(whole.Exits[exits:])
		excerpt.CrashLines = slices.Clone(whole.CrashLines[lines:])
		whole.Exits = whole.Exits[:exits]
		whole.CrashLines = whole.CrashLines[:lines]
		for _, e := range excerpt.Exits {
			whole.Liveness = slices.DeleteFunc(whole.Liveness, func(c history.LivenessCheck) bool { return c.Ended > e.At })
		}
	})
}

// outputOf returns the unusual lines of a try. Those of later tries would hide them.
func (s *sweepStage) outputOf(rec *recorder, p sweep.Problem) []history.OutputLine {
	const logDelay = 100 * time.Millisecond
	selection := output.Selection{Start: rec.started, Redact: s.plan.Redactor.Text}
	selection.Until = rec.started.Add(rec.history.Stages[len(rec.history.Stages)-1].Ended)
	if p.Effect != nil || p.Call != nil && !p.IsCrash {
		selection.Until = rec.started.Add(p.Ended + logDelay)
	}
	selection.AddLogs(logsOf(s.plan.dir(), &rec.history), rec.started.Add(p.Began))
	return selection.Lines()
}

// keepLogs copies the logs, which the nodes still write.
func (s *sweepStage) keepLogs(rec *recorder) error {
	to := s.plan.LogDir(rec.plan.number)
	if err := private.MkdirAll(to, private.FolderMode); err != nil {
		return err
	}
	for _, log := range logsOf(s.plan.dir(), &rec.history) {
		text, err := os.ReadFile(log.Path)
		if len(text) > maxKeptLog {
			_, text, _ = bytes.Cut(text[len(text)-maxKeptLog:], []byte("\n"))
		}
		if err == nil {
			err = private.WriteFile(filepath.Join(to, filepath.Base(log.Path)), []byte(s.plan.Redactor.Text(string(text))))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
