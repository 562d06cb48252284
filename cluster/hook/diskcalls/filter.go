// Package diskcalls sees the system calls by which a node uses its disk, and makes them fail or wait.
package diskcalls

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/seccomp"
)

// Mode turns a part of a Filter off, to find out whether a failure needs it.
type Mode int

// The modes.
const (
	Normal        Mode = iota
	WithoutRules       // calls wait for the filter, but no rule affects them
	WithoutFilter      // nodes start without it, so rules act only on the drive
)

// Guard has a filter of its own, which a process cannot have beside that of a node. So the node's filter does its work too.
type Guard interface {
	// Adopt keeps the guard's filter from a command. It returns the calls that Decide must see, and whether the command may start without.
	Adopt(cmd *exec.Cmd) (matches []seccomp.Match, isRequired bool)
	Decide(seccomp.Call) seccomp.Decision
}

// Filter decides about the system calls of a node. Faults and the profile share it, because the kernel allows one listener per process.
// The calls of the node fail if this process ends.
type Filter struct {
	Guard Guard // may be nil; set it before the first start

	dir     string
	mode    Mode
	closing context.Context //nolint:containedctx // it stands for the life of the filter
	close   func()
	serving sync.WaitGroup

	mu                 sync.Mutex // guards the fields below, and those of the runs
	observed           []string   // the calls that observers need
	required           []string   // the calls that rules need
	follower           Follower   // nil if there is none
	isFollowerOptional bool
	companion          Follower // nil if there is none
	refusesRing        bool
	ringRefusedAt      time.Time
	gates              []*Gate // for the next start
	newest             *Run
	socket             *os.File // that the newest start inherits
	drive              func() Drive
	logs               *filecall.TextLogs
	lastUse            map[string]time.Time // by call: when one on the node's data last ran
	rule               *ActiveRule          // nil if there is none
	failing            int                  // how many rules had an error
	use                Use
}

// New returns a filter for the files in a directory. It must be closed.
func New(dir string, mode Mode) *Filter {
	d := &Filter{dir: dir, mode: mode, logs: &filecall.TextLogs{}, lastUse: map[string]time.Time{}, drive: func() Drive { return nil }}
	d.closing, d.close = context.WithCancel(context.Background())
	return d
}

// Include shows calls to observers from the next start of the node on, if it can have a filter without losing a right.
func (d *Filter) Include(calls ...string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.observed = union(d.observed, calls)
}

// Require shows calls to rules from the next start of the node on. The function returns the node's simulated drive, or nil.
func (d *Filter) Require(drive func() Drive, calls ...string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.drive = drive
	d.required = union(d.required, calls, []string{filecall.Sync}) // syncs tell data from text logs
}

// Follow sets the follower, from the next start of the node on. It reports whether the mode lets a follower see calls.
func (d *Filter) Follow(f Follower) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.follower = f
	d.isFollowerOptional = false
	d.observed = union(d.observed, filecall.Changes())
	return d.mode == Normal
}

// FollowIfPossible is Follow, but a node starts without a filter if it cannot have one without losing a right.
func (d *Filter) FollowIfPossible(f Follower) {
	d.Follow(f)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.isFollowerOptional = true
}

// Accompany adds a second follower before the first start. It sees nothing unless others need a filter, and must not make calls wait.
func (d *Filter) Accompany(f Follower) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.companion = f
}

// followers returns one follower for both, or nil; mu is held.
func (d *Filter) followers() Follower {
	first := d.follower
	second := d.companion
	switch {
	case second == nil:
		return first
	case first == nil:
		return second
	}
	return func(effect filecall.Effect, hasWaited bool) <-chan struct{} {
		wait := first(effect, hasWaited)
		if wait == nil {
			second(effect, hasWaited)
		}
		return wait
	}
}

// RefuseRing makes io_uring_setup fail for a node with a follower, as on a kernel without io_uring. A ring would hide writes and syncs.
// Most programs then use ordinary calls, and libuv asks for a ring at each start although it keeps files out of it.
func (d *Filter) RefuseRing() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.refusesRing = true
}

// RingRefusedAt returns when the node first asked for a ring in vain, or the zero time.
func (d *Filter) RingRefusedAt() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.ringRefusedAt
}

