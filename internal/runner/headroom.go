package runner

import (
	"runtime"
	"time"

	"github.com/shirou/gopsutil/v3/cpu"
	"github.com/shirou/gopsutil/v3/mem"
)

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
