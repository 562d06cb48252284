package attachlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/hosts/docker"
	"chaosctl/cluster/hosts/forward"
	"chaosctl/cluster/hosts/kube"
	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/claim"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
)

// Discover finds the nodes that a service selects. It returns nil if the service lists them.
func Discover(ctx context.Context, service *attach.Service, options agent.Options) (found *attach.Discovery, err error) {
	switch {
	case service.Kubernetes != nil:
		found, err = kube.Discover(ctx, *service.Kubernetes)
	case service.Compose != nil:
		found, err = discoverProject(ctx, *service.Compose, options)
	}
	if err != nil {
		return nil, &lab.UnavailableError{Err: err}
	}
	return found, nil
}

func discoverProject(ctx context.Context, c attach.Compose, options agent.Options) (*attach.Discovery, error) {
	n := attach.Node{Host: c.Host}
	agents, err := connect(ctx, &attach.Service{Nodes: []attach.Node{n}}, options)
	if err != nil {
		return nil, err
	}
	members, err := docker.Client{Agent: agents[0], Env: dockerEnv(n)}.Project(ctx, c.Project, c.Services)
	return &attach.Discovery{Members: members}, errors.Join(err, agent.CloseAll(agents))
}

// Hosts returns the names of those on which a service runs, and a function that starts an agent on one.
func Hosts(ctx context.Context, service *attach.Service, o agent.Options) (names []string, start func(string) (*agent.Agent, error), _ error) {
	k := service.Kubernetes
	if k == nil {
		names = each.Map(service.Nodes, func(n attach.Node) string { return cmp.Or(n.Host, "localhost") })
		return slices.Compact(slices.Sorted(slices.Values(names))), func(host string) (*agent.Agent, error) {
			if host == "localhost" {
				return agent.Local(ctx, o)
			}
			return agent.Remote(ctx, host, o)
		}, nil
	}
	names, err := kube.Machines(ctx, *k)
	return names, func(machine string) (*agent.Agent, error) { return kube.StartAgent(ctx, *k, machine, o) }, err
}

// open starts the agents, and checks that no other run has the nodes.
func open(ctx context.Context, service *attach.Service, options agent.Options, connect connector) (lab.Lab, error) {
	l := &attachedLab{machines: newMachines(), service: service, holder: claim.Holder(), latest: map[string]*agent.Impairments{}}
	l.rehearsal = sync.OnceValue(l.rehearse)
	l.records = each.Map(service.Nodes, func(n attach.Node) *record { return newRecord(n, service.Patience(0, 0)) })
	err := l.findHosts(ctx, options, connect)
	if err == nil {
		err = joined.First(l.records, func(i int, r *record) error {
			if err := r.open(ctx); err != nil {
				return fmt.Errorf("node %d (%s): %w", i, r.Address, err)
			}
			return nil
		})
	}
	if err != nil {
		return nil, errors.Join(&lab.UnavailableError{Err: err}, l.Close())
	}
	return l, nil
}

// findHosts gives each record its agent, or an engine that finds it.
func (l *attachedLab) findHosts(ctx context.Context, options agent.Options, connect connector) error {
	s := l.service
	if (s.Kubernetes != nil || s.Compose != nil) && s.Discovery == nil {
		return errors.New("this command cannot select containers or pods: use chaosctl run, inject or check-system")
	}
	if s.Kubernetes != nil {
		pods := newPodSet(s, l.machines, options)
		for i, r := range l.records {
			r.engine = &podEngine{podSet: pods, index: i}
		}
		return nil
	}
	agents, err := connect(ctx, s, options)
	for i, a := range agents {
		r := l.records[i]
		l.add(a)
		if r.host.Store(a); r.Container != "" {
			r.Env = append(dockerEnv(r.Node), r.Env...)
			r.engine = dockerEngine{docker.Client{Agent: a, Env: r.Env}, a, r.Container}
		}
	}
	return err
}

func (r *record) open(ctx context.Context) (err error) {
	if r.engine != nil {
		if err := r.relocate(ctx); err != nil {
			return err
		}
	}
	if err := r.agent().Claim(ctx, r.Address, ""); err != nil || !r.IsForwarded {
		return err
	}
	r.forwarder, err = forward.Start(r.Ports, r.routes)
	return err
}