// NoteLoss records that the follower has taken data from the node. Like a rule, that needs the filter.
func (d *Filter) NoteLoss() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.use.HadRule = true
}

func union(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

// Wrap makes this program start the node, so that it can filter its system calls. It must see every start.
func (d *Filter) Wrap(cmd *exec.Cmd) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	run := &Run{filter: d, ended: make(chan struct{})}
	options := seccomp.Options{IsOptional: len(d.required) == 0 && (d.follower == nil || d.isFollowerOptional)}
	if d.mode != WithoutFilter {
		run.calls = union(d.observed, d.required)
		options.Matches = matches(d.observed, d.required)
	}
	isAccompanied := d.companion != nil && len(run.calls) > 0
	if d.mode != WithoutFilter && (d.follower != nil || isAccompanied) {
		options.Matches = append(options.Matches, effectMatches(slices.Contains(d.observed, filecall.Read))...)
	}
	follow := d.followers()
	gates := d.gates
	d.gates = nil
	d.newest = run
	if len(run.calls) == 0 && len(gates) == 0 && d.mode != WithoutFilter || cmd.Err != nil {
		return cmd.Err
	}
	run.matches = options.Matches
	d.addGuard(cmd, run, &options)
	if len(options.Matches) == 0 && len(gates) == 0 {
		return nil
	}
	ours, theirs, err := seccomp.Sockets()
	if err != nil {
		return fmt.Errorf("create a socket for the node's system calls: %w", err)
	}
	_ = d.socket.Close() // of the start before, if there was one
	d.socket = theirs
	options.DropsAdmin = len(options.Matches) > 0 && seccomp.LendAdmin(cmd.SysProcAttr)
	wrap(cmd, theirs, options)
	d.serving.Go(func() {
		listener := d.accept(run, ours)
		if follow != nil {
			follow(filecall.Effect{Kind: filecall.Starts}, false)
		}
		d.serving.Go(func() { awaitGates(d.closing, run, gates, ours) })
		if listener != nil {
			defer context.AfterFunc(d.closing, listener.Stop)()
			_ = listener.Serve(run.decide) // the node fails if this does
			close(run.ended)
		}
	})
	return nil
}

// addGuard lets the filter of a run serve the guard. A run that must show whether it works without a filter gets only a required one.
func (d *Filter) addGuard(cmd *exec.Cmd, run *Run, options *seccomp.Options) {
	if d.Guard == nil {
		return
	}
	matches, isRequired := d.Guard.Adopt(cmd)
	if len(matches) > 0 && (isRequired || d.mode != WithoutFilter) {
		run.guard = d.Guard
		options.Matches = slices.Concat(options.Matches, matches)
		options.IsOptional = options.IsOptional && !isRequired
	}
}

// accept returns the listener of a run, or nil if it has no filter or does not start.
func (d *Filter) accept(run *Run, conn *net.UnixConn) *seccomp.Listener {
	defer context.AfterFunc(d.closing, func() { _ = conn.Close() })()
	pid, listener, _ := seccomp.Accept(conn) // the start of the node reports why it has failed
	d.mu.Lock()
	defer d.mu.Unlock()
	run.PID = pid
	if listener != nil {
		run.canHold = listener.CanHold
		run.decoder = filecall.NewDecoder(d.dir)
		run.decoder.Logs = d.logs
		d.use.IsFiltered = true
	}
	return listener
}

// NewGate returns a gate for the next start.
func (d *Filter) NewGate() *Gate {
	g := &Gate{arrived: make(chan *Run, 1), opened: make(chan struct{})}
	g.Open = sync.OnceFunc(func() {
		close(g.opened)
		d.mu.Lock()
		defer d.mu.Unlock()
		d.gates = slices.DeleteFunc(d.gates, func(other *Gate) bool { return other == g })
	})
	d.mu.Lock()
	defer d.mu.Unlock()
	d.gates = append(d.gates, g)
	return g
}

// Newest returns the last start of the node, or nil.
func (d *Filter) Newest() *Run {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.newest
}

// Close ends the service. The node must have ended.
func (d *Filter) Close() {
	d.close()
	d.mu.Lock()
	_ = d.socket.Close()
	d.mu.Unlock()
	d.serving.Wait()
}
