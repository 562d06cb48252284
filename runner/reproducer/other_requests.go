package reproducer

import (
	"cmp"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/runner/schedule"
)

// requestAimer is an injector that aims at one request between nodes, which a fix may remove or rename.
type requestAimer interface {
	// OtherRequests returns the parameters of the cycles that together hit all requests of the same links.
	OtherRequests() []map[string]string
}

// sweepTime is the least limit for a fault that hits each different request. It ends sooner once no new one comes.
const sweepTime = 30 * time.Second

// atOtherRequests returns the substitutes in which no fault names its request, or none.
func (c Case) atOtherRequests() (group []Case) {
	turns := 0
	for _, f := range c.Faults() {
		if aimer, ok := f.Injector.(requestAimer); ok {
			turns = max(turns, len(aimer.OtherRequests()))
		}
	}
	for turn := range turns {
		group = append(group, withOtherRequests(c, turn))
	}
	return group
}

// withOtherRequests keeps one of the faults that differed only in their requests.
func withOtherRequests(c Case, turn int) Case {
	isRepeated := map[int]bool{}
	seen := map[string]bool{}
	c = c.Replacing(func(position int, f fault.Fault) fault.Fault {
		aimer, ok := f.Injector.(requestAimer)
		if !ok {
			return f
		}
		all := aimer.OtherRequests()
		f = f.WithDrawn(all[turn%len(all)])
		if f.Spec.ActsOnLinks() && faultexpr.Read(f.Brief()).Has("count") {
			f.Duration = max(f.Duration, sweepTime)
		}
		isRepeated[position] = seen[f.Brief()]
		seen[f.Brief()] = true
		return f
	})
	c = c.Keeping(func(position int) bool { return !isRepeated[position] })
	c.Burst = cmp.Or(c.Burst, quietBurst) // a fixed number of operations would be spread over the whole limit
	allowWaits(c)
	return c
}

// allowWaits gives the later faults of each round a start. Two of them may now aim at the same requests, and must take turns.
func allowWaits(c Case) {
	for _, round := range c.Rounds {
		for i := 1; i < len(round.Starts); i++ {
			if len(round.Starts[i]) == 0 {
				round.Starts[i] = schedule.Start{{Delay: 0}}
			}
		}
	}
}
