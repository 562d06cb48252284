package runner

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"time"

	"chaosctl/internal/files/private"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/event"
)

// launch runs one try in a goroutine of its own, and sends its events to the run.
type launch struct {
	*try
	batch  *batch
	stop   <-chan struct{}
	events chan<- delivery
}

func (l launch) run(ctx context.Context, launcher Launcher) {
	next, err := l.relay(ctx, launcher)
	if err != nil {
		l.events <- delivery{from: l.try, err: err}
	}
	if l.AwaitsSequel { // the shard has died in its first cycle
		l.passOnSequel()
	}
	l.events <- delivery{from: l.try, hasEnded: true, next: next}
}

// relay returns the number of the first cycle that is left for another sandbox.
func (l launch) relay(ctx context.Context, launcher Launcher) (next int, err error) {
	events, err := launcher.Launch(ctx, l.Shard, l.stop)
	if err != nil {
		return l.Last + 1, err
	}
	started := time.Now()
	next = l.First
	var death event.Event
	for e := range events {
		switch e.Type {
		case event.StageStarted:
			if e.Stage == "load" {
				l.batch.warmedUp.Store(true)
			}
		case event.CycleFinished:
			if e.Cycle <= l.Last { // The failed tries of a sweep have later numbers.
				next = max(next, e.Cycle+1)
			}
		case event.ShardStopped:
			if e.StopReason.Code == event.NotReady && l.batch.warmedUp.Load() {
				continue // other clusters work: this was one bad cycle
			}
			next = l.Last + 1
		case event.ShardDied:
			e.Error += l.keepStderr(e.Stderr)
			e.Stderr = ""
			death = e
		}
		l.send(e, nil)
		if e.Type == event.CycleFinished && l.AwaitsSequel {
			l.passOnSequel()
		}
	}
	if !l.SeedLoss && next <= l.Last && (death.Error != "" || !wait.IsClosed(l.stop) && next == l.First) {
		l.reportCrashedCycle(ctx, next, started, death)
		next++
	} else if death.MissedDeadline { // no record counts the error
		l.send(event.Event{Type: event.ShardStopped, Shard: l.Index, StopReason: &event.StopReason{Code: event.HarnessFailed, Message: death.Error}}, nil)
	}
	return next, l.removeWork()
}

// keepStderr adds the output of a shard that died to the logs of the campaign. It returns the end of the message about that death.
func (l launch) keepStderr(text string) string {
	if text == "" {
		return ""
	}
	name := filepath.Join(logsFolder, fmt.Sprintf("shard-%d-%s.log", l.Index, time.Now().UTC().Format("20060102T150405Z")))
	err := private.MkdirAll(filepath.Join(l.Dir, logsFolder), private.FolderMode)
	if err == nil {
		err = private.WriteFile(filepath.Join(l.Dir, name), []byte(l.Campaign.Redactor().Text(text)))
	}
	if err != nil {
		return fmt.Sprintf("; its output was not kept: %v", err)
	}
	return "; its output is in " + name
}

// passOnSequel follows the first record of a shard.
func (l launch) passOnSequel() {
	written := make(chan generatedCycles, 1)
	l.events <- delivery{from: l.try, sequel: written}
	later := <-written
	l.sequel.messages <- later
	l.continueWith(later)
}

// send takes the logs of a trial's cycle out of the campaign's folder.
func (l launch) send(e event.Event, err error) {
	if err == nil && l.trial != nil && e.Type == event.CycleFinished && e.Logs == nil {
		e.Logs, err = l.ReadLogs(e.Cycle, false)
	}
	l.events <- delivery{Event: e, from: l.try, err: err}
}

// reportCrashedCycle writes a record for the cycle in which a shard died. If ctx has ended, the
// cycle counts as interrupted and runs again when the campaign is resumed.
func (l launch) reportCrashedCycle(ctx context.Context, number int, started time.Time, death event.Event) {
	record := l.crashRecord(number, started, ctx.Err() != nil, cmp.Or(death.Error, "the shard ended without a result"))
	e := event.Event{
		Type: event.CycleFinished, Time: time.Now(), Shard: l.Index, Fault: record.Fault, Label: l.Label, Cycle: number, Record: &record,
		Logs: death.Logs,
	}
	l.send(e, l.keepLogs(number))
}
