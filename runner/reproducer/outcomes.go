package reproducer

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
	"chaosctl/runner/schedule"
)

// Try is one outcome at one request, with the words of metrics.Interruption.
type Try struct{ Request, Outcome string }

// outcome is the fault that gives a request an outcome.
type outcome struct {
	name   string
	fault  string
	phrase string // completes "it fails ..."; empty if a replay does not vary a fault into it
	isSlow bool   // its caller must wait
	isHTTP bool
}

func outcomes() []outcome {
	return []outcome{
		{name: string(proxy.ResponseLost), fault: "drop_acks", phrase: "if the response is lost"},
		{name: string(proxy.RequestLost), fault: "reset_connections", phrase: "if the request is lost"},
		{name: string(proxy.RequestHeld), fault: "delay_requests(delay=10m,until=timeout)", phrase: "if the request arrives late", isSlow: true},
		{name: string(proxy.ResponseHeld), fault: "drop_acks(response=late)", phrase: "if the response is late", isSlow: true},
		{name: string(proxy.ResponseHalved), fault: "drop_acks(response=half)", phrase: "if the response is cut in half"},
		{name: string(proxy.ServerError), fault: "server_error", phrase: "if the server responds with an error"},
		{name: string(proxy.RequestFailed), fault: "http_error(status=503)", phrase: "after an HTTP error", isHTTP: true},
		{name: string(proxy.ResponseFailed), fault: "http_error(status=503,delivered=true)", phrase: "after an HTTP error that hides a success", isHTTP: true},
		{name: "kill", fault: "kill(down=20ms)"},
		{name: "stop", fault: "stop(down=20ms)"},
		{name: "pause", fault: "pause", isSlow: true},
	}
}

// LossOutcomes returns the outcomes that any broken connection has.
func LossOutcomes() []string { return []string{string(proxy.ResponseLost), string(proxy.RequestLost)} }

// OutcomesLike returns the further outcomes that a fault may have given the requests of its nodes.
func OutcomesLike(w history.FaultWindow) []string {
	late := []string{string(proxy.ResponseHeld), string(proxy.RequestHeld)}
	switch {
	case len(w.Requests) > 0 && !harshness.EndsNodes(w) && len(w.Stopped) == 0:
		i := slices.IndexFunc(outcomes(), func(o outcome) bool { return strings.HasPrefix(w.Requests[0].Outcome, o.name) })
		if i < 0 {
			return late
		}
		return []string{outcomes()[i].name}
	case harshness.Of(w) == harshness.Stop:
		return []string{"stop"}
	case harshness.EndsNodes(w):
		return []string{"kill"}
	case w.DiskFailed:
		return []string{string(proxy.ServerError)}
	case len(w.Stopped) > 0:
		return append(late, "pause")
	}
	return late
}

// The times of a fault at a request. The slow one outlasts the timeouts that most applications choose.
const (
	requestWait  = 1200 * time.Millisecond
	quickOutcome = 4 * time.Second
	slowOutcome  = 11 * time.Second
)

// at returns the fault with the parameters that select some requests. A caller is hit only once, on any of its links.
func (o outcome) at(kinds []fault.Kind, aim faultexpr.Fault, duration time.Duration) (fault.Fault, error) {
	written := faultexpr.Read(o.fault)
	hitsCaller := o.name == written.Kind
	if hitsCaller {
		aim = aim.Only("node", "peers", "request", "nth", "wait")
	}
	for _, p := range aim.Params {
		written = written.With(p.Name, p.Value)
	}
	if !hitsCaller || o.isSlow {
		written = written.With("for", duration.String())
	}
	return fault.Parse(kinds, written.String())
}

// Trying returns a case of the same cluster with one round for each try, in which an operation runs alone. It leaves out the tries that
// the service cannot get, and returns the others. The operation may be empty. A slow outcome lasts as long as some fault has.
func (c Case) Trying(kinds []fault.Kind, tries []Try, operation string, lasted time.Duration) (_ Case, possible []Try) {
	if operation == "" {
		operation = schedule.AnyOperation
	}
	chain := Case{
		Nodes: c.Nodes, Quorum: c.Quorum, Writes: c.Writes, Clients: 1, Burst: 1, Workload: c.Workload, Allowance: c.Allowance, Work: c.Work,
	}
	for _, t := range tries {
		o := outcomes()[slices.IndexFunc(outcomes(), func(o outcome) bool { return o.name == t.Outcome })]
		duration := quickOutcome
		if o.isSlow {
			duration = max(lasted, requestWait)
		}
		f, err := o.at(kinds, aimAt(t.Request), duration)
		if err != nil { // such as a kill of a third party
			continue
		}
		possible = append(possible, t)
		chain.Rounds = append(chain.Rounds, schedule.Round{
			AtOnce: len(chain.Rounds) > 0, Faults: []fault.Fault{f},
			Starts: []schedule.Start{{{Event: schedule.OnOperation, Operation: operation}}},
		})
	}
	return chain, possible
}

