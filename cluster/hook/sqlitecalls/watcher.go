// Package sqlitecalls sees the transactions of SQLite in the system calls of a cluster. No proxy can, since SQLite runs inside its
// application. Its locks are at fixed offsets, so they also show which files are databases.
//
// Suppose that a node updates a row of shop.db in WAL mode. It locks byte 120 of shop.db-shm, which is the Begin of its transaction. It
// then writes the 24-byte header of a frame to shop.db-wal, which is its Commit, and unlocks byte 120, which is its End. With a rollback
// journal, the same three steps are locks on shop.db itself: the reserved byte, the pending byte, and the release of both.
package sqlitecalls

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/seccomp"
)

// These are fixed by the file format of SQLite.
const (
	walWriteByte    = 120
	pendingByte     = 1 << 30
	reservedByte    = pendingByte + 1
	frameHeaderSize = 24
)

// Step is a moment in a transaction that writes. The steps are the first words of the names of requests.
type Step string

// The steps.
const (
	// Begin asks for the write lock. It comes again while another transaction has that.
	Begin Step = "BEGIN"
	// Commit precedes the first change of the database's content.
	Commit Step = "COMMIT"
	// End follows a Commit, and precedes the release of the lock.
	End Step = "END"
)

// Event is a step whose thread waits.
type Event struct {
	Step   Step
	Thread int
	// Node is -1 for the thread of a client, and before BeginLog.
	Node int
	// Path is that of the database, as the thread sees it.
	Path string
	At   time.Time
}

// Follower sees an event, and may let its call fail or wait. All processes of the cluster may have to wait for the follower itself.
type Follower func(Event) seccomp.Decision

// Watcher decides the calls of one cluster. Its zero value is ready for use.
type Watcher struct {
	mu        sync.Mutex
	followers []*Follower
	// reached has the last step of each open transaction, by its database. Only one at a time can have the lock.
	reached map[string]Event
	// hasTests is set if clients have databases of their own, as a browser does.
	hasTests bool

	runs  func() []lab.Process // It is nil before BeginLog.
	nodes map[int]int          // by thread
	log   []Logged
}

// Of returns the watcher of the newest cluster of a server, or nil if its calls are not filtered.
func Of(s cluster.Server) *Watcher {
	if host, hasWatcher := cluster.FactsOf(s).Confinement.(interface{ SQLite() *Watcher }); hasWatcher {
		return host.SQLite()
	}
	return nil
}

// Matches returns the calls that Decide must see.
func Matches() []seccomp.Match {
	return []seccomp.Match{
		{Number: unix.SYS_FCNTL, Argument: 1, Equals: unix.F_SETLK},
		{Number: unix.SYS_FCNTL, Argument: 1, Equals: unix.F_OFD_SETLK},
		{Number: unix.SYS_PWRITE64, Argument: 2, Equals: frameHeaderSize},
	}
}

// HasSeenDatabase reports whether any process has begun to write to one. The receiver may be nil.
func (w *Watcher) HasSeenDatabase() bool {
	if w == nil {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.reached != nil
}

// Unreleased returns the names of the databases that have kept their write lock since a commit long ago, as with locking_mode =
// EXCLUSIVE. Their later transactions make no calls that show them. The receiver may be nil.
func (w *Watcher) Unreleased() (names []string) {
	const longestCommit = time.Second
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range w.reached {
		if e.Step == Commit && time.Since(e.At) > longestCommit {
			names = append(names, e.File())
		}
	}
	return names
}

// Follow adds a follower, which sees each event after the earlier ones, unless they have failed or held it.
func (w *Watcher) Follow(f Follower) (stop func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.followers = append(slices.Clip(w.followers), &f)
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.followers = slices.DeleteFunc(slices.Clone(w.followers), func(other *Follower) bool { return other == &f })
	}
}

// IgnoreTests hides the databases that no node has written to, from BeginLog on.
func (w *Watcher) IgnoreTests() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hasTests = true
}

// Decide takes a call that one of Matches selects.
func (w *Watcher) Decide(call seccomp.Call) seccomp.Decision {
	e, isStep := decode(call)
	if !isStep {
		return seccomp.Decision{}
	}
	w.mu.Lock()
	var followers []*Follower
	_, isKnown := w.reached[e.Path]
	isOfTest := w.hasTests && !isKnown && w.nodeOf(e.Thread) < 0
	if !isOfTest && w.advance(e, call.Number == unix.SYS_PWRITE64) {
		e.Node = w.nodeOf(e.Thread)
		w.addToLog(e)
		followers = w.followers
	}
	w.mu.Unlock()
	for _, follow := range followers {
		if d := (*follow)(e); d.Errno != 0 || d.Hold != nil {
			return d
		}
	}
	return seccomp.Decision{}
}

// advance needs mu, and reports false if the call only looks like a step. A commit writes many frames, and the last connection to a
// database in WAL mode takes the pending byte when it closes.
func (w *Watcher) advance(e Event, isFrame bool) bool {
	last := w.reached[e.Path].Step
	switch {
	case e.Step == Begin && last == Commit && w.reached[e.Path].isAlive(): // It waits for another transaction.
		return true
	case e.Step == Commit && (last == Commit || last != Begin && !isFrame):
		return false
	case w.reached == nil:
		w.reached = map[string]Event{}
	}
	w.reached[e.Path] = e
	return e.Step != End || last == Commit
}

func decode(call seccomp.Call) (_ Event, isStep bool) {
	step, suffix := Commit, "-wal"
	if call.Number == unix.SYS_FCNTL {
		step, suffix = stepOfLock(call)
	}
	if step == "" {
		return Event{}, false
	}
	file, err := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", call.PID, int32(call.Args[0])))
	path, isOfDatabase := strings.CutSuffix(file, suffix)
	// SQLite removes its temporary databases as soon as they are open.
	return Event{Step: step, Thread: call.PID, Path: path, At: time.Now()}, err == nil && isOfDatabase && !strings.HasSuffix(file, " (deleted)")
}

// stepOfLock returns the step of a call of fcntl or "", and the end of the name that its file must have.
func stepOfLock(call seccomp.Call) (_ Step, suffix string) {
	var lock struct {
		Type, Whence  int16
		_             int32
		Start, Length int64
	}
	memory := filecall.ReadMemory(call.PID, call.Args[2], binary.Size(lock))
	if binary.Read(bytes.NewReader(memory), binary.NativeEndian, &lock) != nil {
		return "", ""
	}
	type action struct{ kind, start, length int64 }
	switch (action{int64(lock.Type), lock.Start, lock.Length}) {
	case action{unix.F_WRLCK, walWriteByte, 1}:
		return Begin, "-shm"
	case action{unix.F_UNLCK, walWriteByte, 1}:
		return End, "-shm"
	case action{unix.F_WRLCK, reservedByte, 1}:
		return Begin, ""
	case action{unix.F_WRLCK, pendingByte, 1}:
		return Commit, ""
	case action{unix.F_UNLCK, pendingByte, 2}:
		return End, ""
	}
	return "", ""
}
