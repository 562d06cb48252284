package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"chaosctl/cluster/process/child"
	"chaosctl/cluster/process/image"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/event"
)

// publishLimit is how long a worker keeps a result while the engine does not take it.
const publishLimit = 2 * time.Minute

// task is a job on a worker.
type task struct {
	*session
	job   job
	shard runner.Shard // as far as this version of chaosctl knows its fields
	stop  context.CancelFunc
	cycle Cycle // guarded by the mutex of the worker

	results chan report
	// ending are the results that say why the shard ended early. If the cause is this worker, they are no results of the campaign.
	ending      []report
	isWithdrawn bool
}

// run runs a job. It frees the slot when the shard has ended, and acknowledges the job when the engine has all its results.
func (s *session) run(m jetstream.Msg, dir string, release func()) {
	wanted, stop := context.WithCancel(s.wanted)
	defer stop()
	defer keep(m)()
	t := &task{session: s, stop: stop}
	err := s.store.decode(wanted, m, &t.job)
	if err == nil {
		err = t.locate(dir)
	}
	if a, _ := s.latest(); err == nil && a.hasClosed(t.job.Number) {
		_ = m.Ack()
		return
	}
	if err == nil {
		err = t.run(wanted, release)
	}
	if err != nil && s.wanted.Err() == nil {
		s.refuse(err)
	}
	if err != nil || t.isWithdrawn {
		_ = m.Nak() // else it is delivered again a little later
	} else {
		_ = m.Ack() // else the next worker finds it closed
	}
}

// keep tells the engine that a job is in progress, until the result is called.
func keep(m jetstream.Msg) (end func()) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		for wait.Sleep(ctx, heartbeat) {
			_ = m.InProgress() // the next one may arrive
		}
	}()
	return cancel
}

// locate adapts the shard to this host, and skips the cycles that an earlier worker has finished.
func (t *task) locate(dir string) error {
	text, err := json.Marshal(t.job.Shard)
	if err == nil {
		err = json.Unmarshal(text, &t.shard)
	}
	if err == nil {
		err = json.Unmarshal(t.campaignSettings()["reuse"], &t.shard.Campaign.Reuse)
	}
	if pins, ok := t.campaignSettings()["images"]; ok && err == nil {
		err = json.Unmarshal(pins, &t.shard.Campaign.Images)
	}
	a, clockOffset := t.latest()
	if t.shard.Dir, t.shard.First = dir, max(t.shard.First, a.Open[t.job.Number]); !t.shard.Until.IsZero() {
		t.shard.Until = t.shard.Until.Add(clockOffset)
	}
	return err
}

func (t *task) campaignSettings() object {
	settings := object{"reuse": json.RawMessage("0")}
	maps.Copy(settings, t.settings)
	maps.Copy(settings, t.job.Changes)
	return settings
}

func (t *task) run(wanted context.Context, release func()) error {
	w := t.worker
	w.update(func() { t.tasks[t] = struct{}{} })
	defer w.update(func() { delete(t.tasks, t) })
	// There is room for all results: a shard that waited for the engine would heal its faults late.
	t.results = make(chan report, max(t.shard.Last-t.shard.First, 0)+8)
	published := make(chan error)
	go func() {
		var err error
		for r := range t.results {
			if err == nil {
				if _, err = t.store.publish(t.alive, publishLimit, "results", r); err != nil {
					t.stop()
				}
			}
		}
		published <- err
	}()
	var err error
	if t.shard.First <= t.shard.Last {
		err = t.runShard(wanted)
	}
	err = errors.Join(err, os.RemoveAll(t.shard.Dir))
	w.update(func() { t.cycle = Cycle{} })
	release()
	if err == nil && !t.isWithdrawn {
		for _, r := range append(t.ending, t.report(nil)) {
			t.results <- r
		}
	}
	close(t.results)
	return errors.Join(err, <-published)
}

func (t *task) report(e json.RawMessage) report {
	return report{Session: t.id, Job: t.job.Number, Host: t.worker.Name, Event: e}
}

