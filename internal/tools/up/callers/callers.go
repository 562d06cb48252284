// Package callers tells the test processes of a suite apart, which may run at the same time.
//
// Two workers of pytest -n 2 share one cluster. The first one starts a fault on the next INCR, and the second one sends an INCR before it.
// The first test would pass without its fault. So each connection is traced to the process that has it open. That process is of another
// test if it does not descend from the owner of the fault, and has itself called the API, or is a worker beside the owner. An application
// that a script has started beside the tests is neither, so it may take their faults.
package callers

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"chaosctl/internal/sys/procs"
	"chaosctl/internal/sys/redirect"
	"chaosctl/internal/sys/userenv"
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

type process struct {
	procs.ID
	parent   int
	args     []string
	isWorker bool // of a test runner whose workers differ in their arguments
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
	var lineage []process
	for _, ancestor := range procs.Lineage(pid) {
		lineage = append(lineage, inspect(ancestor))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lineages[pid] = lineage
}

func inspect(pid int) process {
	read := func(file string) []string {
		text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/" + file) // it may have ended, or belong to another user
		return strings.Split(strings.TrimRight(string(text), "\x00"), "\x00")
	}
	stat, _ := procs.ReadStat(pid)
	p := process{ID: stat.ID, parent: stat.Parent, args: read("cmdline")}
	env := userenv.Environment(read("environ"))
	isSet := func(name string) bool { return env.Get(name) != "" }
	isOfGoTest := func(arg string) bool { return strings.HasPrefix(arg, "-test.") }
	p.isWorker = slices.ContainsFunc([]string{"PYTEST_XDIST_WORKER", "NODE_TEST_CONTEXT", "JEST_WORKER_ID", "TEST_ENV_NUMBER"}, isSet) ||
		slices.ContainsFunc(p.args, isOfGoTest)
	return p
}

// AddClient notes that a process has called the API.
func (r *Registry) AddClient(pid int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if lineage := r.lineages[pid]; len(lineage) > 0 {
		r.clients[lineage[0].ID] = true
	}
}

// OtherTest describes the test process to which a caller belongs. It returns "" unless that is surely not the owner of a fault.
func (r *Registry) OtherTest(owner, caller int) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return otherTest(r.lineages[owner], r.lineages[caller], r.clients)
}

func otherTest(ofOwner, ofCaller []process, clients map[procs.ID]bool) string {
	includes := func(lineage []process, p process) bool {
		return slices.ContainsFunc(lineage, func(other process) bool { return other.ID == p.ID })
	}
	if len(ofOwner) == 0 || includes(ofCaller, ofOwner[0]) {
		return ""
	}
	for _, p := range ofCaller {
		if includes(ofOwner, p) { // a common ancestor
			break
		}
		if clients[p.ID] || slices.ContainsFunc(ofOwner, p.worksBeside) {
			return fmt.Sprintf("process %d (%s)", p.PID, p.args[0])
		}
	}
	return ""
}

// worksBeside reports whether one runner has started two processes as its workers.
func (p process) worksBeside(other process) bool {
	return p.parent == other.parent && (slices.Equal(p.args, other.args) || p.isWorker && other.isWorker)
}
