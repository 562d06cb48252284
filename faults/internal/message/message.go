// Package message has the faults that disturb the messages between a node and the others. Every connection between nodes passes
// a proxy, which relays it unchanged until the fault is injected.
package message

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
	"chaosctl/metrics/history"
)

// DropAcks loses the answers to requests.
func DropAcks() fault.Kind {
	k := proxied("drop_acks", "deliver requests between nodes, but lose the responses", proxy.DropAcks)
	k.Variants = append(k.Variants, "direction=both", "direction=in", "direction=out")
	k.Spec.Aliases = []string{"drop_random_acks"}
	k.AliasParams = map[string]map[string]string{"drop_random_acks": {"node": "peer", "direction": "in"}}
	k.Tactics = []fault.Tactic{
		{Target: fault.OnLink},
		{Target: fault.OnTimeout, Params: "until=timeout"},
		{Target: fault.OnRequest, Params: "request=*", Variants: []string{"end=close", ""}},
		{Target: fault.OnRequest, Params: "request=*,response=half", Variants: []string{"end=close", ""}},
		{Target: fault.OnSlowRequest, Params: "request=*,response=late"},
		{Target: fault.OnSlowRequest, Params: "request=*,response=never"},
	}
	return withRequest(withUntil(k), loseResponse, responseParam(), endParam())
}

// DelayRequests holds requests back.
func DelayRequests() fault.Kind {
	k := proxied("delay_requests", "deliver requests between nodes late", proxy.DelayRequests, system.DelayableMessages)
	k.Variants = append(k.Variants, "direction=both,delay=50ms", "direction=both,delay=1s")
	k.Tactics = []fault.Tactic{
		{Target: fault.OnTimeout, Params: "delay=10m,until=timeout"},
		{Target: fault.OnSlowRequest, Params: "request=*", Variants: []string{"delay=2s", "delay=10m,until=timeout", "delay=300ms"}},
	}
	k = withParams(withUntil(k), func(p *fault.Params, s *proxy.Settings) { s.Delay = p.Duration("delay") },
		fault.DurationParam("delay", "200ms", "how long each message waits"))
	return withRequest(k, holdRequest)
}

// ResetConnections breaks connections again and again.
func ResetConnections() fault.Kind {
	k := proxied("reset_connections", "reset the TCP connections between a node and the others, again and again", proxy.ResetConnections)
	k.Variants = []string{"", "interval=30ms", "interval=500ms"}
	k.Tactics = []fault.Tactic{
		{Target: fault.OnLink, Variants: []string{"interval=30ms", ""}},
		{Target: fault.OnLink, Params: "silent=true"},
		{Target: fault.OnRequest, Params: "request=*", Variants: []string{"", "end=close"}},
	}
	k = withParams(inBothDirections(k), func(p *fault.Params, s *proxy.Settings) { s.Interval = p.Duration("interval") },
		fault.DurationParam("interval", "100ms", "the time between two resets of the connections between two nodes"))
	return withRequest(withSilent(k), loseRequest, endParam())
}

// DuplicateRequests repeats requests.
func DuplicateRequests() fault.Kind {
	return proxied("duplicate_requests", "deliver requests between nodes twice", proxy.DuplicateRequests, system.SeparateRequests)
}

// Reorder lets requests overtake each other.
func Reorder() fault.Kind {
	return proxied("reorder", "deliver requests between nodes in another order", proxy.Reorder, system.SeparateRequests)
}

// withParams adds parameters to a proxied kind. The function reads them.
func withParams(k fault.Kind, read func(*fault.Params, *proxy.Settings), params ...fault.Param) fault.Kind {
	k.Spec.Params = append(k.Spec.Params, params...)
	readCommon := k.New
	k.New = func(p *fault.Params) fault.Injector {
		d := readCommon(p).(disturbance)
		read(p, &d.settings)
		return d
	}
	return k
}

// inBothDirections changes the defaults of a proxied kind, so that it affects all connections of a random node, whichever node has
// opened them.
func inBothDirections(k fault.Kind) fault.Kind {
	for i, p := range k.Spec.Params {
		k.Spec.Params[i].Default = cmp.Or(map[string]string{"node": "any", "direction": "both"}[p.Name], p.Default)
	}
	return k
}

func proxied(name, summary string, kind proxy.Kind, needs ...system.Capability) fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name: name, Summary: summary,
			Params: []fault.Param{
				fault.NodeParam("node", "peer", "the node at one end of the connections; any is a random node, peer a random node other than the primary"),
				{
					Name: "direction", Default: "in", Range: "in, out or both",
					Help: "in: connections that the other nodes open to the node; out: those that it opens to them",
				},
				fault.DurationParam("for", "500ms", "how long the fault lasts"),
				fault.PortSetParam("port", "affect only connections to these ports"),
				fault.NodeSetParam("peers", "all", "the nodes at the other end"),
			},
			Requirements: []string{"the program iptables", "a network namespace for each node"},
			ConflictKey:  "messages",
			Coverage:     fault.Coverage{Overlap: true},
			Needs:        fault.Needs{Lab: []lab.Capability{lab.Connections}, System: needs, Programs: []string{"iptables"}},
		},
		Variants: []string{"direction=both"}, // in many services, only one side opens connections
		New: func(p *fault.Params) fault.Injector {
			p.OmitDefault("peers")
			return disturbance{
				settings: proxy.Settings{Kind: kind}, node: p.Node("node"), direction: p.Choice("direction", "in", "out", "both"), ports: p.PortSet("port"),
				peers: p.NodeSet("peers"),
			}
		},
	}
}

