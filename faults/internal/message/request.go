package message

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/place"
	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// withRequest adds the parameters that aim a fault at the requests with one name. The function completes the rule. It reads the further
// parameters, which also need a request.
func withRequest(k fault.Kind, complete func(*fault.Params, disturbance, *proxy.Rule), further ...fault.Param) fault.Kind {
	const noLimit = "all"
	added := slices.Concat(place.RequestParams("affect only this request, at all nodes that node can stand for", 10*time.Minute), []fault.Param{
		{Name: "count", Default: noLimit, Range: "all, or a number from 1 to 100000", Help: "with request: end the fault after this many"},
		{Name: "each", Default: "false", Range: "true or false", Help: "with request: count applies to each different request that matches"},
		{Name: "reconnect", Default: "false", Range: "true or false", Help: "with request: first reset the connections whose handshake had it"},
	}, further)
	ofLinks := slices.DeleteFunc(slices.Clone(k.Spec.Params), func(p fault.Param) bool {
		return !slices.Contains([]string{"interval", "silent", "percent", "method", "path"}, p.Name)
	})
	k.Spec.Params = append(k.Spec.Params, added...)
	readOthers := k.New
	k.New = func(p *fault.Params) fault.Injector {
		unaimed := readOthers(p)
		rule, isAimed := place.ReadRequest(p, added)
		if !isAimed {
			return unaimed
		}
		for _, param := range ofLinks {
			p.OmitDefault(param.Name)
			if p.Text(param.Name) != param.Default {
				p.Reject(param.Name, "cannot be combined with request")
			}
		}
		if p.Text("count") != noLimit {
			rule.Count = p.Number("count", 1, place.MaxCount)
		}
		rule.IsPerName = p.Bool("each") && rule.Count > 0
		rule.Reconnects = p.Bool("reconnect")
		d, _ := unaimed.(disturbance) // anything else is rejected above
		rule.EndsAtTimeout = d.endsAtTimeout
		complete(p, d, &rule)
		return requestFault{scope: d, rule: rule}
	}
	return k
}

func endParam() fault.Param {
	return fault.Param{Name: "end", Default: "reset", Range: "reset or close", Help: "with request: the connection ends with a reset, or with a FIN"}
}

func readEnd(p *fault.Params) (closes bool) { return p.Choice("end", "reset", "close") == "close" }

func responseParam() fault.Param {
	return fault.Param{
		Name: "response", Default: "lost", Range: "lost, half, late or never",
		Help: "with request: lost and half end the connection; late waits until the caller gives up; never leaves the connection silent for good",
	}
}

func loseRequest(p *fault.Params, _ disturbance, r *proxy.Rule) {
	r.Outcome = proxy.RequestLost
	r.Closes = readEnd(p)
}

func holdRequest(_ *fault.Params, d disturbance, r *proxy.Rule) {
	r.Outcome = proxy.RequestHeld
	r.Delay = d.settings.Delay
}

func failRequest(_ *fault.Params, d disturbance, r *proxy.Rule) {
	r.Outcome = proxy.RequestFailed
	if d.settings.Failure.IsDelivered {
		r.Outcome = proxy.ResponseFailed
	}
	r.Status = d.settings.Failure.Status
}

func loseResponse(p *fault.Params, _ disturbance, r *proxy.Rule) {
	outcomes := map[string]proxy.Outcome{
		"lost": proxy.ResponseLost, "half": proxy.ResponseHalved, "late": proxy.ResponseHeld, "never": proxy.ResponseSilent,
	}
	r.Outcome = outcomes[p.Choice("response", slices.Sorted(maps.Keys(outcomes))...)]
	r.Closes = readEnd(p)
	if r.Outcome == proxy.ResponseSilent {
		p.Need(lab.Silence)
	}
	if r.EndsAtTimeout {
		p.Reject("until", "cannot be combined with request, which has response=late for that")
	}
}

// requestFault applies a rule to the links of a disturbance.
type requestFault struct {
	scope disturbance
	rule  proxy.Rule   // without links
	proxy *proxy.Proxy // once prepared
}

// CheckNodes implements fault.NodeChecker.
func (f requestFault) CheckNodes(nodes int) error { return f.scope.CheckNodes(nodes) }

