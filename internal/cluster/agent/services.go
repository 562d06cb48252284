package agent

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"chaosctl/internal/cluster/agent/firewall"
	"chaosctl/internal/cluster/agent/links"
	"chaosctl/internal/cluster/agent/wire"
	"chaosctl/internal/sys/procs"
)

type (
	// Service finds a node that chaosctl has not started.
	Service = procs.Service
	// Endpoint is an address on which such a node listens.
	Endpoint = links.Endpoint
	// Effect says what happens to the packets between such nodes.
	Effect = links.Effect
)

const (
	opFind         wire.Op[Service, []ProcessID] = "find"
	opAdopt        wire.Op[adoption, wire.None]  = "adopt"
	opAddEffect    wire.Op[effectRequest, int]   = "add effect"
	opEffect       wire.Op[int, uint64]          = "effect"
	opRemoveEffect wire.Op[int, uint64]          = "remove effect"
)

type adoption struct {
	Node      int
	Processes []ProcessID
}

type effectRequest struct {
	Effect
	Endpoints map[Endpoint]int
	NeedsIPv6 bool
}

// Find returns the processes of a service, or why it has none.
func (a *Agent) Find(ctx context.Context, s Service) ([]ProcessID, error) {
	return call(ctx, a, opFind, s)
}

// Adopt names the processes of a node for AddEffect. Their descendants belong to it too.
func (a *Agent) Adopt(ctx context.Context, node int, ids []ProcessID) error {
	return do(ctx, a, opAdopt, adoption{node, ids})
}

// AddEffect is Impair for the connections that adopted nodes open to endpoints, whose nodes the map has. Effects that are active
// together share the endpoints of the first one. A host that cannot filter IPv6 is accepted, unless that is needed.
func (a *Agent) AddEffect(ctx context.Context, e Effect, endpoints map[Endpoint]int, needsIPv6 bool) (*Impairment, error) {
	number, err := call(ctx, a, opAddEffect, effectRequest{e, endpoints, needsIPv6})
	if err != nil {
		return nil, err
	}
	return &Impairment{agent: a, number: number, count: opEffect, heal: opRemoveEffect}, nil
}

// adopter is the state of a session for nodes that it has not started.
type adopter struct {
	*server

	nodesMu sync.Mutex // guards nodes
	nodes   map[int][]ProcessID

	filterMu sync.Mutex // guards the fields below
	filter   *links.Filter
	chains   map[firewall.Chain]string // with their entries in the journal
}

func (s *server) handleServices(h wire.Handlers) {
	a := &adopter{server: s, nodes: map[int][]ProcessID{}, chains: map[firewall.Chain]string{}}
	opFind.Handle(h, func(ctx context.Context, service Service) ([]ProcessID, error) { return service.Find(ctx, s.start) })
	opAdopt.Handle(h, a.adopt)
	opAddEffect.Handle(h, a.addEffect)
	opRemoveEffect.Handle(h, a.removeEffect)
	opEffect.Handle(h, func(_ context.Context, number int) (uint64, error) {
		a.filterMu.Lock()
		defer a.filterMu.Unlock()
		if a.filter == nil {
			return 0, errors.New("the rule is no longer active")
		}
		return a.filter.Packets(number), nil
	})
}

func (a *adopter) adopt(_ context.Context, r adoption) (wire.None, error) {
	a.nodesMu.Lock()
	a.nodes[r.Node] = r.Processes
	a.nodesMu.Unlock()
	a.filterMu.Lock()
	defer a.filterMu.Unlock()
	if a.filter != nil {
		a.filter.Refresh()
	}
	return wire.None{}, nil
}

func (a *adopter) processes() map[int][]ProcessID {
	a.nodesMu.Lock()
	nodes := maps.Clone(a.nodes)
	a.nodesMu.Unlock()
	for node, ids := range nodes {
		nodes[node] = procs.Trees(procs.PIDsOf(slices.DeleteFunc(slices.Clone(ids), func(id ProcessID) bool { return !id.Lives() })))
	}
	return nodes
}

func (a *adopter) addEffect(_ context.Context, r effectRequest) (number int, err error) {
	a.filterMu.Lock()
	defer a.filterMu.Unlock()
	if a.filter == nil {
		if a.filter, err = links.Open(r.Endpoints, a.processes); err != nil {
			return 0, err
		}
		if err = a.divert(r, false); err == nil {
			if ipv6Err := a.divert(r, true); r.NeedsIPv6 {
				err = ipv6Err
			}
		}
		if err != nil {
			_, closeErr := a.closeFilter()
			return 0, errors.Join(err, closeErr)
		}
	}
	number = int(a.numbers.Add(1))
	a.filter.Add(number, r.Effect)
	return number, nil
}

// divert installs the rules for one version of IP; filterMu is held.
func (a *adopter) divert(r effectRequest, ipv6 bool) error {
	var all []firewall.Diversion
	for e := range r.Endpoints {
		if e.Address.Addr().Is6() == ipv6 {
			all = append(all, firewall.Diversion(e))
		}
	}
	if len(all) == 0 {
		return nil
	}
	chain := firewall.NewDivertingChain(a.journal.Name(), int(a.numbers.Add(1)), ipv6)
	entry, err := a.journal.Add(Undo{What: removalOf(chain), Chain: &chain})
	if err != nil {
		return err
	}
	if err := a.firewall().Divert(chain, all, a.filter.Queue()); err != nil {
		return errors.Join(err, a.journal.Forget(entry))
	}
	a.chains[chain] = entry
	return nil
}

// removeEffect returns 0 packets if another program has removed the rules. Then the fault has not lasted.
func (a *adopter) removeEffect(_ context.Context, number int) (uint64, error) {
	a.filterMu.Lock()
	defer a.filterMu.Unlock()
	if a.filter == nil {
		return 0, nil
	}
	packets, remaining := a.filter.Remove(number)
	if remaining > 0 {
		return packets, nil
	}
	hasLasted, err := a.closeFilter()
	if !hasLasted {
		packets = 0
	}
	return packets, err
}

// closeFilter removes the rules first, so that the filter drops nothing at its end; filterMu is held.
func (a *adopter) closeFilter() (hasLasted bool, err error) {
	hasLasted = true
	for chain, entry := range a.chains {
		_, wasActive, err := a.firewall().Remove(chain)
		if err == nil {
			err = a.journal.Forget(entry)
		}
		if err != nil {
			return false, err
		}
		hasLasted = hasLasted && wasActive
		delete(a.chains, chain)
	}
	err = a.filter.Close()
	a.filter = nil
	return hasLasted, err
}
