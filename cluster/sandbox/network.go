package sandbox

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/sandboxnet"
)

// maxNodes is the number of host addresses, without the address of the clients.
const maxNodes = 253

const (
	prefixBits = 24
	hubHost    = sandboxnet.ClientHost
)

func address(host int) net.IP { return sandboxnet.Address(host) }

func hardwareAddress(host int) net.HardwareAddr {
	return append(net.HardwareAddr{0x02, 0x00}, address(host)...)
}

func subnet(host int) *netlink.Addr {
	return &netlink.Addr{IPNet: &net.IPNet{IP: address(host), Mask: net.CIDRMask(prefixBits, 32)}}
}

// Network connects the nodes of a cluster in a sandbox. Each node has a network namespace of its own.
// A bridge in the sandbox's namespace joins them; clients run there. A Network implements
// cluster.Runtime and is safe for concurrent use.
type Network struct {
	nodes       []*node
	hub         *netlink.Handle // to the sandbox's namespace
	spawner     *spawner
	stopReaping func()
	otherNames  atomic.Pointer[Resolver]

	mu       sync.Mutex  // guards the fields below
	iptables *firewall   // nil before the first impairment
	names    *nameServer // nil unless ServeNames is active
	closed   bool

	localhosts map[int]*localhost // by node, or Clients
}

type node struct {
	address net.IP
	ns      namespaces
	inode   uint64 // of its network namespace
	handle  *netlink.Handle
	link    int // index of its interface

	// Guarded by Network.mu:
	interceptions   int                  // active ones
	intercepted     map[*net.TCPConn]int // the connections that they handle, with the nodes to which those lead
	isolated        bool
	countsDatagrams bool
	silence         silenceState
}

// Build creates the network of a sandbox, with 1 to 253 nodes. Call Enter first. It returns an
// *UnavailableError if the host does not allow it. Until Close, this process reaps the orphans of the sandbox.
func Build(nodes int) (*Network, error) {
	if nodes < 1 || nodes > maxNodes {
		return nil, fmt.Errorf("build a network of %d nodes: the number must be from 1 to %d", nodes, maxNodes)
	}
	if _, err := os.Stat(hostProc + "/self"); os.Getpid() != 1 || err != nil {
		return nil, errors.New("build a network: this process is not in a sandbox: call Enter first")
	}
	spawner, err := newSpawner()
	if err != nil {
		return nil, explainStep(setUpNetwork, err, readSysctl)
	}
	n := &Network{spawner: spawner, stopReaping: procs.ReapOrphans(), localhosts: map[int]*localhost{}}
	if err := n.build(nodes); err != nil {
		return nil, errors.Join(explainStep(setUpNetwork, err, readSysctl), n.Close())
	}
	return n, nil
}

func (n *Network) build(nodes int) error {
	hub, err := netlink.NewHandle(unix.NETLINK_ROUTE)
	if err != nil {
		return fmt.Errorf("open netlink: %w", err)
	}
	n.hub = hub
	if err := n.spawner.run(context.Background(), noNamespaces(), limitIPv6ToLoopback); err != nil {
		return err
	}
	bridge := newBridge()
	if err := n.hub.LinkAdd(bridge); err != nil {
		return fmt.Errorf("add the bridge: %w", err)
	}
	var ports []int
	for i := range nodes {
		port, err := n.addNode(i, nodes, bridge.Index)
		if err != nil {
			return fmt.Errorf("node %d: %w", i, err)
		}
		ports = append(ports, port)
	}
	for i, node := range n.nodes {
		if err := errors.Join(awaitUp(node.handle, node.link), awaitUp(n.hub, ports[i])); err != nil {
			return fmt.Errorf("node %d: %w", i, err)
		}
	}
	// A bridge that is up before its ports can drop packets for a second.
	if err := setUp(n.hub, bridge, hubHost); err != nil {
		return fmt.Errorf("bridge: %w", err)
	}
	// With fixed neighbours no packet waits for address resolution.
	for i := range nodes {
		if err := addNeighbor(n.hub, bridge.Index, i+1); err != nil {
			return err
		}
	}
	return nil
}

