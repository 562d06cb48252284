package runner

import (
	"cmp"
	"maps"
	"runtime"
	"slices"
	"time"

	"github.com/shirou/gopsutil/v3/cpu"
	"github.com/shirou/gopsutil/v3/mem"

	"chaosctl/runner/event"
)

const (
	idleInterval       = 500 * time.Millisecond // long enough for a new cluster to show its load
	maxClustersPerCore = 8
	maxRepeatsPerCore  = 4 // the clusters of one case have their bursts at the same times
	// Loads come in bursts, and a starved cycle proves nothing. So a part of the processors stays free.
	maxBusyShare   = 0.9
	maxMemoryShare = 0.6
)

// headroom decides whether the host has room for another cluster.
type headroom struct {
	at   time.Time
	busy float64 // seconds of all processors until then
	load float64 // busy processors, as a moving average

	lacksMemory bool

	starts  map[*try]int  // how often each try has begun its current cycle
	perCore int           // the most clusters, apart from those in solo; 0 for maxClustersPerCore
	solo    map[*try]bool // the tries in whose current cycle one operation runs at a time
	ceiling int           // of the clusters, while a cycle runs again; else 0

	// An application that starts may mostly wait, and does not yet show the load that it will cause. With awaitsStarts, no cluster
	// is added meanwhile.
	awaitsStarts bool
	hasStarted   map[*try]bool // the running tries whose cluster is ready

	// These describe the cycle of the sweep, and whether the campaign has a new failure.
	isSweeping, isSweepStarting, isSweepMinor, hasFailed bool

	awaitsControl bool // the verdict needs the control for losses, so that may exceed the most clusters
}

func newHeadroom() *headroom {
	return &headroom{starts: map[*try]int{}, solo: map[*try]bool{}, hasStarted: map[*try]bool{}}
}

// observe halves the number of clusters while a cycle runs again, because the others may have made it miss a time limit.
// A service that starts slowly gets one cluster for each processor: its restarts would starve further ones, and each would pay a start.
// The clusters of the sweep come on top, because they mostly wait.
func (h *headroom) observe(d delivery, running int) {
	if d.Record != nil && d.Record.Profile != nil && d.Record.Profile.Survey.StartsSlowly() {
		h.perCore = 1
	}
	if d.hasEnded || d.Type == event.StageStarted && d.Stage == "start" {
		delete(h.solo, d.from)
		if !d.hasEnded && h.awaitsStarts && d.from.isSolo(d.Cycle) {
			h.solo[d.from] = true
		}
	}
	h.hasFailed = h.hasFailed || d.Record != nil && isNewFailure(*d.Record)
	if d.from != nil && d.from.Sweep != nil && !d.from.Sweep.IsExtra {
		h.isSweepMinor = h.isSweepMinor || d.IsMinor
		h.isSweepStarting = h.isSweepStarting && (d.Type != event.StageStarted || d.Stage == "start")
		h.isSweeping = !d.hasEnded
	}
	switch {
	case d.hasEnded, d.Type == event.StageStarted && d.Stage == "start":
		delete(h.hasStarted, d.from)
	case d.Type == event.StageStarted:
		h.hasStarted[d.from] = true
	}
	switch {
	case d.hasEnded, d.Type == event.CycleFinished:
		delete(h.starts, d.from)
		if !slices.ContainsFunc(slices.Collect(maps.Values(h.starts)), func(starts int) bool { return starts > 1 }) {
			h.ceiling = 0
		}
	case d.Type == event.StageStarted && d.Stage == "start" && !d.from.SeedLoss: // that control may need several clusters
		h.starts[d.from]++
		if h.starts[d.from] > 1 {
			h.ceiling = max(1, running/2)
		}
	}
}

func (h *headroom) beginSweep() { h.isSweeping, h.isSweepStarting, h.isSweepMinor = true, true, false }

// favorsSweep reports whether a sweep is worth more than another cluster, which halves its speed on two processors. That holds until its
// cluster is ready, and while it has its best rounds left and no verdict is waiting.
func (h *headroom) favorsSweep() bool {
	return h.isSweeping && (h.isSweepStarting || h.hasFailed && !h.isSweepMinor)
}

// admits must be called once per idleInterval. A host that cannot be measured has no room.
func (h *headroom) admits(running int) bool {
	times, err := cpu.Times(false)
	memory, memoryErr := mem.VirtualMemory()
	if err != nil || len(times) == 0 || memoryErr != nil {
		return false
	}
	t, processors := times[0], runtime.GOMAXPROCS(0) // it knows the limit of a container
	h.lacksMemory = memory.UsedPercent >= 100*maxMemoryShare
	return h.update(time.Now(), t.User+t.Nice+t.System+t.Irq+t.Softirq+t.Steal, running, processors)
}

func (h *headroom) update(now time.Time, busy float64, running, processors int) bool {
	before := *h
	if h.at, h.busy = now, busy; before.at.IsZero() {
		return false
	}
	current := (busy - before.busy) / now.Sub(before.at).Seconds()
	h.load = max(current, (h.load+current)/2)
	return h.hasRoom(running, processors)
}

// admitsSuccessor is for the end of a try. If each new one had to wait for an idleInterval, short cycles would leave the host idle.
func (h *headroom) admitsSuccessor(running int) bool {
	return h.hasRoom(running, runtime.GOMAXPROCS(0))
}

func (h *headroom) hasRoom(running, processors int) bool {
	if h.awaitsStarts && running-len(h.hasStarted) >= max(1, processors/2) {
		return false
	}
	most := min(cmp.Or(h.perCore, maxClustersPerCore)*processors+len(h.solo), maxClustersPerCore*processors)
	if h.favorsSweep() {
		most = min(most, processors/2)
	}
	if h.awaitsControl {
		most++
	}
	return running < cmp.Or(h.ceiling, most) && h.load < maxBusyShare*float64(processors) && !h.lacksMemory
}
