// Package daemon finds a server that chaosctl has not started, records how it runs, and restores that state.
package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/each"
)

// Starter is exec.Cmd.Start.
type Starter = func(*exec.Cmd) error

// Service describes one node on this host. It has one of PIDFile, Unit, PIDs and Container, its source. Journals store it.
type Service struct {
	PIDFile   string           `json:"pid_file,omitempty"`
	Unit      string           `json:"unit,omitempty"`      // of systemd
	PIDs      *hostcmd.Command `json:"pids,omitempty"`      // it prints them
	Container string           `json:"container,omitempty"` // its full id
	Ports     []int            `json:"ports,omitempty"`

	Address  string        `json:"address,omitempty"`  // host and port, for clients
	Probe    string        `json:"probe,omitempty"`    // a URL that responds with success once the node is ready
	Patience time.Duration `json:"patience,omitempty"` // until a started node must be ready
	HasStop  bool          `json:"has_stop,omitempty"` // a command may have told its supervisor to leave it down
	Record   *Record       `json:"record,omitempty"`   // nil before Observe, and in journals of fcdceb1c
}

// place says where a node listens.
type place string

const (
	nowhere     place = ""
	onHost      place = "host"
	inContainer place = "container" // in another network namespace, to which the host may forward any port
)

// tree is a process, followed by its descendants.
type tree []procs.ID

// sighting is the result of one look for a node.
type sighting struct {
	ids       []procs.ID
	listens   place
	hasDoubts bool // the source names a new process that may yet turn into the node
}

// Find returns the processes of the node with their descendants, or why there are none.
func (s Service) Find(ctx context.Context, start Starter) ([]procs.ID, error) {
	seen, err := s.look(ctx, start)
	return seen.ids, err
}

// look trusts a unit. Of the processes that other sources name, it takes those that serve the node's ports, or that the record identifies.
func (s Service) look(ctx context.Context, start Starter) (seen sighting, _ error) {
	if s.Container != "" {
		return s.lookInContainer()
	}
	pids, err := s.named(ctx, start)
	named, r := treesOf(pids), s.Record
	if s.Unit != "" && len(named) > 0 {
		_, seen.listens = s.serving(named)
		seen.ids = slices.Concat(named...)
		return seen, nil
	}
	own, listens := s.serving(named)
	if len(own) == 0 && r != nil { // a pid file may be lost or overwritten while the node runs
		own, listens = s.serving(treesOf(r.lookalikes()))
	}
	switch {
	case len(own) > 0:
		own = append(own, relatives(own, named)...)
	case r != nil:
		if r.Main.Lives() {
			named = treesOf(append([]int{r.Main.PID}, pids...))
		}
		own = each.Filter(named, s.recognizes)
		seen.hasDoubts = slices.ContainsFunc(named, func(t tree) bool { return r.isNew(t[0]) })
	case err == nil:
		own, err = s.withoutPort(named)
	}
	switch {
	case len(own) > 0:
		return sighting{ids: slices.Concat(own...), listens: listens}, nil
	case err != nil:
		return seen, fmt.Errorf("%s: %w", s.source(), err)
	case len(named) > 0:
		return seen, fmt.Errorf("%s names %s, which is not the node", s.source(), describe(named[0][0].PID))
	}
	return seen, fmt.Errorf("%s names no running process", s.source())
}

// treesOf leaves out this process and its ancestors, whose command lines may look like that of the node. No two trees share a process.
func treesOf(pids []int) (trees []tree) {
	own := procs.Lineage(os.Getpid())
	isNamed := func(pid int) bool { return slices.Contains(pids, pid) && !slices.Contains(own, pid) }
	for i, pid := range pids {
		lineage := procs.Lineage(pid)
		if len(lineage) == 0 || !isNamed(pid) || slices.Contains(pids[:i], pid) || slices.ContainsFunc(lineage[1:], isNamed) {
			continue
		}
		if t := procs.Trees([]int{pid}); len(t) > 0 {
			trees = append(trees, t)
		}
	}
	return trees
}

// listeners returns the sockets of this host on the node's ports. If one is bound to its address, other addresses belong to other nodes.
func (s Service) listeners() []procs.Listener {
	all := each.Filter(procs.Listeners(), s.hasPort)
	address, _ := netip.ParseAddrPort(s.Address) // a host name matches none
	if exact := each.Filter(all, func(l procs.Listener) bool { return l.Address == address }); len(exact) > 0 || s.Record != nil && s.Record.IsBound {
		return exact
	}
	return all
}

