package confine

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/sqlitecalls"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/seccomp"
)

// AllowAll among the exceptions turns the filter on system calls off, which sudo, io_uring and other filters may need.
const AllowAll = "all"

// Options describe the surroundings of a Cluster.
type Options struct {
	Dir     string   // has the folders of the nodes, which really change
	Folder  string   // of the description; empty for a system in Go, which only gets its own /tmp
	Allowed []string // paths, texts for which IsAddress holds, and AllowAll
	// WatchesSQLite adds the calls of its transactions to the filter.
	WatchesSQLite bool

	// Outside, IsOwn and IsOwnProcess are those of Reach. Only a sandbox has an Outside.
	Outside      Outside
	IsOwn        func(netip.AddrPort) bool
	IsOwnProcess func(pid int) bool
}

// Cluster confines all processes of one cluster: its nodes, their steps, and the commands of its clients. It implements
// cluster.Confinement and diskcalls.Guard.
//
// Processes inherit their mounts and their filter from the thread that starts them, so a start costs no more than any other. In a sandbox,
// that thread has a copy of the host's files, and the filter only names refused servers and completes renames. Without a sandbox, the
// filter refuses both connections and changes of files.
type Cluster struct {
	free     *procs.Thread // has the mounts, but no filter
	filtered *procs.Thread // nil if there is no filter
	listener *seccomp.Listener
	serving  sync.WaitGroup
	close    func() error

	matches    []seccomp.Match
	isRequired bool     // without the filter, a process would reach the host
	unfiltered sync.Map // the commands that start on the free thread
	files      hostFiles
	sqlite     *sqlitecalls.Watcher // nil unless it is watched

	mu    sync.Mutex // guards the use of guard
	guard *guard
}

// hostFiles keeps processes from changing the files of the host.
type hostFiles interface {
	// matches returns the system calls that decide must see.
	matches() []seccomp.Match
	decide(seccomp.Call) seccomp.Decision
	// isOwnSocket reports whether a socket is known to belong to the cluster.
	isOwnSocket(path string) bool
	refused() (files, calls []string)
	close() error
}

var errClosed = errors.New("the cluster is closed")

// NewCluster returns a confinement, which must be closed. An error means that this host cannot provide one.
func NewCluster(o Options) (*Cluster, error) {
	c := &Cluster{free: newThread(), isRequired: o.Outside == nil}
	c.close = sync.OnceValue(c.release)
	paths, servers := splitExceptions(o.Allowed)
	var copyErr error
	if o.Outside != nil {
		c.files, copyErr = newCopiedFiles(c.free, o, paths)
	}
	if copyErr != nil { // the thread has some of the mounts
		c.free.Close()
		c.free = newThread()
		c.isRequired = true
	}
	if c.isRequired {
		c.files = newGuardedFiles(o.Dir, paths)
	}
	c.guard = newGuard(Reach{Allowed: servers, Outside: o.Outside, IsOwn: o.IsOwn, IsOwnProcess: o.IsOwnProcess}, func(string) {})
	c.guard.isOwnSocket = c.files.isOwnSocket
	if o.Folder == "" || slices.Contains(o.Allowed, AllowAll) {
		return c, nil
	}
	c.matches = append(c.files.matches(), connectionCalls()...)
	if o.Outside == nil {
		c.matches = append(c.matches, datagramCalls()...)
	}
	if o.WatchesSQLite {
		c.sqlite = &sqlitecalls.Watcher{}
		c.matches = append(c.matches, sqlitecalls.Matches()...)
	}
	if err := c.startFilter(); err != nil && c.isRequired {
		return nil, errors.Join(Unconfined(errors.Join(copyErr, err)), c.Close())
	}
	return c, nil
}

// Unconfined explains why a described service does not run on a host.
func Unconfined(cause error) error {
	return fmt.Errorf("this host cannot keep the service from your files and servers (%w): "+
		"use a host that allows namespaces or seccomp, or accept that with --allow all", cause)
}

func newThread() *procs.Thread { return procs.NewThread(func() {}, errClosed) }

func (c *Cluster) startFilter() error {
	if err := canInspect(); err != nil {
		return err
	}
	var mounts *os.File
	err := c.free.Do(context.Background(), func() (err error) {
		mounts, err = os.Open("/proc/thread-self/ns/mnt")
		return err
	})
	if err != nil {
		return err
	}
	defer mounts.Close()
	thread := newThread()
	err = thread.Do(context.Background(), func() (err error) {
		if !c.isRequired {
			err = errors.Join(unix.Unshare(unix.CLONE_FS), unix.Setns(int(mounts.Fd()), unix.CLONE_NEWNS))
		}
		if err == nil {
			c.listener, err = seccomp.FilterThread(c.matches)
		}
		return err
	})
	if err != nil {
		thread.Close()
		return err
	}
	c.filtered = thread
	c.serving.Go(func() { _ = c.listener.Serve(c.Decide) }) // the processes fail if this does
	return nil
}

// Run calls a function that starts a command, on the thread from which that must start.
func (c *Cluster) Run(ctx context.Context, cmd *exec.Cmd, start func() error) error {
	if _, isFree := c.unfiltered.LoadAndDelete(cmd); isFree || c.filtered == nil {
		return c.free.Do(ctx, start)
	}
	return c.filtered.Do(ctx, start)
}

// Start implements cluster.Confinement.
func (c *Cluster) Start(cmd *exec.Cmd) error { return c.Run(context.Background(), cmd, cmd.Start) }

// Exempt implements cluster.Confinement.
func (c *Cluster) Exempt(cmd *exec.Cmd) { c.unfiltered.Store(cmd, true) }

// Adopt implements diskcalls.Guard.
func (c *Cluster) Adopt(cmd *exec.Cmd) (matches []seccomp.Match, isRequired bool) {
	if _, isExempt := c.unfiltered.LoadOrStore(cmd, true); isExempt || c.filtered == nil {
		return nil, false
	}
	return c.matches, c.isRequired
}

// Decide implements diskcalls.Guard.
func (c *Cluster) Decide(call seccomp.Call) seccomp.Decision {
	if !slices.ContainsFunc(c.matches, func(m seccomp.Match) bool { return m.Selects(call) }) {
		return seccomp.Decision{}
	}
	if call.Number == unix.SYS_FCNTL || call.Number == unix.SYS_PWRITE64 {
		return c.sqlite.Decide(call)
	}
	if !isSocketCall(call.Number) || call.Number == unix.SYS_BIND { // it may also create a file
		if decision := c.files.decide(call); decision.IsFinal() || call.Number != unix.SYS_BIND {
			return decision
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.guard.decide(call)
}

// SQLite is for sqlitecalls.Of.
func (c *Cluster) SQLite() *sqlitecalls.Watcher { return c.sqlite }

// Resolve answers a query for a name that no node has. It returns no address unless the user has allowed a server by its name.
func (c *Cluster) Resolve(name string) []netip.Addr { return c.guard.resolve(name) }

// Refusals implements cluster.Confinement.
func (c *Cluster) Refusals() cluster.Refusals {
	seen := c.guard.peek()
	files, calls := c.files.refused()
	return cluster.Refusals{Servers: seen.Refused, Vacant: seen.Vacant, Files: files, Calls: calls}
}

// Close discards the changes of files. The nodes must have ended. It can be called again.
func (c *Cluster) Close() error { return c.close() }

func (c *Cluster) release() error {
	if c.filtered != nil {
		c.filtered.Close()
		c.listener.Stop()
		c.serving.Wait()
	}
	c.mu.Lock()
	c.guard.close()
	c.mu.Unlock()
	defer c.free.Close()
	return c.files.close()
}