// aimAt takes a request with its roles.
func aimAt(request string) faultexpr.Fault {
	link, name, _ := strings.Cut(request, ": ")
	from, to, _ := strings.Cut(link, " → ")
	return faultexpr.Fault{Params: []faultexpr.Param{
		{Name: "node", Value: from}, {Name: "direction", Value: "out"}, {Name: "peers", Value: to},
		{Name: "request", Value: name}, {Name: "count", Value: "1"}, {Name: "wait", Value: requestWait.String()},
	}}
}

// Calm returns a case of the same cluster with one fault, at a moment without planned requests.
func (c Case) Calm(f fault.Fault) Case {
	c.Before = nil
	c.Rounds = []schedule.Round{{Faults: []fault.Fault{f}, Starts: []schedule.Start{nil}}}
	return c.quiet()
}

// OnlyLoad returns a case with the same clients, which run for a second without any fault.
func (c Case) OnlyLoad() Case {
	c.Before = nil
	c.Rounds = nil
	c.Burst = 0
	c.Load = time.Second
	return c
}

var httpName = regexp.MustCompile(`^[A-Z]+ /`)

// withOtherOutcomes returns the variations in which the fault at a request has another outcome. Of several such faults, it takes the
// last one at the request of the failure, which may be empty.
//
// Suppose that a caller now asks whether its charge has arrived before it repeats it. That survives a lost response. But if the first
// request is only late, the answer is no, and both arrive.
func (c Case) withOtherOutcomes(kinds []fault.Kind, request string) (all []Variation) {
	guilty := c.faultAt(request)
	for _, o := range outcomes() {
		varied := c.Replacing(func(_ int, f fault.Fault) fault.Fault {
			if f.Brief() != guilty {
				return f
			}
			return o.inPlaceOf(kinds, f)
		})
		if o.phrase == "" || varied.Key() == c.Key() {
			continue
		}
		if varied.Burst == 0 { // a fixed number of operations would be spread over the whole time
			varied.Burst = quietBurst
		}
		allowWaits(varied)
		tries := otherTries
		if o.isSlow {
			tries = 1
		}
		all = append(all, Variation{Case: varied, Name: o.phrase, Tries: tries})
	}
	again := c.Replacing(func(_ int, f fault.Fault) fault.Fault {
		if f.Brief() != guilty || f.Param("count") != "1" || f.Param("each") == "true" {
			return f
		}
		return WithParams(f, map[string]string{"count": retriesHit})
	})
	if again.Key() != c.Key() {
		all = append(all, Variation{Case: again, Name: "if the retries are hit too", Tries: otherTries})
	}
	return all
}

// retriesHit is the number of hits in a row, which also reaches the retries of a caller.
const retriesHit = "4"

// faultAt returns the text of the last fault at a request with its roles, or else at any request. It returns "" if there is none.
func (c Case) faultAt(request string) string {
	var named, other string
	for _, f := range c.Faults() {
		if _, isAimed := f.Injector.(requestAimer); !isAimed {
			continue
		}
		other = f.Brief()
		if strings.HasSuffix(request, ": "+f.Param("request")) {
			named = f.Brief()
		}
	}
	return cmp.Or(named, other)
}

// inPlaceOf returns a fault itself if it has the outcome already, or cannot have it.
func (o outcome) inPlaceOf(kinds []fault.Kind, f fault.Fault) fault.Fault {
	if o.isOf(f) {
		return f
	}
	request := f.Param("request")
	isHTTP := httpName.MatchString(request)
	if request != "*" && (o.isHTTP && !isHTTP || o.name == string(proxy.ServerError) && isHTTP) {
		return f
	}
	aim := faultexpr.Read(f.Brief()).Only("node", "direction", "peers", "port", "request", "nth", "count", "each", "wait", "reconnect")
	if !f.Spec.ActsOnLinks() {
		aim = aim.With("direction", "out").With("count", "1")
	}
	duration := max(f.Duration, quickOutcome)
	if o.isSlow {
		duration = max(f.Duration, slowOutcome)
	}
	if !aim.Has("count") {
		duration = f.Duration
	}
	other, err := o.at(kinds, aim, duration)
	if err != nil {
		return f
	}
	return other
}

func (o outcome) isOf(f fault.Fault) bool {
	own := faultexpr.Read(o.fault)
	other := faultexpr.Read(f.Brief())
	return own.Kind == other.Kind && !slices.ContainsFunc([]string{"response", "until", "delivered"}, func(name string) bool {
		return own.Param(name) != other.Param(name)
	})
}
