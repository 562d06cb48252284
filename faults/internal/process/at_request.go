package process

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/place"
	"chaosctl/faults/proxy"
	"chaosctl/metrics/history"
)

// AtRequest adds the parameters with which a kind hits the caller of a request. The kind must have the parameter node.
func AtRequest(plain fault.Kind) fault.Kind {
	k := plain
	added := append(place.RequestParams("hit the node that sends this request, after its effect and before the response", 5*time.Second),
		fault.NodeSetParam("peers", "all", "with request: the nodes that get it"))
	canPrecede := plain.Spec.Name == Kill().Spec.Name
	if canPrecede {
		added = append(added, place.WhenParam())
	}
	k.Spec.Params = append(k.Spec.Params, added...)
	k.Tactics = append(k.Tactics, fault.Tactic{Target: fault.OnCaller, Params: "request=*"})
	k.New = func(p *fault.Params) fault.Injector {
		unaimed := plain.New(p)
		rule, isAimed := place.ReadRequest(p, added)
		if !isAimed {
			return unaimed
		}
		rule.Outcome = proxy.ResponseHeld
		if canPrecede && place.IsBefore(p) {
			rule.Outcome = proxy.RequestLost
		}
		rule.Count = 1
		a := atRequest{plain: plain, rule: rule, callers: p.Nodes("node")}
		p.Need(lab.Connections)
		a.peers = p.NodeSet("peers")
		for _, param := range plain.Spec.Params {
			if param.Name != "node" {
				a.arguments += fmt.Sprintf(",%s=%q", param.Name, p.Text(param.Name))
			}
		}
		return a
	}
	return k
}

// atRequest holds the response to a request, and hits its caller meanwhile.
type atRequest struct {
	plain     fault.Kind
	arguments string // of the plain fault, after its node
	callers   fault.Nodes
	rule      proxy.Rule // without links
	peers     fault.NodeSet
	proxy     *proxy.Proxy // once prepared
}

// RefineSpec gets the fault a fault.Pacer, because the load must last until the request has come.
func (atRequest) RefineSpec(s *fault.Spec) {
	s.Steps = true
	s.Needs.Programs = []string{"iptables"}
}

// CheckNodes implements fault.NodeChecker.
func (atRequest) CheckNodes(nodes int) error {
	if nodes == 1 {
		return &fault.ParameterError{Parameter: "request", Problem: "needs a second node that gets it"}
	}
	return nil
}

// OtherRequests lets a replay go on if the request is gone. A cycle has only one hit, so it takes many to reach each step of a caller.
func (atRequest) OtherRequests() (all []map[string]string) {
	const steps = 16
	for step := range steps {
		all = append(all, map[string]string{"request": "*", "nth": strconv.Itoa(step + 1)})
	}
	return all
}

// Prepare implements fault.Preparer.
func (a atRequest) Prepare(ctx context.Context, s fault.Setup) (_ fault.Injector, err error) {
	a.proxy, err = proxy.Of(ctx, s, fault.PortSet{})
	return a, err
}

// shutdownHold is how long a caller that shuts down must wait for its response. One that drains its work then ends well within its grace.
const shutdownHold = 500 * time.Millisecond

// Inject returns once the caller is hit, or the wait is over.
func (a atRequest) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	if a.proxy == nil {
		return nil, errors.New("it was not prepared before the nodes started")
	}
	callers := place.Candidates(t, a.callers)
	links, err := a.linksOf(t, callers)
	if err != nil {
		return nil, err
	}
	a.rule.Links = links
	expired := place.AfterClients(ctx, t, a.rule.Wait)
	if expired != nil {
		a.rule.Wait = 0
	}
	returned := make(chan struct{})
	a.rule.BeforeDisconnect = func() { <-returned }
	active := a.proxy.Apply(a.rule)
	release := func() { _ = active.Remove(ctx) } // the response goes on in any case
	defer release()
	defer close(returned)
	if !awaitHit(ctx, t, active, expired) {
		window := history.FaultWindow{Nodes: callers, Facts: map[string]int64{}}
		place.NoteMiss(&window, a.proxy, a.rule, active)
		missed := t.Active(window, nil)
		return miss{missed, active}, context.Cause(ctx)
	}
	caller := active.Result().Hits[0].From
	if t.Choose != nil {
		if _, err := t.Choose([]int{caller}, 1); err != nil {
			return nil, err
		}
	}
	releaseRequests(ctx, t, paceShare)
	defer time.AfterFunc(shutdownHold, release).Stop()
	injected, err := a.hit(ctx, t, caller)
	if err != nil {
		return nil, err
	}
	return place.AtRequest{Injection: injected, Rule: active}, nil
}

func (a atRequest) hit(ctx context.Context, t fault.Target, caller int) (fault.Injection, error) {
	f, err := fault.Parse([]fault.Kind{a.plain}, fmt.Sprintf("%s(node=%d%s)", a.plain.Spec.Name, caller, a.arguments))
	if err != nil {
		return nil, err
	}
	return f.Injector.Inject(ctx, t)
}

func (a atRequest) linksOf(t fault.Target, callers []int) (map[proxy.Link]bool, error) {
	peers, err := a.peers.Select(t)
	links := map[proxy.Link]bool{}
	for _, caller := range callers {
		for _, l := range t.Links([]int{caller}, "out") {
			links[proxy.Link(l)] = slices.Contains(peers, l.To)
		}
	}
	return links, err
}

// The load is released in steps, so that some of it remains for the signal and the time after it.
const (
	paceShare    = 0.1
	paceSteps    = 8
	paceInterval = 100 * time.Millisecond
)

func awaitHit(ctx context.Context, t fault.Target, rule *proxy.ActiveRule, expired <-chan time.Time) bool {
	ticks := time.Tick(paceInterval)
	for step := 0; ; step++ {
		if step < paceSteps {
			t.Pacer.Release(paceShare)
		}
		select {
		case <-ticks:
		case <-rule.FirstHit():
			return true
		case <-expired:
			return false
		case <-rule.Done():
			return false
		case <-ctx.Done():
			return false
		}
	}
}

// miss is the injection of a fault whose request has not come.
type miss struct {
	fault.Injection
	rule *proxy.ActiveRule
}

// Done spares the cycle the duration of the fault.
func (m miss) Done() <-chan struct{} { return m.rule.Done() }
