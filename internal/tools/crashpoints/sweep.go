package crashpoints

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"chaosctl/internal/input/secret"
	"chaosctl/internal/runner/cycle"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

// sweepDir is in the sandbox. It is the same for each use of a recording, because services store their own paths.
const sweepDir = "/run/chaosctl-crash-points"

// sweep stores the recording of a cycle, and sends the steps from which Report.Add derives the result of the command crash-points.
type sweep struct {
	task   Task
	runner *cycle.Runner
}

func (s *sweep) begin(recorded recording) error {
	if !s.task.IsRepeat && s.task.KeepsRecording() {
		if err := writeRecording(s.task.Dir, recorded); err != nil {
			return err
		}
	}
	coverage := Coverage{Total: len(recorded.list(s.task.For > 0)), Flushes: len(recorded.Disk.Flushes) - 1, Writes: len(recorded.History.Acked())}
	coverage.Skipped = len(recorded.list(false)) - coverage.Total
	for _, o := range recorded.Operations {
		coverage.Operations = append(coverage.Operations, o.Operation)
	}
	return s.emit(event.StepStarted, coverage)
}

func (s *sweep) report(p Point, crash cycle.Crash, took time.Duration) error {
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
func (s *sweep) finish(ctx context.Context, result *cycle.Result, decisive cycle.Crash, err error) {
	if ctx.Err() != nil { // the shard reports the interruption
		err = nil
	}
	if len(decisive.Log) > 0 {
		dir := s.runner.LogDir(result.Record.Cycle)
		err = errors.Join(err, os.MkdirAll(dir, 0o755), s.writeLog(filepath.Join(dir, history.NodeName(0)+".log"), decisive))
	}
	if reason, isReason := errors.AsType[*event.StopReason](err); isReason {
		result.StopReason = reason
	} else if err != nil {
		result.StopReason = &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
	}
}

func (s *sweep) writeLog(path string, crash cycle.Crash) error {
	return os.WriteFile(path, []byte(s.runner.Redactor.Text(string(crash.Log))), 0o644)
}

func (s *sweep) emit(kind event.Type, value any) error {
	step, err := json.Marshal(secret.Fields(s.runner.Redactor, value))
	if err == nil {
		s.runner.Emit(event.Event{Type: kind, Step: step})
	}
	return err
}