// Grow adds nodes until the network has at least a number of them. Call it before any other use of the network.
func (n *Network) Grow(nodes int) error {
	if nodes > maxNodes {
		return fmt.Errorf("grow a network to %d nodes: the limit is %d", nodes, maxNodes)
	}
	for i := len(n.nodes); i < nodes; i++ {
		bridge, err := n.hub.LinkByName(newBridge().Name)
		if err != nil {
			return fmt.Errorf("find the bridge: %w", err)
		}
		port, err := n.addNode(i, nodes, bridge.Attrs().Index)
		if err == nil {
			err = errors.Join(awaitUp(n.nodes[i].handle, n.nodes[i].link), awaitUp(n.hub, port), addNeighbor(n.hub, bridge.Attrs().Index, i+1))
		}
		for _, earlier := range n.nodes[:i] {
			err = errors.Join(err, addNeighbor(earlier.handle, earlier.link, i+1))
		}
		if err != nil {
			return fmt.Errorf("add node %d: %w", i, err)
		}
	}
	return nil
}

func newBridge() *netlink.Bridge {
	attributes := netlink.NewLinkAttrs()
	attributes.Name = "hub"
	attributes.HardwareAddr = hardwareAddress(hubHost)
	snooping := false
	return &netlink.Bridge{LinkAttrs: attributes, MulticastSnooping: &snooping}
}

// addNode creates the namespace of node i and connects it to the bridge. It returns the index of the
// bridge's port.
func (n *Network) addNode(i, nodes, bridge int) (port int, err error) {
	created := &node{address: address(i + 1), ns: noNamespaces(), intercepted: map[*net.TCPConn]int{}}
	n.nodes = append(n.nodes, created)
	if err := n.spawner.run(context.Background(), noNamespaces(), func() error { return created.create(hostName(i)) }); err != nil {
		return 0, err
	}
	if created.handle, err = netlink.NewHandleAt(created.ns.net, unix.NETLINK_ROUTE); err != nil {
		return 0, fmt.Errorf("open netlink: %w", err)
	}
	attributes := netlink.NewLinkAttrs()
	attributes.Name = hostName(i)
	attributes.MasterIndex = bridge
	pair := netlink.NewVeth(attributes)
	pair.PeerName = "eth0"
	pair.PeerHardwareAddr = hardwareAddress(i + 1)
	pair.PeerNamespace = netlink.NsFd(created.ns.net)
	if err := n.hub.LinkAdd(pair); err != nil {
		return 0, fmt.Errorf("add a veth pair: %w", err)
	}
	inside, err := created.handle.LinkByName(pair.PeerName)
	if err != nil {
		return 0, fmt.Errorf("find the interface: %w", err)
	}
	created.link = inside.Attrs().Index
	if err := setUp(created.handle, inside, i+1); err != nil {
		return 0, err
	}
	if err := created.addGroupRoutes(); err != nil {
		return 0, err
	}
	if err := n.hub.LinkSetUp(pair); err != nil {
		return 0, fmt.Errorf("set the bridge's port up: %w", err)
	}
	for host := 1; host <= nodes; host++ {
		if host != i+1 {
			if err := addNeighbor(created.handle, created.link, host); err != nil {
				return 0, err
			}
		}
	}
	return pair.Index, addNeighbor(created.handle, created.link, hubHost)
}

// create creates the namespaces. The calling thread ends up in them; the spawner moves it back.
func (m *node) create(name string) (err error) {
	if err := unix.Unshare(unix.CLONE_NEWNET | unix.CLONE_NEWUTS); err != nil {
		return fmt.Errorf("create the namespaces: %w", err)
	}
	if m.ns, err = threadNamespaces(); err != nil {
		return err
	}
	var stat unix.Stat_t
	if err := unix.Fstat(int(m.ns.net), &stat); err != nil {
		return fmt.Errorf("identify a network namespace: %w", err)
	}
	m.inode = stat.Ino
	if err := unix.Sethostname([]byte(name)); err != nil {
		return fmt.Errorf("set the host name: %w", err)
	}
	return errors.Join(setLoopbackUp(), limitIPv6ToLoopback(), checkSources(), routeLoopbackAddresses())
}

// addGroupRoutes lets a node send multicasts and broadcasts to 255.255.255.255. A default route would do that too, but then
// requests to the outside, such as DNS queries, would time out instead of failing at once.
func (m *node) addGroupRoutes() error {
	for _, to := range []*net.IPNet{
		{IP: net.IPv4(224, 0, 0, 0), Mask: net.CIDRMask(4, 32)},
		{IP: net.IPv4bcast, Mask: net.CIDRMask(32, 32)},
	} {
		if err := m.handle.RouteAdd(&netlink.Route{Dst: to, LinkIndex: m.link, Scope: netlink.SCOPE_LINK}); err != nil {
			return fmt.Errorf("add a route to %v: %w", to, err)
		}
	}
	return nil
}