func (s Service) hasPort(l procs.Listener) bool {
	return slices.Contains(s.Ports, int(l.Address.Port()))
}

// serving returns the trees that listen where the node does.
func (s Service) serving(trees []tree) ([]tree, place) {
	if len(trees) == 0 {
		return nil, nowhere
	}
	sockets := s.listeners()
	own := each.Filter(trees, func(t tree) bool {
		return slices.ContainsFunc(procs.ListenersOf(procs.PIDsOf(t)), func(l procs.Listener) bool { return slices.Contains(sockets, l) })
	})
	if len(own) > 0 {
		return own, onHost
	}
	if r := s.Record; r != nil {
		trees = each.Filter(trees, func(t tree) bool { return r.Listens == inContainer && (slices.Contains(t, r.Main) || r.isNew(t[0])) })
	}
	for _, counts := range []func(procs.Listener) bool{s.hasPort, func(l procs.Listener) bool { return !l.UDP }} {
		listens := func(id procs.ID) bool {
			return hasOwnNamespace(id.PID, "net") && slices.ContainsFunc(procs.ListenersIn(id.PID), counts)
		}
		if own = each.Filter(trees, func(t tree) bool { return slices.ContainsFunc(t, listens) }); len(own) > 0 {
			return own, inContainer
		}
	}
	return nil, nowhere
}

// relatives returns the other trees that were started with the serving ones, such as a worker without a port.
func relatives(serving, all []tree) []tree {
	own := slices.Concat(serving...)
	main := own[0].PID
	session, _ := unix.Getsid(main) // it may have ended
	_, hasLeader := procs.Identify(session)
	return each.Filter(all, func(t tree) bool {
		pid := t[0].PID
		switch other, _ := unix.Getsid(pid); {
		case slices.Contains(own, t[0]):
			return false
		case hasOwnNamespace(main, "pid"):
			return readLink(pid, "ns/pid") == readLink(main, "ns/pid")
		case other != session || session <= 0:
			return false
		}
		return slices.Contains(procs.PIDsOf(own), session) || !hasLeader && readLink(pid, "exe") == readLink(main, "exe")
	})
}

// recognizes reports whether a tree is the recorded node although it does not listen: it is starting, or has no port.
func (s Service) recognizes(t tree) bool {
	switch r := s.Record; {
	case slices.Contains(t, r.Main):
		return true
	case r.Listens == nowhere && s.PIDFile != "":
		return r.isNew(t[0]) && !s.isStale(t[0])
	case r.Listens == nowhere:
		return r.resembles(t[0].PID) || r.isNew(t[0]) && procs.HasVariable(t[0].PID, s.mark())
	default:
		return r.isNew(t[0]) && (r.resembles(t[0].PID) || procs.HasVariable(t[0].PID, s.mark()))
	}
}

// withoutPort checks trees of which none serves the node's ports.
func (s Service) withoutPort(named []tree) ([]tree, error) {
	sockets := each.Filter(s.listeners(), func(l procs.Listener) bool { return !l.UDP })
	for _, t := range named {
		_, hidden := os.ReadDir(procPath(t[0].PID, "fd"))
		switch first := named[0][0].PID; {
		case s.isStale(t[0]):
			return nil, fmt.Errorf("it is stale: process %d is newer, and does not listen on the ports of the node", t[0].PID)
		case len(sockets) > 0 && !errors.Is(hidden, os.ErrPermission):
			return nil, fmt.Errorf("it names %s, but another process serves port %d; if that is a proxy, add the node's own port to its ports",
				describe(t[0].PID), sockets[0].Address.Port())
		case s.PIDs != nil && signature(t[0].PID) != signature(first) && len(relatives(named[:1], []tree{t})) == 0:
			return nil, fmt.Errorf("it names %s and %s, and no port shows which is the node: make it print only one", describe(first), describe(t[0].PID))
		}
	}
	return named, nil
}

// Successors returns the new processes that may be the node, before they listen or have written a pid file. They must get no signal.
func (s Service) Successors(ctx context.Context, start Starter) []procs.ID {
	if s.Container != "" {
		seen, _ := s.lookInContainer() // then there are none
		return seen.ids
	}
	pids, _ := s.named(ctx, start) // then only the record helps
	return each.Filter(slices.Concat(treesOf(append(pids, s.Record.lookalikes()...))...), s.Record.isNew)
}
