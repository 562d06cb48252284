package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"chaosctl/cluster/hosts/agent/firewall"
	"chaosctl/cluster/hosts/agent/links"
	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/internal/network/netspace"
)

// filteredNetwork is a network namespace with active effects. They share one filter, because a packet passes only the first queue.
type filteredNetwork struct {
	space    netspace.Namespace
	filter   *links.Filter
	diverted map[Endpoint]bool
	chains   []*journaledChain
}

// open returns the network of a request; filterMu is held.
func (a *adopter) open(r effectRequest) (*filteredNetwork, error) {
	space, err := netspace.Of(r.Process)
	switch {
	case err != nil:
		return nil, err
	case r.Container != nil && space.ID == "":
		return nil, errors.New("the container has moved to the network of its host, where its rules would hit other processes")
	case a.networks[space.ID] != nil:
		space.Close()
		return a.networks[space.ID], nil
	}
	n := &filteredNetwork{space: space, diverted: map[Endpoint]bool{}}
	err = space.Do(func() (err error) {
		if r.Container != nil {
			n.filter, err = links.OpenInContainer(r.Container.Node)
		} else {
			n.filter, err = links.Open(a.processes)
		}
		return err
	})
	if err != nil {
		space.Close()
		return nil, err
	}
	a.networks[space.ID] = n
	return n, nil
}

func (a *adopter) addEffect(_ context.Context, r effectRequest) (int, error) {
	a.filterMu.Lock()
	defer a.filterMu.Unlock()
	n, err := a.open(r)
	if err != nil {
		return 0, err
	}
	number := int(a.numbers.Add(1))
	a.effects[number] = n
	n.filter.Add(number, r.Effect, r.Topology)
	if err = a.divert(n, r.Topology, false); err == nil {
		if ipv6Err := a.divert(n, r.Topology, true); r.NeedsIPv6 {
			err = ipv6Err
		}
	}
	if err != nil {
		_, closeErr := a.remove(number)
		return 0, errors.Join(err, closeErr)
	}
	return number, nil
}

func (a *adopter) updateEffect(_ context.Context, u effectUpdate) (wire.None, error) {
	a.filterMu.Lock()
	defer a.filterMu.Unlock()
	if n := a.effects[u.Number]; n != nil {
		n.filter.Update(u.Number, u.Topology)
	}
	return wire.None{}, nil
}

// divert installs the rules that are missing for one version of IP; filterMu is held.
func (a *adopter) divert(n *filteredNetwork, t Topology, ipv6 bool) error {
	missing := slices.DeleteFunc(t.Diversions(ipv6), func(d firewall.Diversion) bool { return n.diverted[Endpoint(d)] })
	if len(missing) == 0 {
		return nil
	}
	chain, err := a.install(n.space, a.firewallIn(n.space).QueueTable(ipv6), ipv6, func(outgoing bool) []string {
		return firewall.Diverting(missing, outgoing, fmt.Sprint(n.filter.Queue()))
	})
	if err != nil {
		return err
	}
	n.chains = append(n.chains, chain)
	for _, d := range missing {
		n.diverted[Endpoint(d)] = true
	}
	return nil
}

func (a *adopter) removeEffect(_ context.Context, number int) (tally, error) {
	a.filterMu.Lock()
	defer a.filterMu.Unlock()
	if a.effects[number] == nil {
		return tally{}, nil
	}
	return a.remove(number)
}

// remove closes the filter with its last effect; filterMu is held. The rules go first, so that the filter drops nothing at its end.
func (a *adopter) remove(number int) (t tally, err error) {
	n := a.effects[number]
	var remaining int
	if t.Packets, t.Leak, remaining = n.filter.Remove(number); remaining > 0 {
		for _, chain := range n.chains {
			_, leak := chain.Status()
			t.Leak = cmp.Or(t.Leak, leak)
		}
		delete(a.effects, number)
		return t, nil
	}
	for clear(n.diverted); len(n.chains) > 0; n.chains = n.chains[1:] {
		last, err := a.uninstall(n.chains[0])
		if t.Leak = cmp.Or(t.Leak, last.Leak); err != nil {
			return t, err
		}
	}
	maps.DeleteFunc(a.effects, func(_ int, other *filteredNetwork) bool { return other == n })
	delete(a.networks, n.space.ID)
	n.space.Close()
	return t, n.filter.Close()
}