type disturbance struct {
	settings  proxy.Settings // without links and random choices
	node      fault.NodeChoice
	direction string
	ports     fault.PortSet
	peers     fault.NodeSet

	endsAtTimeout bool  // of a caller
	peerNodes     []int // once injected

	interception // once prepared
}

// interception is shared by all faults of a cluster that have the same ports.
type interception struct {
	proxy   *proxy.Proxy
	network lab.Network // whose datagrams count; nil if the user has chosen the traffic by its ports
	atStart datagramCounts
}

type interceptionKey struct{ ports string }

// CheckNodes implements fault.NodeChecker.
func (disturbance) CheckNodes(nodes int) error {
	if nodes == 1 {
		return &fault.ParameterError{Parameter: "node", Problem: "has no other node in a cluster of 1"}
	}
	return nil
}

// Prepare leads the connections of each node through the proxy.
func (d disturbance) Prepare(ctx context.Context, s fault.Setup) (_ fault.Injector, err error) {
	ports, selected := proxy.SplitPorts(s, d.ports)
	d.settings.Ports = selected
	d.interception, err = fault.Once(s, interceptionKey{ports.String()}, func() (interception, error) { return intercept(ctx, s, ports) })
	if !selected.IsAll() {
		d.network = nil
	}
	return d, err
}

func intercept(ctx context.Context, s fault.Setup, ports fault.PortSet) (i interception, err error) {
	i.proxy, err = proxy.Of(ctx, s, ports)
	if err != nil {
		return i, err
	}
	if ports.IsAll() {
		i.network = s.Network
	}
	i.atStart, err = countDatagrams(ctx, i.network)
	return i, err
}

// Inject starts to disturb messages. Whether that had an effect is known after Heal, which waits until no message is held.
func (d disturbance) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	if d.proxy == nil {
		return nil, errors.New("it was not prepared before the nodes started")
	}
	n, err := d.node.Select(t)
	if err != nil {
		return nil, err
	}
	d.peerNodes, err = d.peers.Select(t, n.Number)
	if err != nil {
		return nil, err
	}
	links := d.links(t, n.Number)
	before, err := countDatagrams(ctx, d.network)
	if err != nil {
		return nil, err
	}
	d.settings.Links, d.settings.Rand = links, rand.New(rand.NewPCG(t.Rand.Uint64(), t.Rand.Uint64()))
	earlier := d.proxy.Messages(links)
	active := d.proxy.Inject(d.settings)
	injected := t.Active(history.FaultWindow{
		Nodes:  []int{n.Number},
		Facts:  map[string]int64{"links": int64(len(links))},
		Reason: "messages are counted after the heal",
	}, func(ctx context.Context, w *history.FaultWindow) error {
		if err := active.Heal(ctx); err != nil {
			return fmt.Errorf("deliver the held messages: %w", err)
		}
		maps.Copy(w.Facts, active.Facts())
		w.Effective, w.Reason = active.HadEffect(), d.whyNoEffect(links, earlier, w.Facts)
		if !w.Effective && d.isIdleChoice(t, links) {
			w.Facts[fault.IdleChoice] = 1
		}
		after, err := countDatagrams(ctx, d.network)
		if err != nil {
			w.Effective, w.Reason = false, err.Error()
			return nil //nolint:nilerr // the fault is healed
		}
		traffic{after.since(before, links), after.since(d.atStart, links), d.proxy.Messages(links)}.judge(w)
		return nil
	})
	if d.endsAtTimeout {
		return stall{onLinks{injected, links}, active}, nil
	}
	return onLinks{injected, links}, nil
}

// onLinks is an injection that acts on the connections of some links.
type onLinks struct {
	fault.Injection
	links map[proxy.Link]bool
}

// Links lets the harness find the nodes that the fault touches.
func (o onLinks) Links() []proxy.Link { return slices.Collect(maps.Keys(o.links)) }

// isIdleChoice reports whether the links have never carried a message, unlike those of another node that could have been drawn.
func (d disturbance) isIdleChoice(t fault.Target, links map[proxy.Link]bool) bool {
	for node := range t.Nodes {
		if choice := d.node.String(); (choice == "any" || choice == "peer" && node != t.Primary) && d.proxy.Messages(d.links(t, node)) > 0 {
			return d.proxy.Messages(links) == 0
		}
	}
	return false
}

func (d disturbance) links(t fault.Target, node int) map[proxy.Link]bool {
	links := map[proxy.Link]bool{}
	for _, l := range t.Links([]int{node}, d.direction) {
		peer := l.From
		if peer == node {
			peer = l.To
		}
		if slices.Contains(d.peerNodes, peer) {
			links[proxy.Link(l)] = true
		}
	}
	return links
}

// whyNoEffect gets the number of messages on the links before the fault.
func (d disturbance) whyNoEffect(links map[proxy.Link]bool, earlier int64, facts map[string]int64) string {
	switch messages := d.proxy.Messages(links); {
	case messages == 0 && !d.ports.IsAll():
		return fmt.Sprintf("no message was affected: the nodes have sent nothing to port %v on these links", d.ports)
	case messages > 0 && d.settings.Kind == proxy.HTTPError:
		return "no request was affected: during the fault, the nodes sent no matching HTTP/1 request that the proxy could read on these links"
	case facts[proxy.RequestsHeldInVain] > 0:
		return fmt.Sprintf("no message was affected: %d requests were held, but no later one overtook them, as when nodes send one at a time",
			facts[proxy.RequestsHeldInVain])
	case messages > earlier:
		return fmt.Sprintf("no message was affected: the fault applied to none of the %d that the nodes sent meanwhile", messages-earlier)
	}
	return "no message was affected: the nodes sent too little during the fault"
}
