package up

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/confine"
	"chaosctl/internal/linux/procs"
	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/live"
)

// AllowAll in Options.Allowed runs the command without the filter, which sudo, io_uring and other filters may need.
const AllowAll = "all"

// CheckGuard returns why this host cannot filter the connections of a command.
func CheckGuard() error { return procs.OnSpareThread(confine.CheckGuard) }

// guarding says how the command is kept from the servers of the host.
type guarding struct {
	IsFiltered bool
	Allowed    []string
	Covered    []string // the sockets that a sandbox hides, if it has no filter
}

func newGuarding(o Options) guarding {
	switch {
	case o.Serves, slices.Contains(o.Allowed, AllowAll):
		return guarding{}
	case CheckGuard() == nil:
		return guarding{IsFiltered: true, Allowed: o.Allowed}
	}
	return guarding{Covered: slices.DeleteFunc(hostSockets(), func(path string) bool { return slices.Contains(o.Allowed, path) })}
}

// hostSockets returns the paths at which servers listen now.
func hostSockets() (paths []string) {
	table, _ := procs.ReadFile("/proc/net/unix") // a kernel without it has no such sockets
	for line := range strings.Lines(table) {
		if _, path, hasPath := strings.Cut(strings.TrimSuffix(line, "\n"), " /"); hasPath {
			paths = append(paths, "/"+path)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// coverSockets changes the mounts of the calling thread.
func coverSockets(paths []string) error {
	for _, path := range paths {
		if info, err := os.Stat(path); err != nil || info.Mode().Type() != os.ModeSocket {
			continue
		}
		if err := unix.Mount(os.DevNull, path, "", unix.MS_BIND, ""); err != nil && !os.IsNotExist(err) {
			return fmt.Errorf("hide %s: %w", path, err)
		}
	}
	return nil
}

// startCommand returns a function that gives the servers which the command could not reach.
func (h *host) startCommand(ctx context.Context, cmd *exec.Cmd, session *live.Session, nodes api.Cluster, routes Routes) (refused func() []string, _ error) {
	if !h.Guarding.IsFiltered {
		return func() []string { return nil }, h.caller.start(cmd, h.Guarding.Covered, cmd.Start)
	}
	reach := confine.Reach{
		Allowed: h.Guarding.Allowed, Ports: h.guardedPorts(session, nodes, routes),
		Gateway: gateway(func(to confine.Destination) (func(*net.TCPConn), bool) { return h.route(ctx, session, routes, to) }),
	}
	var guarded *confine.Guarded
	err := h.caller.start(cmd, nil, func() (err error) {
		guarded, err = confine.StartGuarded(cmd, reach)
		return err
	})
	if err != nil {
		return nil, err
	}
	go func() { _ = h.caller.do(guarded.Serve) }() // without it, each connection of the command fails
	return guarded.Refused, nil
}

// guardedPorts selects those of the roles, unless the command has its own localhost. The loopback addresses of the nodes stay open.
func (h *host) guardedPorts(session *live.Session, nodes api.Cluster, routes Routes) func(netip.AddrPort) bool {
	addresses := session.Addresses()
	ofNodes := map[string]bool{}
	for i, n := range nodes.Nodes {
		behindRelay, _, _ := net.SplitHostPort(addresses[i])
		ofNodes[behindRelay] = true
		ofNodes[n.Host] = true
	}
	delete(ofNodes, loopback().String())
	return func(to netip.AddrPort) bool {
		_, isOfRole := routes.Ports[int(to.Port())]
		return isOfRole && !h.caller.hasOwnNetwork() && !ofNodes[to.Addr().String()]
	}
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
