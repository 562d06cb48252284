package suite

import (
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/profile"
	"chaosctl/runner/effects"
)

// Recordings is the number of runs without faults that a comparison needs. One run cannot tell a constant from a random value.
const Recordings = 2

// Recording is a run without faults. It travels between clusters as JSON, and must not be stored, because it derives from values.
type Recording struct {
	Calls []recordedCall
	// Background has the requests that come without any call, and Restless the tables that change then.
	Background []request
	Restless   []sqlstate.Object
	HasPolls   bool     // some of those requests have ended, so a worker may begin only at its next poll
	Sources    []string // the tables that the application has read
	Failed     []string // tests
	// NeedsNewData is set if a driver has passed, and then failed on the same data.
	NeedsNewData bool
}

type recordedCall struct {
	Route    string
	IsRead   bool
	Status   int
	Requests []request       // in their order
	Prompt   int             // how many of them came before the response
	Changes  effects.Changes // nil if they are unknown
	Latency  time.Duration
	Lag      time.Duration // from the response to the last request
	IsShared bool          // another call has run meanwhile, so it gets no fault
}

// request is one between two roles.
type request struct {
	From, To, Name string
	IsRead         bool
	IsExternal     bool // its server is a provider
	IsSQL          bool // the comparison of rows shows its effect
}

func (r request) String() string {
	return profile.Request{From: r.From, To: r.To, Name: r.Name}.String()
}

func (r request) isInsert() bool { return r.IsSQL && strings.HasPrefix(r.Name, "INSERT") }

func (r request) changesProvider() bool { return r.IsExternal && !r.IsRead }

// covers allows for names that get more general during a run.
func (r request) covers(other request) bool {
	return r.From == other.From && r.To == other.To && (protocol.Matches(r.Name, other.Name) || protocol.Matches(other.Name, r.Name))
}

func countOf(r request, all []request) int { return each.Count(all, r.covers) }

// variant stands for the calls of a route that have the same status, and change the same tables. A checkout may be paid, declined,
// or a repetition that changes nothing.
type variant struct {
	calls []recordedCall
	usual *effects.Usual // nil if the changes are unknown

	recordings map[int]bool // that have it
}

func (v *variant) status() int { return v.calls[0].Status }

func (v *variant) isError() bool { return response{status: v.status()}.isError() }

// counts returns how often a call sends a request, at least and at most.
func (v *variant) counts(r request) (least, most int) {
	counts := each.Map(v.calls, func(c recordedCall) int { return countOf(r, c.Requests) })
	return slices.Min(counts), slices.Max(counts)
}

// writes returns the changing requests that each call sends, from a position in its list on.
func (v *variant) writes(from int) []request {
	return each.Unique(each.Filter(v.calls[0].Requests[from:], func(r request) bool {
		least, _ := v.counts(r)
		return !r.IsRead && least > 0
	}))
}

func (v *variant) lateWrites() []request { return v.writes(v.calls[0].Prompt) }

func (v *variant) lag() time.Duration {
	return slices.Max(each.Map(v.calls, func(c recordedCall) time.Duration { return c.Lag }))
}

// precedesWrites reports whether a failure of a request can leave no trace.
func (v *variant) precedesWrites(r request) bool {
	requests := v.calls[0].Requests
	first := slices.IndexFunc(requests, func(other request) bool { return !other.IsRead || r.covers(other) })
	return first >= 0 && r.IsRead && r.covers(requests[first])
}

// Known is what the recordings have shown.
type Known struct {
	variants map[string][]*variant // by route
	// order has the variants of each changing call, if all recordings have sent them in one order. Reads are left out, because tests
	// repeat those until they see a result.
	order [][]*variant

	background []request
	restless   []sqlstate.Object
	hasPolls   bool
	broken     []string // the tests that fail without faults
}

