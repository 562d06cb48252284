package usage

import (
	"time"

	"chaosctl/metrics/history"
)

const (
	sampleInterval = 250 * time.Millisecond
	// minStallShare is the share of an interval below which a delay is not recorded.
	minStallShare = 0.1
	// usualLatency is how long a thread that wakes up waits on a host that is busy, but not starved: about two time slices.
	usualLatency = 8 * time.Millisecond
	// usualSlowdown is how long a thread that computes waits on such a host, as a multiple of its CPU time.
	usualSlowdown = 2
)

// WatchStalls measures how long other work keeps this process and its descendants from a CPU, until stop is called. Its first
// sample follows after one interval, so a short watch costs nothing.
func WatchStalls(elapsed func() time.Duration) (stop func() []history.Stall) {
	stopped, result := make(chan struct{}), make(chan []history.Stall)
	last := snapshot{at: elapsed()}
	go func() {
		var stalls []history.Stall
		for due, isOver := last.at+sampleInterval, false; !isOver; {
			select {
			case <-time.After(due - elapsed()):
			case <-stopped:
				isOver = true
			}
			if now := elapsed(); now >= due || len(stalls) > 0 {
				next := takeSnapshot(now, last)
				stalls = addStall(stalls, last.at, now, max(queueDelay(last, next), frozenTime(last, next)))
				last, due = next, elapsed()+sampleInterval
			}
		}
		result <- stalls
	}()
	return func() []history.Stall {
		close(stopped)
		return <-result
	}
}

// addStall records a delay. One that exceeds its interval began earlier, and replaces the stalls of that time.
func addStall(stalls []history.Stall, from, until, delay time.Duration) []history.Stall {
	if delay <= scale(until-from, minStallShare) {
		return stalls
	}
	from = max(0, min(from, until-delay))
	for len(stalls) > 0 && stalls[len(stalls)-1].From >= from {
		stalls = stalls[:len(stalls)-1]
	}
	if len(stalls) > 0 {
		last := &stalls[len(stalls)-1]
		last.Until = min(last.Until, from)
		last.Delay = min(last.Delay, last.Until-last.From)
	}
	return append(stalls, history.Stall{From: from, Until: until, Delay: min(delay, until-from)})
}

// frozenTime returns by how much a very late sample was late, unless the watched processes used that time.
func frozenTime(before, after snapshot) time.Duration {
	late := after.at - before.at - sampleInterval
	if late < sampleInterval {
		return 0
	}
	return max(0, late-ownCPU(before, after)/time.Duration(after.cpus))
}

// ownCPU returns the CPU time that the watched processes used between two snapshots.
func ownCPU(before, after snapshot) (used time.Duration) {
	if before.processes == nil {
		return 0
	}
	for _, p := range after.processes {
		used += p.cpu
	}
	for _, p := range before.processes {
		used -= p.cpu // if it has ended, its parent has its time now
	}
	return max(0, used)
}

// queueDelay returns the wall time that the worst process lost to other work between two snapshots.
func queueDelay(before, after snapshot) time.Duration {
	interval, own := after.at-before.at, ownCPU(before, after)
	busy := interval*time.Duration(after.cpus) - (after.idle - before.idle)
	if before.processes == nil || busy <= own {
		return 0
	}
	var worst time.Duration
	for pid, p := range after.processes {
		earlier := before.processes[pid]
		if p.isLimited || earlier.isLimited { // a fault makes it wait
			continue
		}
		if p.isBlocked { // the threads that write for it wait for a CPU in its place
			worst = max(worst, interval)
		}
		var ran, lost, longest time.Duration
		for id, t := range p.threads {
			delay := t.lostSince(earlier.threads[id])
			ran, lost, longest = ran+t.ran-earlier.threads[id].ran, lost+delay, max(longest, delay)
		}
		// Threads and children that have ended leave only their CPU time. They waited as the others did, or as the load suggests.
		slowdown := float64(after.runnable-1) / float64(after.cpus)
		if ran > 0 {
			slowdown = min(float64(lost)/float64(ran), float64(after.runnable))
		}
		ended := scale(max(0, min(p.cpu-earlier.cpu, own)-ran), slowdown)
		worst = max(worst, longest, min(longest+ended, interval))
	}
	return scale(worst, float64(busy-own)/float64(busy)) // the rest is the time that they took from each other
}

// lostSince returns the run-queue delay of a thread without the usual latency of its wake-ups, which does not add up to lost time.
func (t thread) lostSince(earlier thread) time.Duration {
	waited := t.waited - earlier.waited
	return max(0, waited-time.Duration(t.slices-earlier.slices)*usualLatency, min(waited, usualSlowdown*(t.ran-earlier.ran)))
}

func scale(d time.Duration, factor float64) time.Duration { return time.Duration(float64(d) * factor) }
