package reproducer

import (
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/failure"
	"chaosctl/runner/race"
	"chaosctl/runner/schedule"
)

// Variation is a case near that of a failure.
//
// Half a fix often makes the case itself pass. Suppose that a store now syncs before each write, and not after it. Under load, the sync
// of the next client covers a write before that is acknowledged. With one client, the last write before a pause is never on disk.
type Variation struct {
	Case
	Name  string // completes "it fails ..."
	Tries int

	IsOfSubstitutes bool // it runs if the request of the case is gone, in place of the others
}

const (
	quietBurst = 8
	quietDelay = 500 * time.Millisecond // after the burst, so that the client has slowed down
	quietTries = 4                      // a request may still be in flight
	otherTries = 2

	busyFactor  = 4
	busyClients = 8
	maxBusyLoad = 1000

	// maxRepeatedRounds spares a long chain, which hits recovered nodes anyway.
	maxRepeatedRounds = 3
)

// Variations returns cases near this one, which a fix must pass too. It takes the request of the failure, which may be empty. Crash
// points try every moment already.
func (c Case) Variations(kinds []fault.Kind, request string) []Variation {
	if c.CrashPoints > 0 || len(c.Rounds) == 0 {
		return nil
	}
	if failure.Request(request).IsRace() { // a fix may only have moved the window
		allHolds := c.Replacing(func(_ int, f fault.Fault) fault.Fault {
			return WithParams(f, map[string]string{"holds": string(race.AllHolds)})
		})
		return []Variation{{Case: allHolds, Name: "if another request is held", Tries: 1}}
	}
	all := append(c.withOtherOutcomes(kinds, request),
		Variation{Case: c.quiet(), Name: "with one client, at a quiet moment", Tries: quietTries},
		Variation{Case: c.busy(), Name: "under more load", Tries: otherTries},
	)
	if substitutes := c.atOtherRequests(); len(substitutes) > 0 {
		for _, v := range substitutes[0].withOtherOutcomes(kinds, "") {
			v.IsOfSubstitutes = true
			all = append(all, v)
		}
	}
	if len(c.Rounds) <= maxRepeatedRounds {
		twice := c
		twice.Rounds = slices.Concat(c.Rounds, c.Rounds)
		all = append(all, Variation{Case: twice, Name: "with its faults twice", Tries: otherTries})
	}
	return all
}

// WithHits returns a case that runs its rounds several times, without a wait for recovery. Later hits meet other values, and a service
// that has already recovered once. They cost far less than further cycles. A long chain repeats only its last round, which has failed.
func (c Case) WithHits(hits int) Case {
	again := slices.Clone(c.Rounds)
	if len(again) > maxRepeatedRounds {
		again = again[len(again)-1:]
	}
	again[0].AtOnce = true
	c.Rounds = slices.Concat(c.Rounds, slices.Repeat(again, hits-1))
	return c
}

// quiet delays the last round. A fault that waits for an event keeps its start, or else it would miss that event.
func (c Case) quiet() Case {
	c = c.Clone()
	c.Clients = 1
	c.Burst = quietBurst
	last := c.Rounds[len(c.Rounds)-1]
	for i, start := range last.Starts {
		if !slices.ContainsFunc(start, func(w schedule.Wait) bool { return w.Event != "" }) {
			last.Starts[i] = schedule.Start{{Event: schedule.OnIdle}, {Delay: quietDelay + start.Delay()}}
		}
	}
	return c
}

func (c Case) busy() Case {
	grow := func(load int) int { return max(load, min(load*busyFactor, maxBusyLoad)) }
	c.Clients = max(c.Clients, busyClients)
	c.Burst = grow(c.Burst)
	if !c.Schedule().IsTimed() {
		c.Writes = grow(c.Writes)
	}
	return c
}