// RefineSpec lets the faults on different requests run together.
func (f requestFault) RefineSpec(s *fault.Spec) {
	s.SteadyLoad = true
	s.ConflictKey = fmt.Sprintf("%s: %s %s %v", f.rule.Outcome, f.rule.Request, f.scope.direction, f.scope.peers)
	if f.rule.Error != "" {
		s.ConflictKey += " " + string(f.rule.Error)
	}
}

// Soften implements fault.Softener.
func (f requestFault) Soften() (param, value string, milder fault.Injector) {
	if f.rule.Count <= 1 { // the text of the fault lacks the default
		return "", "", nil
	}
	f.rule.Count = 1
	return "count", "1", f
}

// OtherRequests lets a replay go on if the request is gone.
func (requestFault) OtherRequests() []map[string]string {
	return []map[string]string{{"request": "*", "each": "true", "nth": "1", "wait": "2s"}}
}

// Prepare implements fault.Preparer.
func (f requestFault) Prepare(ctx context.Context, s fault.Setup) (_ fault.Injector, err error) {
	ports, selected := proxy.SplitPorts(s, f.scope.ports)
	f.rule.Ports = selected
	f.proxy, err = proxy.Of(ctx, s, ports)
	return f, err
}

// Inject applies the rule. The window names both ends of its links, because a held request may keep locks that other callers need.
func (f requestFault) Inject(_ context.Context, t fault.Target) (fault.Injection, error) {
	if f.proxy == nil {
		return nil, errors.New("it was not prepared before the nodes started")
	}
	f.rule.Links = map[proxy.Link]bool{}
	for _, node := range place.Candidates(t, f.scope.node) {
		peers, err := f.scope.peers.Select(t, node)
		if err != nil {
			return nil, err
		}
		f.scope.peerNodes = peers
		maps.Copy(f.rule.Links, f.scope.links(t, node))
	}
	active := f.proxy.Apply(f.rule)
	window := history.FaultWindow{Nodes: endsOf(slices.Collect(maps.Keys(f.rule.Links))), Reason: "requests are counted after the heal"}
	injected := t.Active(window, func(ctx context.Context, w *history.FaultWindow) error {
		if f.rule.IsPerName && f.rule.Wait < w.Planned && !wait.IsClosed(active.Done()) {
			w.Facts[history.RequestsLeft] = 1
		}
		if err := active.Remove(ctx); err != nil {
			return fmt.Errorf("deliver the held messages: %w", err)
		}
		f.addEvidence(w, active)
		return nil
	})
	return requestInjection{place.AtRequest{Injection: injected, Rule: active}, f.rule.Links}, nil
}

func (f requestFault) addEvidence(w *history.FaultWindow, active *proxy.ActiveRule) {
	result := active.Result()
	w.Facts[history.RequestsHit] = int64(result.Count)
	for fact, count := range map[string]int{
		proxy.CallersGaveUp: result.GaveUp, proxy.ConnectionsReset: result.Reconnects,
		proxy.RequestsUnfinished: result.Unfinished, proxy.RefusalsPassed: result.Refusals,
	} {
		if count > 0 {
			w.Facts[fact] = int64(count)
		}
	}
	if result.Unfinished > 0 {
		w.Limit = "a fault hit a response before the server was seen to finish, so that request may have had no effect"
	}
	w.Effective = len(result.Links) > 0 // a caller may never recover from the reset alone
	if w.Effective {
		w.Nodes = endsOf(result.Links)
	} else {
		place.NoteMiss(w, f.proxy, f.rule, active)
	}
}

func endsOf(links []proxy.Link) (nodes []int) {
	for _, l := range links {
		nodes = append(nodes, l.From, l.To)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

type requestInjection struct {
	place.AtRequest
	links map[proxy.Link]bool
}

// Links is onLinks.Links. Once requests are hit, only their links count.
func (i requestInjection) Links() []proxy.Link {
	if hit := i.Rule.Result().Links; len(hit) > 0 {
		return hit
	}
	return slices.Collect(maps.Keys(i.links))
}

// Done lets the cycle heal the fault before its time.
func (i requestInjection) Done() <-chan struct{} { return i.Rule.Done() }