func setUp(handle *netlink.Handle, link netlink.Link, host int) error {
	if err := handle.AddrAdd(link, subnet(host)); err != nil {
		return fmt.Errorf("set the address: %w", err)
	}
	if err := handle.LinkSetUp(link); err != nil {
		return fmt.Errorf("set the interface up: %w", err)
	}
	return nil
}

// upTimeout bounds the time for an interface to come up. It takes milliseconds.
const upTimeout = 5 * time.Second

// awaitUp waits until an interface is operational. Before that, packets are dropped, and a client
// would try to connect again only after a second.
func awaitUp(handle *netlink.Handle, index int) error {
	interval := 100 * time.Microsecond
	for deadline := time.Now().Add(upTimeout); ; interval = min(2*interval, 2*time.Millisecond) {
		link, err := handle.LinkByIndex(index)
		if err != nil {
			return fmt.Errorf("read the state of an interface: %w", err)
		}
		state := link.Attrs().OperState
		if state == netlink.OperUp {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("interface %s is %v after %v", link.Attrs().Name, state, upTimeout)
		}
		<-time.After(interval)
	}
}

func addNeighbor(handle *netlink.Handle, link, host int) error {
	return setNeighbor(handle, link, host, hardwareAddress(host))
}

func setNeighbor(handle *netlink.Handle, link, host int, hardware net.HardwareAddr) error {
	err := handle.NeighSet(&netlink.Neigh{
		LinkIndex: link, Family: unix.AF_INET, State: netlink.NUD_PERMANENT,
		IP: address(host), HardwareAddr: hardware,
	})
	if err != nil {
		return fmt.Errorf("set the neighbor %v: %w", address(host), err)
	}
	return nil
}

// Address implements cluster.Runtime.
func (n *Network) Address(node int) string { return address(node + 1).String() }

// Start implements cluster.Runtime. It starts the command with the node's network and host name. A death
// signal set on the command is sent at the latest when the network is closed.
func (n *Network) Start(ctx context.Context, node int, cmd *exec.Cmd) error {
	return n.Do(ctx, node, func() error {
		correctHostVariable(cmd, node)
		return cmd.Start()
	})
}

// StartHere is Start for the calling thread, whose mounts and filter the command inherits. The thread must be locked.
func (n *Network) StartHere(node int, cmd *exec.Cmd) error {
	if err := n.check(node); err != nil {
		return err
	}
	correctHostVariable(cmd, node)
	defer relaxTimers()()
	return n.spawner.visit(n.nodes[node].ns, cmd.Start)
}

// Do runs a function on a thread in the network namespace of a node. Sockets and processes that it opens stay there. One
// function runs at a time.
func (n *Network) Do(ctx context.Context, node int, do func() error) error {
	if err := n.check(node); err != nil {
		return err
	}
	return n.spawner.run(ctx, n.nodes[node].ns, do)
}

// Owns reports whether a process belongs to a node. It must run in the node's network namespace. Tools
// that this process runs there, such as iptables, do not belong to the node: they are in the process
// group of this process.
func (n *Network) Owns(node, pid int) bool {
	if procs.NetworkOf(pid) != n.nodes[node].inode {
		return false
	}
	group, err := unix.Getpgid(pid)
	return err == nil && group != unix.Getpgrp()
}

// HostPID returns the process id on the host, for the pidfd of a process in the sandbox.
func (*Network) HostPID(pidfd int) (int, error) { return hostPID(pidfd) }

func (n *Network) check(node int) error {
	if node < 0 || node >= len(n.nodes) {
		return fmt.Errorf("a network of %d nodes has no node %d", len(n.nodes), node)
	}
	return nil
}

// Close releases the namespaces, which end with the processes in them, and sends death signals to
// those processes. It can be called again.
func (n *Network) Close() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil
	}
	n.closed = true
	for _, l := range n.localhosts {
		l.close()
	}
	n.spawner.close()
	n.stopReaping()
	errs := []error{n.iptables.closeQueues(), n.stopNameServer()}
	for _, node := range n.nodes {
		if node.handle != nil {
			node.handle.Close()
		}
		errs = append(errs, node.ns.close())
	}
	if n.hub != nil {
		n.hub.Close()
	}
	return errors.Join(errs...)
}
