package sandboxlab

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/sandbox"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// The roles of the caller, and of the nodes of a system without roles. In a lab with a caller, both names resolve.
const (
	CallerRole  = "command"
	DefaultRole = "server"
)

// CallerHost is a lab in which faults can hit the connections of a user's command.
type CallerHost interface {
	// WithCaller returns the lab with a further address, which follows those of the nodes. No cluster owns the processes there. The
	// function enter runs another one in that network and with its host name. It is nil if the caller stays on the network of the host.
	// Call WithCaller before any other use of the lab.
	WithCaller(nodes int) (_ lab.Lab, enter func(context.Context, func() error) error, _ error)
	// AddressForCaller is lab.Lab.Address as the caller must be given it.
	AddressForCaller(node int) string
	// HasPacketsInFlight reports whether a connection of the caller waits for an acknowledgement of TCP.
	HasPacketsInFlight(ctx context.Context, caller int) bool
	// WasReached reports whether the caller may ever have tried to reach a node, also in vain.
	WasReached(ctx context.Context, caller int) bool
}

// CallerBorder is a lab whose caller reaches the host only through its guard.
type CallerBorder interface {
	// Outside returns the way to the servers that the user has allowed.
	Outside() confine.Outside
	// ResolveForCaller adds a function that gets the names which no node has. It lasts for all later clusters.
	ResolveForCaller(sandbox.Resolver)
}

// Outside implements CallerBorder.
func (l sandboxLab) Outside() confine.Outside { return l.outside }

// ResolveForCaller implements CallerBorder. It needs the lab that WithCaller has returned.
func (l sandboxLab) ResolveForCaller(resolve sandbox.Resolver) { l.callerNames.Store(&resolve) }

// withCallerNames asks both guards, because the nodes and the caller share one name server.
func (l sandboxLab) withCallerNames(ofNodes sandbox.Resolver) sandbox.Resolver {
	if !l.hasCaller {
		return ofNodes
	}
	return func(name string) []netip.Addr {
		found := ofNodes(name)
		if ofCaller := l.callerNames.Load(); ofCaller != nil {
			found = each.AppendNew(found, (*ofCaller)(name)...)
		}
		return found
	}
}

// WithCaller implements CallerHost.
func (l sandboxLab) WithCaller(nodes int) (lab.Lab, func(context.Context, func() error) error, error) {
	l.hasCaller = true
	l.callerNames = &atomic.Pointer[sandbox.Resolver]{}
	enter := func(ctx context.Context, do func() error) error { return l.network.Do(ctx, nodes, do) }
	return l, enter, l.network.Grow(nodes + 1)
}

// AddressForCaller implements CallerHost.
func (l sandboxLab) AddressForCaller(node int) string { return l.Address(node) }

// WasReached implements CallerHost. A connection that a port on the caller's localhost has refused counts too.
func (l sandboxLab) WasReached(ctx context.Context, caller int) bool {
	wasReached := true // unless the counters say otherwise
	_ = l.network.Do(ctx, caller, func() error {
		links, linksErr := netlink.LinkList()
		counters, countersErr := os.ReadFile("/proc/thread-self/net/snmp")
		if err := errors.Join(linksErr, countersErr); err != nil {
			return err
		}
		wasReached = slices.ContainsFunc(links, hasSent) || failedConnects(string(counters)) != "0"
		return nil
	})
	return wasReached
}

func hasSent(link netlink.Link) bool {
	a := link.Attrs()
	return a.Flags&net.FlagLoopback == 0 && (a.Statistics == nil || a.Statistics.TxPackets > 0)
}

// failedConnects reads a counter from a table in which a line of names precedes a line of values.
func failedConnects(counters string) string {
	var rows [][]string
	for line := range strings.Lines(counters) {
		if strings.HasPrefix(line, "Tcp:") {
			rows = append(rows, strings.Fields(line))
		}
	}
	if len(rows) != 2 || len(rows[0]) != len(rows[1]) {
		return ""
	}
	return rows[1][max(0, slices.Index(rows[0], "AttemptFails"))]
}

// roleNames returns the aliases of nodes that have no others. The first one of a node is the name of its address.
func roleNames(configs []cluster.NodeConfig) [][]string {
	return each.Map(configs, func(n cluster.NodeConfig) []string {
		return []string{history.NodeName(n.Index), cmp.Or(n.Roles.Of(n.Index).Name, DefaultRole)}
	})
}

// placeUnits returns the machine for the nodes and jobs of a cluster, and their aliases by address.
func (l sandboxLab) placeUnits(m Machine, nodes int, aliases [][]string) (Machine, [][]string) {
	if !l.hasCaller {
		return m, aliases
	}
	ofCaller := []string{history.NodeName(nodes), CallerRole, "host.docker.internal"}
	return besideCaller{m, nodes}, slices.Insert(slices.Clone(aliases), nodes, ofCaller)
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
