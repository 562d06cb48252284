package confine

import (
	"cmp"
	"math"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/seccomp"
)

// Reach says which servers a command may reach, besides those that it starts itself.
type Reach struct {
	Gateway Gateway  // may be nil; it wins against Allowed
	Allowed []string // the paths of sockets without links, and texts for which IsAddress holds

	// The fields below may be nil.

	Outside      Outside                   // leads to the allowed servers if the command is in a sandbox
	IsOwn        func(netip.AddrPort) bool // selects addresses that belong to the run, whoever listens there
	IsOwnProcess func(pid int) bool        // selects processes of the run that are not under this filter
}

// Connections are the servers outside a run to which a command has tried to connect.
type Connections struct {
	Servers []string // that were allowed
	Refused []string // addresses, and the names of refused lookups
	Vacant  []string // the addresses of this host at which no server listened
}

// guard decides about each call with the address of a peer. Whatever it does not know fails.
// One thread calls decide, in the network namespace of the command.
type guard struct {
	reach   Reach
	allowed *allowlist
	own     ownSockets
	network uint64       // the inode of the namespace
	hosts   []netip.Addr // of its interfaces
	reveal  func(path string)
	names   *nameServer // nil before the first lookup

	isOwnSocket func(path string) bool // adds to own
	listened    map[localPort]bool
	isOnlyLimit bool // the command has the files of the host, so it reaches all sockets among them even from a sandbox

	mu   sync.Mutex // guards seen
	seen Connections
}

// newGuard takes the function that precedes a connection to a Unix socket of the host.
func newGuard(reach Reach, reveal func(path string)) *guard {
	g := &guard{
		reach: reach, reveal: reveal, network: procs.NetworkOf(unix.Gettid()),
		allowed: newAllowlist(reach), isOwnSocket: func(string) bool { return false }, listened: map[localPort]bool{},
		own: ownSockets{inodes: map[string]bool{}, paths: map[string]bool{}, isOwnProcess: reach.IsOwnProcess},
	}
	addresses, _ := net.InterfaceAddrs() // without them, only loopback is this host
	for _, address := range addresses {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil {
			g.hosts = append(g.hosts, prefix.Addr())
		}
	}
	return g
}

// socketCalls returns those that a guard must see.
func socketCalls() []seccomp.Match { return append(connectionCalls(), datagramCalls()...) }

// connectionCalls are enough in a sandbox, which no datagram can leave.
func connectionCalls() []seccomp.Match {
	return []seccomp.Match{{Number: unix.SYS_CONNECT}, {Number: unix.SYS_BIND}, {Number: unix.SYS_LISTEN}}
}

func datagramCalls() []seccomp.Match {
	return []seccomp.Match{
		{Number: unix.SYS_SENDTO, Argument: sendtoSize, AnyBit: math.MaxUint32}, {Number: unix.SYS_SENDMSG}, {Number: unix.SYS_SENDMMSG},
	}
}

func isSocketCall(number int) bool {
	return slices.ContainsFunc(socketCalls(), func(m seccomp.Match) bool { return int(m.Number) == number })
}

func (g *guard) close() {
	if g.names != nil {
		g.names.close()
		g.names = nil
	}
}

// take returns the connections since its last call.
func (g *guard) take() Connections {
	g.mu.Lock()
	defer g.mu.Unlock()
	seen := g.seen
	g.seen = Connections{}
	return seen
}

// peek is take, but keeps the connections.
func (g *guard) peek() Connections {
	g.mu.Lock()
	defer g.mu.Unlock()
	return Connections{slices.Clone(g.seen.Servers), slices.Clone(g.seen.Refused), slices.Clone(g.seen.Vacant)}
}

func (g *guard) note(list *[]string, p peer) {
	g.mu.Lock()
	defer g.mu.Unlock()
	*list = withNew(*list, p.String())
}

