// Package callers tells the test processes of a suite apart, which may run at the same time.
//
// Two workers of pytest -n 2 share one cluster. The first one starts a fault on the next INCR, and the second one sends an INCR before it.
// The first test would pass without its fault. So each connection is traced to the process that has it open, and otherTest compares the
// ancestors of that process with those of the fault's owner.
package callers

import (
	"net"
	"net/netip"
	"os"
	"sync"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/redirect"
)

// Unknown stands for a process that has closed its connection already, or is outside the sandbox.
const Unknown = 0

// Registry remembers the processes that have connected to the nodes or to the API. It is safe for concurrent use.
type Registry struct {
	enter   func(job func() error) error // runs a function in the network of the suite
	holders procs.HolderFinder

	mu        sync.Mutex             // guards the fields below
	lineages  map[int][]process      // by pid: the process and its ancestors, as they were at its first connection
	clients   map[procs.ID]bool      // of the API
	forwarded map[netip.AddrPort]int // the connections that chaosctl has opened for a process, by their local addresses
}

// New returns a registry for a suite whose network a function enters.
func New(enter func(job func() error) error) *Registry {
	return &Registry{enter: enter, lineages: map[int][]process{}, clients: map[procs.ID]bool{}, forwarded: map[netip.AddrPort]int{}}
}

// Identify returns the pid at the other end of a connection, which may have been redirected.
func (r *Registry) Identify(conn *net.TCPConn) int {
	from := conn.RemoteAddr().(*net.TCPAddr).AddrPort()
	to, err := redirect.Destination(conn)
	if err != nil {
		to = conn.LocalAddr().(*net.TCPAddr).AddrPort()
	}
	r.mu.Lock()
	pid, isForwarded := r.forwarded[from]
	r.mu.Unlock()
	if isForwarded {
		return pid
	}
	var peer procs.Connection
	var isOpen bool
	_ = r.enter(func() error { // else it stays unknown
		peer, isOpen = procs.FindConnection(from, to)
		return nil
	})
	if !isOpen {
		return Unknown
	}
	pid, isFound := r.holders.Find(peer, func(pid int) bool { return pid != os.Getpid() })
	if !isFound {
		return Unknown
	}
	r.Remember(pid)
	return pid
}

// Forward attributes a connection of chaosctl to the process for which it was opened. Call it before the first data.
func (r *Registry) Forward(opened *net.TCPConn, pid int) (forget func()) {
	local := opened.LocalAddr().(*net.TCPAddr).AddrPort()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.forwarded[local] = pid
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.forwarded, local)
	}
}

// Remember notes the ancestors of a process, which may have ended when they are needed.
func (r *Registry) Remember(pid int) {
	id, lives := procs.Identify(pid)
	r.mu.Lock()
	known := r.lineages[pid]
	r.mu.Unlock()
	if !lives || len(known) > 0 && known[0].ID == id {
		return
	}
	lineage := lineageOf(pid)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lineages[pid] = lineage
}

// AddClient notes that a process has called the API.
func (r *Registry) AddClient(pid int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if lineage := r.lineages[pid]; len(lineage) > 0 {
		r.clients[lineage[0].ID] = true
	}
}

// Lives reports whether a known process has not ended.
func (r *Registry) Lives(pid int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	lineage := r.lineages[pid]
	return len(lineage) > 0 && lineage[0].Lives()
}

// OtherTest describes the test process to which a caller belongs. It returns "" unless that is surely not the owner of a fault.
func (r *Registry) OtherTest(owner, caller int) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return otherTest(r.lineages[owner], r.lineages[caller], r.clients)
}
