package up

import (
	"context"
	"net"
	"net/netip"
	"os/exec"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/cluster/sandbox"
	"chaosctl/internal/linux/procs"
	"chaosctl/runner"
	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/live"
)

// isGuarded reports whether the connections of the tests are filtered.
func isGuarded(c runner.Campaign) bool { return !slices.Contains(c.Allowed, confine.AllowAll) }

// checkGuard returns why this host cannot filter the connections of a command.
func checkGuard() error {
	if err := procs.OnSpareThread(confine.CheckGuard); err != nil {
		return &lab.UnavailableError{Err: confine.Unconfined(err)}
	}
	return nil
}

// startCommand returns a function that gives a note for each server which the command could not reach.
func (h *host) startCommand(ctx context.Context, cmd *exec.Cmd, session *live.Session, nodes api.Cluster, routes Routes) (refusals func() []string, _ error) {
	if !isGuarded(h.Campaign) {
		return func() []string { return nil }, h.caller.start(cmd, cmd.Start)
	}
	reach := confine.Reach{
		Allowed: h.Campaign.Allowed,
		Gateway: gateway(func(to confine.Destination) (func(*net.TCPConn), bool) { return h.route(ctx, session, routes, to) }),
	}
	box, isInSandbox := h.lab.(sandboxlab.CallerBorder)
	if isInSandbox {
		reach.Outside = box.Outside()
		reach.IsOwn = isOwnInSandbox(localPortsOf(session.Server(), nodes.Nodes))
	} else {
		family, _ := procs.OwnFamily() // the plain lab does not open without one
		reach.IsOwnProcess = family.InFamily
		reach.IsOwn = isAmong(h.ownAddresses(session, nodes, routes))
	}
	var guarded *confine.Guarded
	err := h.caller.start(cmd, func() (err error) {
		guarded, err = confine.StartGuarded(cmd, reach)
		return err
	})
	if err != nil {
		return nil, err
	}
	if isInSandbox {
		box.ResolveForCaller(guarded.Resolve)
	}
	go func() { _ = h.caller.do(guarded.Serve) }() // without it, each connection of the command fails
	return func() []string { return cluster.Refusals{Servers: guarded.Refused()}.Notes() }, nil
}

// isOwnInSandbox recognizes the addresses of the sandbox, and the ports on the command's localhost that lead to nodes.
func isOwnInSandbox(ports []cluster.SuitePort) func(netip.AddrPort) bool {
	return func(to netip.AddrPort) bool {
		isOfRole := slices.ContainsFunc(ports, func(p cluster.SuitePort) bool { return p.Local == int(to.Port()) })
		return isOfRole && to.Addr().IsLoopback() || sandbox.IsInside(to.Addr())
	}
}

// ownAddresses returns those of the cluster on the network of the host. They stay its own while a node is down.
//
// It lists no whole host of a node, because a server of the user that listens on 0.0.0.0 also responds there.
func (h *host) ownAddresses(session *live.Session, nodes api.Cluster, routes Routes) []string {
	own := []string{h.apiAddress}
	for _, n := range nodes.Nodes {
		own = append(own, n.Address)
	}
	for _, route := range routes.Ports {
		own = append(own, route.Address)
	}
	if !h.caller.hasOwnNetwork() {
		own = append(own, session.Addresses()...)
	}
	slices.Sort(own)
	return slices.DeleteFunc(slices.Compact(own), func(address string) bool { return address == "" })
}

func isAmong(addresses []string) func(netip.AddrPort) bool {
	return func(to netip.AddrPort) bool { return slices.Contains(addresses, to.String()) }
}

// gateway is a confine.Gateway.
type gateway func(confine.Destination) (serve func(*net.TCPConn), isKnown bool)

func (g gateway) Route(to confine.Destination) (serve func(*net.TCPConn), isKnown bool) { return g(to) }

// route refuses no connection before the first contact, because the refusal would leave no trace in the lab.
func (h *host) route(ctx context.Context, session *live.Session, routes Routes, to confine.Destination) (serve func(*net.TCPConn), isKnown bool) {
	route, _ := routes.Find(to)
	if route.Address == "" {
		return nil, false
	}
	if !session.IsRunning(route.Node) && session.WasReached(ctx) {
		return nil, true
	}
	pid := confine.ProcessOf(to.Thread)
	h.callers.Remember(pid)
	return func(client *net.TCPConn) { go h.caller.forward(ctx, client, route.Address, h.callers, pid) }, true
}
