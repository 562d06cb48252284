package agent

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"sync"

	"chaosctl/cluster/hosts/agent/links"
	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/internal/linux/procs"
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
	opUpdateEffect wire.Op[effectUpdate, wire.None]                = "update effect"
)

type adoption struct {
	Node      int
	Service   Service
	Processes []ProcessID
}

type effectRequest struct {
	Effect
	Topology
	Process ProcessID // in whose network; zero for that of the host
}

type effectUpdate struct {
	Number   int
	Topology Topology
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
	return a.AddEffectIn(ctx, ProcessID{}, e, t)
}

// AddEffectIn is AddEffect for the network of a container. It returns os.ErrProcessDone if the process has ended.
func (a *Agent) AddEffectIn(ctx context.Context, id ProcessID, e Effect, t Topology) (*Impairment, error) {
	number, err := call(ctx, a, opAddEffect, effectRequest{e, t, id})
	if err != nil {
		return nil, err
	}
	return &Impairment{agent: a, number: number, count: opEffect, heal: opRemoveEffect}, nil
}

// Update gives an effect in a container the new addresses of the nodes.
func (i *Impairment) Update(ctx context.Context, t Topology) error {
	return do(ctx, i.agent, opUpdateEffect, effectUpdate{i.number, t})
}

// adopter is the state of a session for nodes that it has not started.
type adopter struct {
	*server

	nodesMu sync.Mutex // guards nodes
	nodes   map[int]adoption

	filterMu sync.Mutex                  // guards the fields below
	networks map[string]*filteredNetwork // by the id of the namespace
	effects  map[int]*filteredNetwork    // by number
}

func (s *server) handleEffects(h wire.Handlers) {
	a := &adopter{server: s, nodes: map[int]adoption{}, networks: map[string]*filteredNetwork{}, effects: map[int]*filteredNetwork{}}
	opTranslations.Handle(h, func(context.Context, wire.None) (map[Endpoint]netip.AddrPort, error) {
		return links.Translations(), nil
	})
	opAdopt.Handle(h, a.adopt)
	opAddEffect.Handle(h, a.addEffect)
	opRemoveEffect.Handle(h, a.removeEffect)
	opUpdateEffect.Handle(h, a.updateEffect)
	opEffect.Handle(h, func(_ context.Context, number int) (tally, error) {
		a.filterMu.Lock()
		defer a.filterMu.Unlock()
		if a.effects[number] == nil {
			return tally{}, errors.New("the rule is no longer active")
		}
		return tally{Packets: a.effects[number].filter.Packets(number)}, nil
	})
}

func (a *adopter) adopt(_ context.Context, r adoption) (Service, error) {
	r.Service = r.Service.Follow(r.Processes[0])
	a.nodesMu.Lock()
	a.nodes[r.Node] = r
	a.nodesMu.Unlock()
	a.filterMu.Lock()
	defer a.filterMu.Unlock()
	if host := a.networks[""]; host != nil {
		host.filter.Refresh()
	}
	return r.Service, nil
}

// processes looks for the successors of a node that has ended. Their first packets wait meanwhile, so that none escapes.
func (a *adopter) processes() map[int][]ProcessID {
	a.nodesMu.Lock()
	nodes := maps.Clone(a.nodes)
	a.nodesMu.Unlock()
	maps.DeleteFunc(nodes, func(_ int, r adoption) bool { return r.Service.HasOwnNetwork() })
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
