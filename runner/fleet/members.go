package fleet

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/internal/stdlib/wait"
)

// member is a worker as the coordinator knows it.
type member struct {
	membership
	name    string
	slots   int
	isLocal bool
	silence time.Duration
}

// follow notes the state of a worker.
func (c *Coordinator) follow(p presence) {
	c.mu.Lock()
	defer c.mu.Unlock()
	before, now := c.workers[p.ID], p.Sessions[c.session]
	if before == nil {
		before = &member{}
	}
	if delete(c.workers, p.ID); now.State != "" {
		c.workers[p.ID] = &member{membership: now, name: p.Name, slots: min(max(p.Parallel, 0), maxSlots), isLocal: p.IsLocal}
	}
	switch {
	case now.State == before.State:
		return
	case now.State == refused:
		c.notice("the worker %s cannot run the campaign: %s", p.Name, now.Problem)
	case now.State == ready && !p.IsLocal:
		c.notice("the worker %s has joined, and runs %d at a time", p.Name, p.Parallel)
	case before.State == ready && !before.isLocal && c.state.State == running:
		c.notice("the worker %s has left", before.name)
	}
	wait.Notify(c.changed)
}

// refusalGrace is how long a campaign that all workers refuse waits for another one.
const refusalGrace = 15 * time.Second

// watch sends heartbeats, and ends a campaign without workers. It counts ticks, so that the time after Ctrl-Z does not count.
func (c *Coordinator) watch(ctx context.Context) {
	ticks := time.Tick(heartbeat)
	var idle, refusing time.Duration
	wasConnected := true
	for heal, stopped := c.Heal.Next(), c.stopped; ; {
		select {
		case <-ctx.Done():
			return
		case <-heal:
			heal = c.Heal.Next()
			c.update(func() { c.state.Heals++ })
			continue
		case <-stopped:
			stopped = nil
			c.routines.Go(func() { c.awaitStop(ctx) })
			continue
		case <-ticks:
		}
		c.update(c.forgetSilent)
		isConnected := c.store.nats.IsConnected()
		if isConnected != wasConnected {
			c.notice("the connection to the engine is %s", map[bool]string{false: "lost: trying again", true: "back"}[isConnected])
		}
		active, problem := c.census()
		if wasConnected, idle, refusing = isConnected, idle+heartbeat, refusing+heartbeat; active > 0 {
			idle = 0
		}
		if active > 0 || problem == "" {
			refusing = 0
		}
		switch {
		case stopped == nil:
		case refusing > 0 && (c.Engine == nil || refusing >= min(refusalGrace, c.Timeout)):
			c.endAll("no worker can run the campaign: " + problem)
		case idle >= c.Timeout && !isConnected:
			c.endAll(c.lostEngine())
		case idle >= c.Timeout:
			c.endAll(fmt.Sprintf("no worker has come for %v: start chaosctl worker --engine %s, or add --workers", c.Timeout, c.store.endpoint))
		case idle == 2*heartbeat && isConnected && c.Workers == 0:
			c.notice("waiting up to %v for a worker: start chaosctl worker --engine %s", c.Timeout, c.store.endpoint)
		}
	}
}

func (c *Coordinator) lostEngine() string {
	return fmt.Sprintf("the engine at %s has been unusable for %v", c.store.endpoint, c.Timeout)
}

func (c *Coordinator) forgetSilent() {
	for id, m := range c.workers {
		if m.silence += heartbeat; m.silence <= redeliverAfter {
			continue
		}
		if delete(c.workers, id); m.State == ready && !m.isLocal && c.store.nats.IsConnected() {
			c.notice("the worker %s does not answer: others get its shards", m.name)
		}
	}
}

// census returns the number of workers that run shards or are about to, and the problem of one that refuses to.
func (c *Coordinator) census() (active int, problem string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(c.workers)) {
		switch m := c.workers[id]; m.State {
		case preparing, ready:
			active++
		case refused:
			problem = m.name + ": " + m.Problem
		}
	}
	return active, problem
}

// awaitStop ends all launches once the workers have sent their last results.
func (c *Coordinator) awaitStop(ctx context.Context) {
	deadline := time.Now().Add(max(c.Timeout, DefaultTimeout))
	for time.Now().Before(deadline) && wait.Sleep(ctx, poll) {
		if active, _ := c.census(); active == 0 {
			break
		}
	}
	c.awaitResults(ctx)
	c.endAll("")
}
