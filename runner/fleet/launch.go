package fleet

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner"
	"chaosctl/runner/event"
)

// maxDeliveries is how many workers may take a shard without a result, before its next cycle counts as crashed. The cycle itself may
// be what kills them.
const maxDeliveries = 10

// launch is a shard that the coordinator waits for. The mutex of the coordinator guards it.
type launch struct {
	shard      runner.Shard
	next       int    // cycle
	host       string // of the worker that took it last
	deliveries int    // since its last result
	position   uint64 // in the queue; 0 while it is submitted
	isLost     chan struct{}
	events     []event.Event
	hasEnded   bool
	changed    chan struct{}
}

func (l *launch) add(e event.Event) {
	e.Shard, e.Label = l.shard.Index, l.shard.Label
	l.events = append(l.events, e)
	wait.Notify(l.changed)
}

// Launch implements runner.Launcher. Closing stop ends all shards of the campaign.
func (c *Coordinator) Launch(ctx context.Context, s runner.Shard, stop <-chan struct{}) (<-chan event.Event, error) {
	j, err := c.newJob(s)
	if err != nil {
		return nil, fmt.Errorf("encode shard %d: %w", s.Index, err)
	}
	l := &launch{shard: s, next: s.First, changed: make(chan struct{}, 1), isLost: make(chan struct{}, 1)}
	c.mu.Lock()
	c.state.Jobs++
	j.Number = c.state.Jobs
	if c.launches[j.Number] = l; c.state.State != running {
		c.end(j.Number)
	}
	c.mu.Unlock()
	events := make(chan event.Event)
	go func() {
		defer close(events)
		var submitter sync.WaitGroup
		defer submitter.Wait()
		submitting, cancel := context.WithCancel(ctx)
		defer cancel()
		submitter.Go(func() { c.submit(submitting, l, j) })
		c.relay(ctx, l, stop, events)
	}()
	return events, nil
}

// submit puts a job into the queue, and again whenever the engine has lost it.
func (c *Coordinator) submit(ctx context.Context, l *launch, j job) {
	for {
		position, err := c.store.publish(ctx, c.Timeout, "shards", j)
		if err != nil && ctx.Err() == nil {
			c.endAll(err.Error())
		}
		c.mu.Lock()
		l.position = position
		c.mu.Unlock()
		if !wait.For(ctx, l.isLost) {
			return
		}
	}
}

// resubmit handles the jobs before the first one in the queue. A worker takes a job out of the queue after its last result, so one that
// is still open after all results is lost.
func (c *Coordinator) resubmit(first uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range c.launches {
		if l.position > 0 && l.position < first {
			c.notice("the engine has lost the shard with cycle %d of %s: it is queued again", min(l.next, l.shard.Last), l.shard.Label)
			l.position, l.host = 0, ""
			wait.Notify(l.isLost)
		}
	}
}

func (c *Coordinator) newJob(s runner.Shard) (j job, err error) {
	settings, err := objectOf(s.Campaign)
	if err == nil {
		j.Shard, err = objectOf(s)
	}
	delete(j.Shard, "campaign")
	j.Changes = c.settings.changesTo(settings)
	return j, err
}

// relay passes on the events of a launch until it has ended.
func (c *Coordinator) relay(ctx context.Context, l *launch, stop <-chan struct{}, out chan<- event.Event) {
	for killed := ctx.Done(); ; {
		select {
		case <-l.changed:
		case <-stop:
			stop = nil
			c.stop()
		case <-killed:
			killed = nil
			c.endAll("")
		}
		c.mu.Lock()
		events, hasEnded := l.events, l.hasEnded
		l.events = nil
		c.mu.Unlock()
		for _, e := range events {
			out <- e
		}
		if hasEnded {
			return
		}
	}
}

// end closes a launch. The caller holds the mutex.
func (c *Coordinator) end(job int) {
	l := c.launches[job]
	switch {
	case c.failure != "":
		l.add(event.Event{Type: event.ShardStopped, Time: time.Now(), StopReason: &event.StopReason{Code: event.HarnessFailed, Message: c.failure + "; --resume continues the campaign"}})
	case c.state.State != running && l.host == "": // else the engine would take it for a crash
		l.add(event.Event{Type: event.ShardStopped, Time: time.Now(), StopReason: &event.StopReason{Code: event.Interrupted, Message: "the campaign was interrupted"}})
	}
	l.hasEnded = true
	wait.Notify(l.changed)
	delete(c.launches, job)
}

// stop asks all workers to heal their faults and to send their last results.
func (c *Coordinator) stop() {
	c.mu.Lock()
	isFirst := c.state.State == running
	if isFirst {
		c.state.State = stopping
		close(c.stopped)
	}
	c.mu.Unlock()
	if isFirst {
		c.update(func() {})
	}
}

// endAll kills the shards on all workers, and ends all launches.
func (c *Coordinator) endAll(failure string) {
	c.update(func() {
		if c.state.State != ended {
			c.state.State, c.failure = ended, failure
		}
		for job := range c.launches {
			c.end(job)
		}
	})
}

// passLive passes on what a shard is doing. These reports may get lost.
func (c *Coordinator) passLive(r report) {
	var e event.Event
	if r.Session != c.session || r.Event != nil && json.Unmarshal(r.Event, &e) != nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	l := c.launches[r.Job]
	switch isFault := e.Type == event.FaultInjected || e.Type == event.FaultHealed; {
	case l == nil:
	case r.Event == nil:
		c.delivered(r, l)
	case e.Cycle >= l.next && (e.Type == event.StageStarted || e.Type == event.LoadProgressed || isFault && e.FaultWindow != nil):
		l.add(e)
	}
}

func (c *Coordinator) delivered(r report, l *launch) {
	if l.host != "" && l.next <= l.shard.Last {
		c.notice("a worker on %s did not finish cycle %d of %s: it runs again on %s", l.host, l.next, l.shard.Label, r.Host)
	}
	l.host = r.Host
	if l.deliveries++; l.deliveries > maxDeliveries {
		l.add(event.Event{Type: event.ShardDied, Time: time.Now(), Error: fmt.Sprintf("%d workers took the cycle, and none has finished it", maxDeliveries)})
		c.end(r.Job)
	}
}
