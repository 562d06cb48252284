// Package executable finds the programs of running processes, and their functions.
package executable

import (
	"fmt"
	"iter"
	"os"
	"runtime"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/tracer"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/symbols"
	"chaosctl/internal/stdlib/each"
)

// MaxName is the length of the longest name that a schedule accepts.
const MaxName = 1000

// Program is an executable of a node.
type Program struct {
	ID       tracer.Executable
	All, Own symbols.Table
	Err      error // why it has no symbols; it completes a sentence about a function
}

// Cache keeps symbols, because reading them is slow. Its zero value is ready.
type Cache struct {
	mu    sync.Mutex // guards known
	known map[tracer.Executable]*Program
}

// Of returns the programs of the processes that still run, each once.
func (c *Cache) Of(pids []int) iter.Seq[*Program] {
	return func(yield func(*Program) bool) {
		seen := map[*Program]bool{nil: true}
		for _, pid := range pids {
			p := c.load(pid)
			if !seen[p] && !yield(p) {
				return
			}
			seen[p] = true
		}
	}
}

// Main returns the server among the programs of a node. It may have no functions.
func (c *Cache) Main(pids []int) *Program {
	if servers, _ := SplitServers(pids); len(servers) > 0 {
		pids = servers
	}
	best := &Program{}
	for p := range c.Of(pids) {
		if len(p.Own) > len(best.Own) {
			best = p
		}
	}
	return best
}

// load returns nil if the process ends or replaces its program meanwhile.
func (c *Cache) load(pid int) *Program {
	c.mu.Lock()
	defer c.mu.Unlock()
	executable, err := tracer.ExecutableOf(pid)
	if p := c.known[executable]; p != nil || err != nil {
		return p
	}
	link := fmt.Sprintf("/proc/%d/exe", pid)
	p := &Program{ID: executable}
	if p.All, err = symbols.Read(link); err != nil {
		p.Err = fmt.Errorf("cannot be looked up (%w)", err)
	}
	if path, _ := os.Readlink(link); !symbols.IsInterpreter(path) && runtime.GOARCH == "amd64" {
		p.Own = p.All.Filter(func(f symbols.Function) bool { return f.IsOwn && len(f.Name) <= MaxName })
	}
	if after, _ := tracer.ExecutableOf(pid); after != executable {
		return nil
	}
	if c.known == nil {
		c.known = map[tracer.Executable]*Program{}
	}
	c.known[executable] = p
	return p
}

// SplitServers tells the processes that listen on a TCP port from wrappers and helpers.
func SplitServers(pids []int) (servers, others []int) {
	for _, pid := range pids {
		pidfd, err := unix.PidfdOpen(pid, 0)
		if err != nil {
			continue // it has ended
		}
		if procs.ListensOnTCP(pid, pidfd) {
			servers = append(servers, pid)
		} else {
			others = append(others, pid)
		}
		_ = unix.Close(pidfd)
	}
	return servers, others
}

// Addresses returns those of some functions, each once.
func Addresses(functions symbols.Table) []uint64 {
	return slices.Compact(each.Map(functions, func(f symbols.Function) uint64 { return f.Address }))
}
