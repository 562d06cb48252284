package network

import (
	"context"
	"fmt"
	"math"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// DNSError keeps nodes from resolving the host names of others.
func DNSError() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "dns_error",
			Summary: "fail the DNS queries of some nodes for the host names of others",
			Params: []fault.Param{
				fault.NodeSetParam("nodes", "all", "the nodes whose queries fail; any is a random node"),
				fault.NodeSetParam("peers", "all", "the nodes whose names cannot be resolved; any is a random other node"),
				{
					Name: "error", Default: string(lab.ServerFailure), Range: "servfail, nxdomain or timeout",
					Help: "servfail: a temporary error; nxdomain: the name does not exist; timeout: no response",
				},
				fault.DurationParam("for", "1s", "how long queries fail"),
			},
			Needs: fault.Needs{Lab: []lab.Capability{lab.Names}, System: []system.Capability{system.ResolvesNames}},
		},
		Variants: []string{"", "error=nxdomain", "error=timeout"},
		New: func(p *fault.Params) fault.Injector {
			return dnsError{
				pairs{names: [2]string{"nodes", "peers"}, from: p.NodeSet("nodes"), to: p.NodeSet("peers")},
				lab.LookupFailure(p.Choice("error", string(lab.ServerFailure), string(lab.NoSuchName), string(lab.NoAnswer))),
			}
		},
	}
}

type dnsError struct {
	pairs
	failure lab.LookupFailure
}

// Prepare makes the nodes ask a name server.
func (d dnsError) Prepare(ctx context.Context, s fault.Setup) (fault.Injector, error) {
	server, ok := s.Network.(lab.NameServer)
	if !ok {
		return nil, lacks(lab.Names)
	}
	stop, err := server.ServeNames(ctx)
	if err != nil {
		return nil, err
	}
	s.Cleanup(stop)
	return d, nil
}

// Inject starts to fail queries. Whether a node has asked is known after Heal.
func (d dnsError) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	server, ok := t.Network.(lab.NameServer)
	if !ok {
		return nil, lacks(lab.Names)
	}
	nodes, links, err := d.selectLinks(t)
	if err != nil {
		return nil, err
	}
	failed, err := server.FailLookups(ctx, links, d.failure)
	if err != nil {
		return nil, err
	}
	return t.Active(history.FaultWindow{
		Nodes: nodes, Facts: map[string]int64{"links": int64(len(links))}, Reason: "failed queries are counted after the heal",
	}, func(ctx context.Context, w *history.FaultWindow) error {
		if err := failed.Heal(ctx); err != nil {
			return fmt.Errorf("heal the name server: %w", err)
		}
		queries, err := failed.Packets(ctx)
		w.Facts["queries_failed"], w.Effective = int64(min(queries, math.MaxInt64)), queries > 0
		w.Reason = "no node asked for the name of another one: they use addresses, or keep their connections (add reset_connections)"
		if err != nil {
			w.Effective, w.Reason = false, fmt.Sprintf("cannot count the failed queries: %v", err)
		}
		return nil
	}), nil
}