// runShard returns an error if this host cannot run shards.
func (t *task) runShard(wanted context.Context) error {
	if err := os.Mkdir(t.shard.Dir, 0o755); err != nil {
		return err
	}
	t.store.broadcast(t.store.subject("live"), t.report(nil))
	options := child.Options{Program: runner.ShardProgram, Sandboxed: true, Stop: wanted.Done(), Heal: &t.heal, Janitors: t.shard.Janitors}
	options.HasDeadline = true
	if t.known.HasSecrets() { // even if this process is killed
		options.Temporary = []string{t.shard.Dir}
	}
	if t.acceptsIDs {
		options.Images = image.Dirs(t.shard.Campaign.Images)
		options.DataDir = t.shard.Dir
	}
	shard, err := t.start(t.alive, options, t.job.Shard.with(map[string]any{
		"campaign": t.campaignSettings(), "dir": t.shard.Dir, "first": t.shard.First, "until": t.shard.Until, "paths": t.paths,
	}))
	if err != nil {
		return err
	}
	var problem error
	death := shard.Read(func(e event.Event, text json.RawMessage) {
		if problem != nil {
			return
		}
		if problem = t.handle(e, text); problem != nil {
			t.stop()
		}
	})
	switch {
	case problem != nil || death == nil:
		return problem
	case errors.Is(death, child.ErrMissedDeadline): // the campaign needs its dump, even if it is ending
		t.isWithdrawn = false
	case t.worker.folder.isDiskFull(death.Error()):
		return death
	case wanted.Err() != nil || strings.HasPrefix(death.Error(), "signal: killed"): // from outside, like the death of the worker
		t.isWithdrawn = true
		return nil //nolint:nilerr // another worker continues
	}
	text, err := json.Marshal(shard.Death("the shard died on "+t.worker.Name, death))
	r := t.report(text)
	reuse := t.shard.Campaign.Reuse
	t.shard.Campaign = t.known // the shard could not redact its logs
	t.shard.Campaign.Reuse = reuse
	r.Logs, _ = t.shard.ReadLogs(t.shard.First, true) // the death counts without them
	t.ending = append(t.ending, r)
	return err
}

// handle passes on an event of the shard.
func (t *task) handle(e event.Event, text json.RawMessage) (err error) {
	if slices.ContainsFunc(problemsOf(e), t.worker.folder.isDiskFull) {
		return t.worker.folder.fullError()
	}
	r := t.report(text)
	switch {
	case e.Record != nil:
		if r.Logs, err = t.shard.ReadLogs(e.Cycle, false); err != nil {
			return err
		}
		t.finish(r, *e.Record)
	case e.StopReason != nil:
		a, _ := t.latest()
		t.ending, t.isWithdrawn = append(t.ending, r), e.StopReason.Code == event.Interrupted && a.State != stopping
	case e.SeededLoss != nil:
		a, _ := t.latest()
		t.ending, t.isWithdrawn = append(t.ending, r), t.wanted.Err() != nil && a.State != stopping
	default:
		t.store.broadcast(t.store.subject("live"), r)
		if e.Type == event.StageStarted {
			t.worker.mu.Lock()
			t.cycle = Cycle{Campaign: t.name, Fault: e.Fault, Cycle: e.Cycle, Stage: e.Stage}
			t.worker.mu.Unlock()
		}
	}
	return nil
}

func (t *task) finish(r report, record metrics.Record) {
	t.shard.First = record.Cycle + 1
	if record.Interrupted && record.Verdict != metrics.Fail {
		t.ending = append(t.ending, r)
		return
	}
	t.results <- r
	t.worker.mu.Lock()
	t.worker.finished++
	t.worker.mu.Unlock()
	if t.worker.Finished != nil {
		t.worker.Finished(record)
	}
}

// problemsOf returns the errors of the host and the harness in an event. Those of a failed cycle do not count: it is evidence.
func problemsOf(e event.Event) (texts []string) {
	if e.StopReason != nil && e.StopReason.Code != event.HealUnproven {
		texts = append(texts, e.StopReason.Message)
	}
	if e.SeededLoss != nil {
		texts = append(texts, e.SeededLoss.Reason)
	}
	if e.Record == nil || e.Record.Verdict == metrics.Fail {
		return texts
	}
	for _, f := range e.Record.Findings {
		if f.Checker == metrics.HostCheck || f.Checker == metrics.HarnessCheck {
			texts = append(texts, f.Reason)
		}
	}
	if e.Record.HarnessError != nil {
		texts = append(texts, *e.Record.HarnessError)
	}
	return texts
}
