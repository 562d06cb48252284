package crashpoints

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/files/private"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/crashpoints/crashnode"
)

// sweep stores the recording of a cycle, and sends the steps from which Report.Add derives the result of the command crash-points.
type sweep struct {
	task   Task
	runner *cycle.Runner
	ownDir string // to remove at the end; empty in a sandbox, which takes its files along

	coverage Coverage // as last sent
}

// workDir is the same for each use of a recording, because services store their own paths.
func (s *sweep) workDir(place lab.Kind) string {
	if place.HasPrivateMounts() {
		return "/run/chaosctl-crash-points"
	}
	s.ownDir = filepath.Join(s.task.Dir, private.WorkFolder, "crash-points")
	// The folder of a killed run must go first. If either step fails, the start of the node reports that.
	_ = os.RemoveAll(s.ownDir)
	_ = runner.CreateWork(s.task.Campaign, s.task.Dir)
	return s.ownDir
}

func (s *sweep) begin(recorded recording, trials int, limit string) error {
	if !s.task.IsRepeat {
		if err := writeRecording(s.task, recorded); err != nil {
			return err
		}
	}
	coverage := Coverage{Total: len(recorded.list(s.task.For > 0)), Flushes: recorded.FlushCount() - 1, Writes: recorded.ackedInLoad()}
	coverage.AllWrites = len(recorded.History.Acked())
	coverage.Disk = history.DriveDisk
	if recorded.IsModelled() {
		coverage.Disk = history.ModelDisk
	}
	coverage.Limit = strings.Trim(limit+"; "+recorded.Omission, "; ")
	coverage.LiveTotal = len(recorded.trials(s.task))
	coverage.LivePlanned = trials
	coverage.Skipped = len(recorded.list(false)) - coverage.Total
	for _, o := range recorded.Operations {
		coverage.Operations = append(coverage.Operations, o.Operation)
	}
	s.coverage = coverage
	return s.emit(event.StepStarted, coverage)
}

// checkOutside looks for data that no crash point takes, and notes it in the record and among the limits of the report.
func (s *sweep) checkOutside(ctx context.Context, control cycle.Runner, record *metrics.Record) error {
	control.Emit = func(event.Event) {}
	file := control.FindUnsyncedOutside(ctx, []int{0})
	if file == "" {
		return nil
	}
	note := fmt.Sprintf("synced is not tested: a restarted node read %q, which it wrote outside {{.Dir}} and never synced", file)
	record.Notes = append(record.Notes, note)
	s.coverage.Limit = strings.TrimPrefix(s.coverage.Limit+"; "+note, "; ")
	return s.emit(event.StepStarted, s.coverage)
}

func (s *sweep) report(p Point, crash crashnode.Crash, took time.Duration) error {
	if p.Skipped != "" {
		p.Verdict = metrics.Inconclusive
		return s.emit(event.StepFinished, p)
	}
	p.LacksOperations = crash.LacksOperations
	p.Verdict = crash.Verdict
	p.Findings = crash.Findings
	p.Acknowledged = crash.Acknowledged
	p.Unsynced = crash.Unsynced
	p.TornAppends = crash.TornAppends
	p.NeedsTornAppend = crash.NeedsTornAppend
	p.SectorsKept = crash.Loss.Kept
	p.SectorsLost = crash.Loss.Lost
	p.DurationMS = metrics.Milliseconds(took)
	var err error
	if p.Verdict != metrics.Pass {
		p.Log = filepath.Join(s.task.Dir, fmt.Sprintf("point-%d.log", p.Number))
		err = s.writeLog(p.Log, crash)
	}
	return errors.Join(err, s.emit(event.StepFinished, p))
}

// finish gives a result the log of its point, which the sandbox would take along, and the reason why the points ended early.
func (s *sweep) finish(ctx context.Context, result *cycle.Result, decisive crashnode.Crash, err error) {
	if ctx.Err() != nil { // the shard reports the interruption
		err = nil
	}
	if s.ownDir != "" {
		err = errors.Join(err, os.RemoveAll(s.ownDir))
	}
	if len(decisive.Log) > 0 {
		dir := s.runner.LogDir(result.Record.Cycle)
		err = errors.Join(err, private.MkdirAll(dir, private.FolderMode), s.writeLog(filepath.Join(dir, history.NodeName(0)+".log"), decisive))
	}
	if reason, isReason := errors.AsType[*event.StopReason](err); isReason {
		result.StopReason = reason
	} else if err != nil {
		result.StopReason = &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
	}
}

func (s *sweep) writeLog(path string, crash crashnode.Crash) error {
	return private.WriteFile(path, []byte(s.runner.Redactor.Text(string(crash.Log))))
}

func (s *sweep) emit(kind event.Type, value any) error {
	s.runner.Heartbeat.Advance()
	step, err := json.Marshal(secret.Fields(s.runner.Redactor, value))
	if err == nil {
		s.runner.Emit(event.Event{Type: kind, Step: step})
	}
	return err
}
