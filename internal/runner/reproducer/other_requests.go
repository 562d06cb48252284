package reproducer

import (
	"chaosctl/faults/fault"
	"chaosctl/internal/runner/schedule"
)

// requestAimer is an injector that aims at one request between nodes, which a fix may remove or rename.
type requestAimer interface {
	// AnyRequest returns the parameters that aim at every nth request of the same links.
	AnyRequest(nth int) map[string]string
}

// atOtherRequests returns the substitutes in which no fault names its request, or none. A loop of requests gets a hit at each of its
// steps if its length shares no factor with the distance between hits.
func (c Case) atOtherRequests() (group []Case) {
	for _, nth := range []int{2, 3, 5} {
		isRepeated := map[int]bool{}
		seen := map[string]bool{}
		other := c.Replacing(func(position int, f fault.Fault) fault.Fault {
			if aimer, ok := f.Injector.(requestAimer); ok {
				f = f.WithDrawn(aimer.AnyRequest(nth))
				isRepeated[position] = seen[f.Brief()]
				seen[f.Brief()] = true
			}
			return f
		})
		if len(seen) == 0 {
			return nil
		}
		other = other.Keeping(func(position int) bool { return !isRepeated[position] })
		allowWaits(other)
		group = append(group, other)
	}
	return group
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