// resolve answers the query of a name server. It notes the name unless that may belong to an allowed server.
func (g *guard) resolve(name string) []netip.Addr {
	ownName, _ := os.Hostname() // Java and git ask for it, and need no answer
	switch {
	case isInDomain(name, ownName), strings.HasSuffix(name, ".arpa"):
		return nil
	case g.allowed.needsLookups():
		return g.allowed.resolve(name)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if !slices.ContainsFunc(g.seen.Refused, func(known string) bool { return isInDomain(name, known) }) {
		g.seen.Refused = withNew(g.seen.Refused, name)
	}
	return nil
}

// forgetVacant follows a permitted connection. The command may have waited for that server, or tried ::1 before 127.0.0.1.
func (g *guard) forgetVacant(port uint16) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.seen.Vacant = slices.DeleteFunc(g.seen.Vacant, func(address string) bool {
		_, vacant, _ := splitAddress(address)
		return vacant == port
	})
}

func (g *guard) decide(call seccomp.Call) seccomp.Decision {
	peers := peersOf(call)
	if call.Number == unix.SYS_BIND || call.Number == unix.SYS_LISTEN {
		g.own.addDescriptor(call.PID, descriptorOf(call))
		if len(peers) > 0 && peers[0].written != "" && peers[0].errno == 0 && !peers[0].file.Exists {
			g.own.paths[peers[0].file.Path] = true
		}
		return seccomp.Decision{}
	}
	for _, p := range peers {
		if decision := g.decideOn(call, p); decision.IsFinal() {
			return decision
		}
	}
	return seccomp.Decision{}
}

func (g *guard) decideOn(call seccomp.Call, p peer) seccomp.Decision {
	switch {
	case p.written != "":
		return g.decideOnPath(call, p)
	case p.abstract != "":
		return g.decideOnName(call, p)
	case p.internet.IsValid():
		p.internet = netip.AddrPortFrom(withoutWildcard(p.internet.Addr()), p.internet.Port())
		return g.decideOnPort(call, p)
	}
	if g.mayPassUnknown(call, p) {
		return seccomp.Decision{}
	}
	return g.admit(call, p)
}

// mayPassUnknown decides about an address that has another family, or cannot be read.
func (g *guard) mayPassUnknown(call seccomp.Call, p peer) bool {
	isInSandbox := g.reach.Outside != nil
	switch {
	case !g.isOnlyLimit || p.unknown != Unreadable:
		return isInSandbox
	case call.Number == unix.SYS_CONNECT: // it may name a socket of the host
		return false
	}
	// The processes of a browser hide their memory, and talk to each other with sendmsg.
	return isInSandbox || !isUDPSocket(call.PID, descriptorOf(call))
}

func (g *guard) decideOnPath(call seccomp.Call, p peer) seccomp.Decision {
	isSocket := p.file.Is(unix.S_IFSOCK)
	if isSocket && (g.isOwnSocket(p.file.Path) || g.own.ownerOfFile(p.file) == ownRun) {
		return seccomp.Decision{}
	}
	for _, path := range []string{p.written, p.file.Path} {
		if decision, isRouted := g.route(call, p.family, Destination{Path: path}); isRouted {
			return decision
		}
	}
	// A sandbox hides the /run of the host, where most servers have their sockets.
	mayBeHidden := g.reach.Outside != nil && !p.file.Exists && Contains("/run", p.file.Path) && !p.isOfLibrary()
	switch {
	case mayBeHidden && g.reach.Outside.HasServer(p.file.Path):
	case !p.file.Exists:
		return seccomp.Decision{Errno: cmp.Or(p.errno, unix.ENOENT)}
	case !isSocket:
		return seccomp.Decision{Errno: unix.ECONNREFUSED}
	case p.isOfLibrary():
		g.reveal(p.file.Path)
		return seccomp.Decision{}
	}
	return g.admit(call, p)
}

func (g *guard) decideOnName(call seccomp.Call, p peer) seccomp.Decision {
	g.own.addDescriptor(call.PID, descriptorOf(call)) // the call may give it a name, to which the server responds
	if g.reach.Outside != nil && g.allowed.has(p) {
		return g.admit(call, p)
	}
	if g.reach.Outside != nil || g.hasOwnNetwork(call.PID) {
		return seccomp.Decision{}
	}
	switch g.own.ownerOfName(p.abstract) {
	case nobody:
		return seccomp.Decision{Errno: unix.ECONNREFUSED}
	case ownRun:
		return seccomp.Decision{}
	default:
		return g.admit(call, p)
	}
}