// Learn groups the calls of some recordings. If a guarantee asks for that, each difference in the database is damage.
func Learn(recordings []Recording, isGuaranteed bool) *Known {
	k := &Known{variants: map[string][]*variant{}}
	var sources []string
	for _, r := range recordings {
		k.background = each.AppendNew(k.background, r.Background...)
		k.restless = each.AppendNew(k.restless, r.Restless...)
		k.broken = each.AppendNew(k.broken, r.Failed...)
		k.hasPolls = k.hasPolls || r.HasPolls
		sources = each.AppendNew(sources, r.Sources...)
	}
	orders := make([][]*variant, len(recordings))
	for i, r := range recordings {
		for _, c := range r.Calls {
			v := k.add(c)
			v.recordings[i] = true
			if !c.IsRead {
				orders[i] = append(orders[i], v)
			}
		}
	}
	k.order = commonOrder(orders)
	for route, variants := range k.variants {
		for _, v := range variants {
			if v.calls[0].Changes != nil {
				changes := each.Map(v.calls, func(c recordedCall) effects.Changes { return c.Changes })
				v.usual = new(effects.NewUsual(route, changes, len(v.recordings), sources, isGuaranteed))
			}
		}
	}
	return k
}

func (k *Known) add(c recordedCall) *variant {
	c.Changes = c.Changes.Without(k.restless)
	i := slices.IndexFunc(k.variants[c.Route], func(v *variant) bool {
		first := v.calls[0]
		return first.Status == c.Status && (first.Changes == nil) == (c.Changes == nil) && first.Changes.IsAlike(c.Changes)
	})
	if i < 0 {
		i = len(k.variants[c.Route])
		k.variants[c.Route] = append(k.variants[c.Route], &variant{recordings: map[int]bool{}})
	}
	v := k.variants[c.Route][i]
	v.calls = append(v.calls, c)
	return v
}

func routeOf(v *variant) string { return v.calls[0].Route }

func commonOrder(orders [][]*variant) (common [][]*variant) {
	for _, order := range orders {
		if !slices.Equal(each.Map(order, routeOf), each.Map(orders[0], routeOf)) {
			return nil
		}
		common = slices.Grow(common, len(order))[:len(order)]
		for i, v := range order {
			common[i] = each.AppendNew(common[i], v)
		}
	}
	return common
}

// Route is one that all recordings have called.
type Route struct {
	profile.Operation

	Calls int // in one run
	// MayRace is set if it writes rows after a read, so that a double submit is worth a try.
	MayRace bool
}

// Routes returns them in the order of their names, with the requests that they have caused in each recording.
func (k *Known) Routes() (all []Route) {
	for _, name := range slices.Sorted(maps.Keys(k.variants)) {
		route := Route{Operation: profile.Operation{Name: name}}
		for _, v := range k.variants[name] {
			if len(v.recordings) < Recordings || v.calls[0].IsShared {
				continue
			}
			route.Calls += len(v.calls) / Recordings
			route.MayRace = route.MayRace || v.raceHold() != nil
			route.addRequests(v)
		}
		if len(route.Requests) > 0 {
			all = append(all, route)
		}
	}
	return all
}

func (route *Route) addRequests(v *variant) {
	all := slices.Concat(each.Map(v.calls, func(c recordedCall) []request { return c.Requests })...)
	for _, r := range each.Unique(all) {
		counts := each.Map(v.calls, func(c recordedCall) int { return countOf(r, c.Requests) })
		slices.Sort(counts)
		caused := profile.CausedRequest{From: r.From, To: r.To, Name: r.Name, Times: counts[len(counts)-Recordings]}
		i := slices.IndexFunc(route.Requests, func(other profile.CausedRequest) bool {
			return other.From == r.From && other.To == r.To && other.Name == r.Name
		})
		switch {
		case i >= 0:
			route.Requests[i].Times = max(route.Requests[i].Times, caused.Times)
		case caused.Times > 0:
			route.Requests = append(route.Requests, caused)
		}
	}
}
