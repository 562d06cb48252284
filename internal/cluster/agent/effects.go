package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"

	"chaosctl/internal/cluster/agent/firewall"
	"chaosctl/internal/cluster/agent/links"
	"chaosctl/internal/cluster/agent/wire"
	"chaosctl/internal/sys/procs"
)

type (
	// Endpoint is an address on which a node listens that chaosctl has not started.
	Endpoint = links.Endpoint
	// Topology says where such nodes are.
	Topology = links.Topology
	// Effect says what happens to the packets between them.
	Effect = links.Effect
)

const (
	opAdopt        wire.Op[adoption, Service]                      = "adopt"
	opTranslations wire.Op[wire.None, map[Endpoint]netip.AddrPort] = "translations"
	opAddEffect    wire.Op[effectRequest, int]                     = "add effect"
	opEffect       wire.Op[int, tally]                             = "effect"
	opRemoveEffect wire.Op[int, tally]                             = "remove effect"
)

type adoption struct {
	Node      int
	Service   Service
	Processes []ProcessID
}

type effectRequest struct {
	Effect
	Topology
}

// Adopt names the processes of an observed node for AddEffect. It returns the service with them as its latest run.
func (a *Agent) Adopt(ctx context.Context, node int, s Service, ids []ProcessID) (Service, error) {
	return call(ctx, a, opAdopt, adoption{node, s, ids})
}

// Translations is links.Translations on the host.
func (a *Agent) Translations(ctx context.Context) (map[Endpoint]netip.AddrPort, error) {
	return call(ctx, a, opTranslations, wire.None{})
}

// AddEffect is Impair for the connections that adopted nodes open to others, and for the broadcasts that they receive.
func (a *Agent) AddEffect(ctx context.Context, e Effect, t Topology) (*Impairment, error) {
	number, err := call(ctx, a, opAddEffect, effectRequest{e, t})
	if err != nil {
		return nil, err
	}
	return &Impairment{agent: a, number: number, count: opEffect, heal: opRemoveEffect}, nil
}

// adopter is the state of a session for nodes that it has not started.
type adopter struct {
	*server

	nodesMu sync.Mutex // guards nodes
	nodes   map[int]adoption

	filterMu sync.Mutex // guards the fields below
	filter   *links.Filter
	diverted map[Endpoint]bool
	chains   []*journaledChain
}

func (s *server) handleEffects(h wire.Handlers) {
	a := &adopter{server: s, nodes: map[int]adoption{}, diverted: map[Endpoint]bool{}}
	opTranslations.Handle(h, func(context.Context, wire.None) (map[Endpoint]netip.AddrPort, error) {
		return links.Translations(), nil
	})
	opAdopt.Handle(h, a.adopt)
	opAddEffect.Handle(h, a.addEffect)
	opRemoveEffect.Handle(h, a.removeEffect)
	opEffect.Handle(h, func(_ context.Context, number int) (tally, error) {
		a.filterMu.Lock()
		defer a.filterMu.Unlock()
		if a.filter == nil {
			return tally{}, errors.New("the rule is no longer active")
		}
		return tally{Packets: a.filter.Packets(number)}, nil
	})
}

func (a *adopter) adopt(_ context.Context, r adoption) (Service, error) {
	r.Service = r.Service.Follow(r.Processes[0])
	a.nodesMu.Lock()
	a.nodes[r.Node] = r
	a.nodesMu.Unlock()
	a.filterMu.Lock()
	defer a.filterMu.Unlock()
	if a.filter != nil {
		a.filter.Refresh()
	}
	return r.Service, nil
}

// processes looks for the successors of a node that has ended. Their first packets wait meanwhile, so that none escapes.
func (a *adopter) processes() map[int][]ProcessID {
	a.nodesMu.Lock()
	nodes := maps.Clone(a.nodes)
	a.nodesMu.Unlock()
	found := map[int][]ProcessID{}
	for node, r := range nodes {
		found[node] = procs.Trees(procs.PIDsOf(slices.DeleteFunc(slices.Clone(r.Processes), func(id ProcessID) bool { return !id.Lives() })))
	}
	taken := slices.Concat(slices.Collect(maps.Values(found))...)
	for node, r := range nodes {
		if !r.Processes[0].Lives() {
			successors := r.Service.Successors(context.Background(), a.start)
			found[node] = append(found[node], slices.DeleteFunc(successors, func(id ProcessID) bool { return slices.Contains(taken, id) })...)
		}
	}
	return found
}

func (a *adopter) addEffect(_ context.Context, r effectRequest) (number int, err error) {
	a.filterMu.Lock()
	defer a.filterMu.Unlock()
	if a.filter == nil {
		if a.filter, err = links.Open(a.processes); err != nil {
			return 0, err
		}
	}
	number = int(a.numbers.Add(1))
	a.filter.Add(number, r.Effect, r.Topology)
	if err = a.divert(r.Topology, false); err == nil {
		if ipv6Err := a.divert(r.Topology, true); r.NeedsIPv6 {
			err = ipv6Err
		}
	}
	if err != nil {
		_, closeErr := a.remove(number)
		return 0, errors.Join(err, closeErr)
	}
	return number, nil
}

// divert installs the rules that are missing for one version of IP; filterMu is held.
func (a *adopter) divert(t Topology, ipv6 bool) error {
	missing := slices.DeleteFunc(t.Diversions(ipv6), func(d firewall.Diversion) bool { return a.diverted[Endpoint(d)] })
	if len(missing) == 0 {
		return nil
	}
	chain, err := a.install(a.firewall().QueueTable(ipv6), ipv6, func(outgoing bool) []string {
		return firewall.Diverting(missing, outgoing, fmt.Sprint(a.filter.Queue()))
	})
	if err != nil {
		return err
	}
	a.chains = append(a.chains, chain)
	for _, d := range missing {
		a.diverted[Endpoint(d)] = true
	}
	return nil
}

func (a *adopter) removeEffect(_ context.Context, number int) (tally, error) {
	a.filterMu.Lock()
	defer a.filterMu.Unlock()
	if a.filter == nil {
		return tally{}, nil
	}
	return a.remove(number)
}

// remove closes the filter with its last effect; filterMu is held. The rules go first, so that the filter drops nothing at its end.
func (a *adopter) remove(number int) (t tally, err error) {
	var remaining int
	if t.Packets, t.Leak, remaining = a.filter.Remove(number); remaining > 0 {
		for _, chain := range a.chains {
			_, leak := chain.Status()
			t.Leak = cmp.Or(t.Leak, leak)
		}
		return t, nil
	}
	for clear(a.diverted); len(a.chains) > 0; a.chains = a.chains[1:] {
		last, err := a.uninstall(a.chains[0])
		if t.Leak = cmp.Or(t.Leak, last.Leak); err != nil {
			return t, err
		}
	}
	err, a.filter = a.filter.Close(), nil
	return t, err
}
