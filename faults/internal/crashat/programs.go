package crashat

import (
	"fmt"
	"iter"
	"os"
	"runtime"
	"sync"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/procs"
	"chaosctl/internal/sys/symbols"
	"chaosctl/internal/sys/tracer"
)

// program is an executable of a node.
type program struct {
	executable tracer.Executable
	all, own   symbols.Table
	err        error // why it has no symbols; it completes a sentence about a function
	profile    *profile
}

// programCache keeps symbols and profiles, so that later injections and clusters build on the earlier ones.
type programCache struct {
	mu    sync.Mutex // guards known
	known map[tracer.Executable]*program
}

// of returns the programs of the processes that still run, each once.
func (c *programCache) of(pids []int) iter.Seq[*program] {
	return func(yield func(*program) bool) {
		seen := map[*program]bool{nil: true}
		for _, pid := range pids {
			p := c.load(pid)
			if !seen[p] && !yield(p) {
				return
			}
			seen[p] = true
		}
	}
}

// main returns the server among the programs of a node. It may have no functions.
func (c *programCache) main(pids []int) *program {
	if servers, _ := splitServers(pids); len(servers) > 0 {
		pids = servers
	}
	best := &program{profile: newProfile(nil)}
	for p := range c.of(pids) {
		if len(p.own) > len(best.own) {
			best = p
		}
	}
	return best
}

// load returns nil if the process ends or replaces its program meanwhile.
func (c *programCache) load(pid int) *program {
	c.mu.Lock()
	defer c.mu.Unlock()
	executable, err := tracer.ExecutableOf(pid)
	if p := c.known[executable]; p != nil || err != nil {
		return p
	}
	link := fmt.Sprintf("/proc/%d/exe", pid)
	p := &program{executable: executable}
	if p.all, err = symbols.Read(link); err != nil {
		p.err = fmt.Errorf("cannot be looked up (%w)", err)
	}
	if path, _ := os.Readlink(link); !symbols.IsInterpreter(path) && runtime.GOARCH == "amd64" {
		p.own = p.all.Filter(func(f symbols.Function) bool { return f.IsOwn && len(f.Name) <= maxName })
	}
	if after, _ := tracer.ExecutableOf(pid); after != executable {
		return nil
	}
	if p.profile = newProfile(p.own); c.known == nil {
		c.known = map[tracer.Executable]*program{}
	}
	c.known[executable] = p
	return p
}

// splitServers tells the processes that listen on a TCP port from wrappers and helpers.
func splitServers(pids []int) (servers, others []int) {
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
