package runner

import (
	"context"
	"runtime"
	"time"

	"github.com/shirou/gopsutil/v3/cpu"
	"github.com/shirou/gopsutil/v3/mem"

	"chaosctl/internal/runner/search"
)

// dispatch launches shards as the capacity of the pool or of this host allows. It takes each from the source only when it can begin.
func (r *run) dispatch(ctx context.Context) {
	defer close(r.events)
	var changed <-chan struct{}
	var ticks <-chan time.Time
	var room headroom
	if r.pool != nil {
		changed = r.pool.Changed()
	} else if r.plan.Search != nil && r.plan.Search.Elastic {
		ticks = time.Tick(idleInterval)
		room.admits(0)
	}
	ended := make(chan struct{})
	for running, admitted := 0, 0; ; {
		limit := max(r.capacity(), admitted)
		if s, isSearch := r.source.(measuringSource); isSearch && r.pool == nil && r.plan.Search.Elastic && s.isMeasuring() {
			limit = min(limit, search.OpeningClusters)
		}
		for ; running < limit && !r.stopping() && ctx.Err() == nil; running++ {
			s, ok := r.source.next()
			if !ok {
				break
			}
			go func() {
				r.runShard(ctx, s)
				r.events <- delivery{isBarrier: true} // the next shard may depend on the records of this one
				ended <- struct{}{}
			}()
		}
		if admitted = 0; running == 0 {
			return
		}
		select {
		case <-changed:
		case <-ticks:
			if room.admits(running) {
				admitted = running + 1
			}
		case <-ended:
			running--
		}
	}
}

// capacity returns how many shards run in any case. It first passes on the late results of a pool.
func (r *run) capacity() int {
	if r.pool == nil {
		return r.plan.Parallel
	}
	for _, e := range r.pool.Late() {
		if r.plan.accepts(&e) {
			r.events <- delivery{Event: e}
		}
	}
	slots, backlog := r.pool.Capacity()
	if r.plan.For > 0 { // a shard that waits would begin after the time limit
		backlog = slots
	}
	return max(backlog, 1)
}

const (
	idleInterval       = 2 * time.Second // long enough for a new cluster to show its load
	maxClustersPerCore = 3
	// Loads come in bursts, and a starved cycle proves nothing. So a good part of the processors stays free.
	maxBusyShare   = 0.6
	maxMemoryShare = 0.6
)

// headroom decides whether the host has room for another cluster.
type headroom struct {
	at   time.Time
	busy float64 // seconds of all processors until then
	load float64 // busy processors, as a moving average
}

// admits must be called once per idleInterval. A host that cannot be measured has no room.
func (h *headroom) admits(running int) bool {
	times, err := cpu.Times(false)
	memory, memoryErr := mem.VirtualMemory()
	if err != nil || len(times) == 0 || memoryErr != nil {
		return false
	}
	t, processors := times[0], runtime.GOMAXPROCS(0) // it knows the limit of a container
	return h.update(time.Now(), t.User+t.Nice+t.System+t.Irq+t.Softirq+t.Steal, running, processors) && memory.UsedPercent < 100*maxMemoryShare
}

func (h *headroom) update(now time.Time, busy float64, running, processors int) bool {
	before := *h
	if h.at, h.busy = now, busy; before.at.IsZero() {
		return false
	}
	current := (busy - before.busy) / now.Sub(before.at).Seconds()
	h.load = max(current, (3*h.load+current)/4)
	return running < maxClustersPerCore*processors && h.load < maxBusyShare*float64(processors)
}