func (g *guard) decideOnPort(call seccomp.Call, p peer) seccomp.Decision {
	if g.reach.IsOwn != nil && g.reach.IsOwn(p.internet) {
		return seccomp.Decision{}
	}
	if g.reach.Outside != nil {
		return g.decideInSandbox(call, p)
	}
	isLocal := p.internet.Addr().IsLoopback() || slices.Contains(g.hosts, p.internet.Addr())
	if p.internet.Addr().IsLoopback() && g.hasOwnNetwork(call.PID) {
		return seccomp.Decision{}
	}
	isUDP := isUDPSocket(call.PID, descriptorOf(call))
	if isUDP {
		g.own.addDescriptor(call.PID, descriptorOf(call)) // the call may give it a port, to which the server responds
	}
	listener := outsider
	if isLocal {
		listener = g.own.ownerOfPort(p.internet, isUDP)
	}
	switch {
	case listener == ownRun:
		g.forgetVacant(p.internet.Port())
		return seccomp.Decision{}
	case isUDP && listener == nobody:
		return seccomp.Decision{}
	case isUDP:
		return g.decideOnDatagram(call, p)
	}
	if decision, isRouted := g.route(call, p.family, Destination{Address: p.internet, IsLocal: isLocal}); isRouted {
		return decision
	}
	switch {
	case p.internet.Port() == dnsPort && g.allowed.needsLookups():
		return seccomp.Decision{}
	case listener == nobody && !g.allowed.has(p): // a rule of the firewall may still lead to a container
		g.note(&g.seen.Vacant, p)
		return seccomp.Decision{Errno: unix.ECONNREFUSED}
	}
	return g.admit(call, p)
}

func (g *guard) decideOnDatagram(call seccomp.Call, p peer) seccomp.Decision {
	isConnect := call.Number == unix.SYS_CONNECT
	isLookup := p.internet.Port() == dnsPort && !g.allowed.has(p)
	switch {
	case isConnect && p.internet.Port() == 0: // getaddrinfo connects only to sort addresses
		return seccomp.Decision{Errno: unix.ENETUNREACH}
	case isLookup && g.allowed.needsLookups():
		return seccomp.Decision{}
	case isLookup && isConnect:
		return g.connectToNameServer(call, p)
	}
	return g.admit(call, p)
}

func (g *guard) connectToNameServer(call seccomp.Call, p peer) seccomp.Decision {
	return replaceSocket(call, func() (socket int, err error) {
		if g.names == nil {
			if g.names, err = startNameServer(g.resolve); err != nil {
				return 0, err
			}
		}
		return g.names.connect(p.family)
	})
}

// admit decides about a server outside the run.
func (g *guard) admit(call seccomp.Call, p peer) seccomp.Decision {
	if !g.allowed.has(p) {
		g.note(&g.seen.Refused, p)
		return seccomp.Decision{Errno: unix.ECONNREFUSED}
	}
	g.note(&g.seen.Servers, p)
	g.forgetVacant(p.internet.Port())
	switch {
	case g.reach.Outside == nil, p.file.Exists:
		g.reveal(p.file.Path)
		return seccomp.Decision{}
	case call.Number != unix.SYS_CONNECT: // only a connected socket can be brought into a sandbox
		return seccomp.Decision{Errno: unix.EOPNOTSUPP}
	}
	return g.connectOutside(call, p)
}

// hasOwnNetwork reports whether the command has made a namespace, in which the host has no socket.
func (g *guard) hasOwnNetwork(thread int) bool {
	network := procs.NetworkOf(thread)
	return network != 0 && g.network != 0 && network != g.network
}

func descriptorOf(call seccomp.Call) int { return int(int32(call.Args[0])) }
