package profiler

import (
	"cmp"
	"slices"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
)

// Mark counts the requests of each link up to a moment.
type Mark map[proxy.Link]protocol.Traffic

// Mark returns the requests so far.
func (p *Profiler) Mark() Mark {
	if p.proxy == nil {
		return nil
	}
	return p.proxy.Requests()
}

// Period is a time in which only one operation has run.
type Period struct {
	Runs      int
	Began     Mark
	Responded Mark // after the last run
	Ended     Mark // once the invariants have shown the work of the runs
}

// leastCaused tells the requests of an operation from those that come once, as for an empty cache or at a timer.
const leastCaused = 2

// Caused returns the requests that the operation of a period causes.
func (p *Profiler) Caused(period Period) []profile.CausedRequest {
	if p.proxy == nil {
		return nil
	}
	since := func(m Mark) Mark { return p.proxy.RequestsSince(m) }
	return caused(p.nodes[0].Config().Roles, period.Runs, since(period.Began), since(period.Responded), since(period.Ended))
}

// caused gets the requests since each mark of a period.
//
// A front end works for the operation until it responds. After that, it only reads for the invariants, so just its changes still count.
// A role that serves no client, such as a worker, counts until the end. It may do all runs in one batch, so one of its changes is enough.
func caused(roles history.Roles, runs int, sinceBegan, sinceResponded, sinceEnded Mark) (all []profile.CausedRequest) {
	counts := map[profile.CausedRequest]int{}
	mayBeBatch := map[profile.CausedRequest]bool{}
	for link, traffic := range sinceBegan {
		from := roles.Of(link.From)
		for _, e := range traffic.Entries {
			later := sinceEnded
			if from.Serves && (e.IsRead || e.IsHandshake) {
				later = sinceResponded
			}
			r := profile.CausedRequest{From: from.Name, To: roles.Of(link.To).Name, Name: e.Name}
			counts[r] += e.Count - countOf(later[link], e.Name)
			mayBeBatch[r] = !from.Serves && !e.IsRead && !e.IsHandshake
		}
	}
	for r, count := range counts {
		if count >= leastCaused || count > 0 && mayBeBatch[r] {
			r.Times = max(1, count/runs)
			all = append(all, r)
		}
	}
	slices.SortFunc(all, func(a, b profile.CausedRequest) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To), cmp.Compare(a.Name, b.Name))
	})
	return all
}

func countOf(traffic protocol.Traffic, name string) int {
	i, isFound := slices.BinarySearchFunc(traffic.Entries, name, func(e protocol.Entry, name string) int { return cmp.Compare(e.Name, name) })
	if !isFound {
		return 0
	}
	return traffic.Entries[i].Count
}
