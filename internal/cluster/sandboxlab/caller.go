package sandboxlab

import (
	"context"
	"net"
	"os/exec"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"chaosctl/cluster/lab"
)

// CallerHost is a lab in which a user's command can have a network of its own.
type CallerHost interface {
	// WithCaller returns the lab with a further address, which follows those of the nodes. No cluster owns the processes there. The
	// function enter runs another one in that network and with its host name. Call WithCaller before any other use of the lab.
	WithCaller(nodes int) (_ lab.Lab, enter func(context.Context, func() error) error, _ error)
	// HasPacketsInFlight reports whether a connection of the caller waits for an acknowledgement of TCP.
	HasPacketsInFlight(ctx context.Context, caller int) bool
}

// WithCaller implements CallerHost.
func (l sandboxLab) WithCaller(nodes int) (lab.Lab, func(context.Context, func() error) error, error) {
	l.hasCaller = true
	enter := func(ctx context.Context, do func() error) error { return l.network.Do(ctx, nodes, do) }
	return l, enter, l.network.Grow(nodes + 1)
}

// placeUnits returns the machine for the nodes and jobs of a cluster, and their aliases by address.
func (l sandboxLab) placeUnits(nodes int, aliases [][]string) (Machine, [][]string) {
	if !l.hasCaller || len(aliases) <= nodes {
		return l.network, aliases
	}
	return besideCaller{l.network, nodes}, slices.Insert(slices.Clone(aliases), nodes, nil)
}

// besideCaller moves the jobs of a cluster behind the caller. A job in its network would count the user's command among its processes.
type besideCaller struct {
	Machine
	caller int
}

func (m besideCaller) place(unit int) int {
	if unit >= m.caller {
		return unit + 1
	}
	return unit
}

func (m besideCaller) Address(unit int) string { return m.Machine.Address(m.place(unit)) }
func (m besideCaller) Owns(unit, pid int) bool { return m.Machine.Owns(m.place(unit), pid) }

func (m besideCaller) Start(ctx context.Context, unit int, cmd *exec.Cmd) error {
	return m.Machine.Start(ctx, m.place(unit), cmd)
}

// HasPacketsInFlight implements CallerHost.
func (l sandboxLab) HasPacketsInFlight(ctx context.Context, caller int) bool {
	address := net.ParseIP(l.Address(caller))
	awaitsAck := func(s *netlink.Socket) bool {
		return s.State != netlink.TCP_LISTEN && s.WQueue > 0 && (s.ID.Source.Equal(address) || s.ID.Destination.Equal(address))
	}
	var sockets []*netlink.Socket
	for node := range caller + 1 {
		_ = l.network.Do(ctx, node, func() error { // without the lists, none are known
			v4, _ := netlink.SocketDiagTCP(unix.AF_INET)
			v6, _ := netlink.SocketDiagTCP(unix.AF_INET6)
			sockets = slices.Concat(sockets, v4, v6)
			return nil
		})
	}
	return slices.ContainsFunc(sockets, awaitsAck)
}
