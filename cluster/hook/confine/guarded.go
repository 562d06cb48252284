package confine

import (
	"errors"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/seccomp"
)

// Guarded is a command whose files and signals are free, but not its connections. It is safe for concurrent use.
type Guarded struct {
	listener *seccomp.Listener

	deciding sync.Mutex            // keeps the guard from changing during a decision
	guard    atomic.Pointer[guard] // nil while all calls run
}

// CheckGuard returns why StartGuarded cannot work on this host. It needs the same kind of thread.
func CheckGuard() error {
	if err := canInspect(); err != nil {
		return err
	}
	listener, err := seccomp.FilterThread([]seccomp.Match{{Number: unix.SYS_CONNECT}})
	if err != nil {
		return err
	}
	defer listener.Close()
	if !listener.CanReplace() {
		return errors.New("the kernel is older than Linux 5.9")
	}
	return nil
}

func canInspect() error {
	const onlyRoot, none = "2", "3"
	setting, _ := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope") // a kernel may lack Yama
	if scope := strings.TrimSpace(string(setting)); scope == none || scope == onlyRoot && os.Geteuid() != 0 {
		return errors.New("kernel.yama.ptrace_scope forbids reading the memory of a child")
	}
	return nil
}

func guardedCalls() []seccomp.Match {
	return append(socketCalls(), seccomp.Match{Number: unix.SYS_IO_URING_SETUP})
}

// StartGuarded starts a command, whose calls wait for Serve. The calling thread must be locked, be in the network namespace of the
// command, and end with its goroutine.
func StartGuarded(cmd *exec.Cmd, reach Reach) (*Guarded, error) {
	g := &Guarded{}
	g.Limit(reach) // it uses sockets, so it precedes the filter
	var err error
	if g.listener, err = seccomp.FilterThread(guardedCalls()); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		g.listener.Close()
		return nil, err
	}
	return g, nil
}

// GuardRecipe returns the filter for a process that is running already, and installs it by itself.
func GuardRecipe() seccomp.Recipe { return seccomp.RecipeFor(guardedCalls()) }

// NewGuarded takes the listener of a process that has followed GuardRecipe. All its calls run until Limit.
func NewGuarded(listener *seccomp.Listener) *Guarded { return &Guarded{listener: listener} }

// Limit applies a reach to the later calls, and forgets the earlier ones. Its Allowed may be any result of Exceptions. The calling thread
// must be in the network namespace of the command.
func (g *Guarded) Limit(reach Reach) {
	_, reach.Allowed = splitExceptions(reach.Allowed)
	next := newGuard(reach, func(string) {})
	next.isOnlyLimit = true
	g.replaceGuard(next)
}

// Release lets the later calls run.
func (g *Guarded) Release() { g.replaceGuard(nil) }

func (g *Guarded) replaceGuard(next *guard) {
	g.deciding.Lock()
	defer g.deciding.Unlock()
	if previous := g.guard.Swap(next); previous != nil {
		previous.close()
	}
}

// Serve returns after the last process of the command. It must run on another thread in that network namespace.
func (g *Guarded) Serve() error {
	defer func() {
		g.deciding.Lock()
		defer g.deciding.Unlock()
		if current := g.guard.Load(); current != nil { // Refused still needs it
			current.close()
		}
	}()
	return g.listener.Serve(g.decide)
}

func (g *Guarded) decide(call seccomp.Call) seccomp.Decision {
	g.deciding.Lock()
	defer g.deciding.Unlock()
	current := g.guard.Load()
	switch {
	case current == nil:
		return seccomp.Decision{}
	case call.Number == unix.SYS_IO_URING_SETUP: // a ring connects without a system call
		return seccomp.Decision{Errno: unix.ENOSYS}
	}
	return current.decide(call)
}

// Resolve is Cluster.Resolve for the exceptions of the command.
func (g *Guarded) Resolve(name string) []netip.Addr {
	if current := g.guard.Load(); current != nil {
		return current.resolve(name)
	}
	return nil
}

// Refused returns the servers that the command could not reach since Limit. One of them may be Unreadable.
func (g *Guarded) Refused() []string {
	current := g.guard.Load()
	if current == nil {
		return nil
	}
	seen := current.peek()
	return slices.Concat(seen.Refused, seen.Vacant)
}
