// Package durable is a model of what a node has made durable in an ordinary directory. It needs no privilege.
//
// The hook on calls shows the model each call before it runs. The model saves what the call is about to replace: pages of a file, its
// attributes, or the entry of a directory. A sync drops what was saved, and a power cut puts it back. So a change that no call explains
// is kept, and the cut names its file.
//
// The rules, and the file systems that behave so, are in docs/contributing/disks.md.
package durable

import (
	"sync"
	"time"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/stdlib/wait"
)

// Limits of a model. Beyond them it counts all changes as written back, as a kernel does when its cache is full.
const (
	MaxSavedBytes = 256 << 20
	MaxOpenFiles  = 2048
)

// Model follows the calls of one node. It is safe for concurrent use.
type Model struct {
	mu         sync.Mutex // guards all fields
	inodes     *inodeTable
	files      *fileLog
	names      *nameLog
	attributes *attributeLog
	outside    *outsideLog
	ledger     *ledger
	flights    map[int]flight // by thread
	gate       gate
	tape       *recorder // nil unless it records

	blindness    string // why the model has missed calls since the last cut
	isClosed     bool
	mayUnprotect bool // a file of the node has had a shared mapping that was not writable
	observer     func(operation, file string)
}

// flight is a call that may still run. The hook does not show the end of a call, only the next call of the same thread.
type flight struct {
	file        *inode // nil unless it changes data or attributes
	extent      filecall.Extent
	synced      pageRange   // the pages that are durable when it returns
	isUnsaved   bool        // it cannot be undone
	hasReturned func() bool // with a file
	names       []nameChange
}

func (f flight) isSync() bool { return f.synced != pageRange{} }

// maxFlights is the number of threads beyond which the model looks for those that have ended.
const maxFlights = 256

// New returns a model in which all files of a directory are durable. It must be closed.
func New(dir string) *Model {
	inodes := newInodeTable(dir)
	m := &Model{
		inodes: inodes, files: newFileLog(inodes), attributes: &attributeLog{inodes: inodes, synced: map[*inode]Attributes{}},
		outside: newOutsideLog(), ledger: newLedger(inodes), flights: map[int]flight{},
	}
	m.names = newNameLog(inodes, m.dropIfDeleted)
	return m
}

// NewPartial is New for a large directory. A cut reads only the paths that a function returns, which must include all that has changed.
func NewPartial(dir string, touched func() []string) *Model {
	m := New(dir)
	m.inodes.touched = touched
	return m
}

// Observe calls a function for each "create", "rename", "unlink" and "truncate", with a path in the directory. It must not use the model.
func (m *Model) Observe(observer func(operation, file string)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.observer = observer
}

// Follow is a diskcalls.Follower.
func (m *Model) Follow(e filecall.Effect, hasWaited bool) (wait <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.isClosed {
		return nil
	}
	if e.Kind == filecall.Starts { // chaosctl may have written files for this run
		m.ledger.since = time.Now()
		return nil
	}
	if m.gate.frozen != nil {
		return m.gate.frozen
	}
	m.land(e.Thread)
	c := call{Effect: e, model: m}
	c.resolve()
	defer m.inodes.release(c.file)
	if c.isSync() && !e.Fails {
		if wait := m.gate.atSync(hasWaited); wait != nil {
			return wait
		}
	}
	c.apply()
	m.enforceLimits()
	return nil
}

// land notes that the last call of a thread has ended.
func (m *Model) land(thread int) {
	f, ok := m.flights[thread]
	if !ok {
		return
	}
	delete(m.flights, thread)
	for _, change := range f.names {
		m.names.refresh(change.dir, change.name)
		m.tape.touchName(change.dir, change.name)
		m.inodes.release(change.dir)
		m.inodes.release(change.former)
		m.dropIfDeleted(change.former)
	}
	if f.file == nil {
		return
	}
	stat := f.file.stat()
	m.files.endWrite(f.file, stat.Size, f.isUnsaved)
	if !f.file.isDirectory() {
		m.ledger.explain(stat)
	}
	written := f.extent
	if written.IsAppend { // appends that began later may have overtaken it
		written.Length = max(written.Length, stat.Size-written.Offset)
	}
	m.tape.touchData(f.file, written)
	if f.isSync() {
		m.files.reviveFailed(f.file, f.extent) // the sync of another thread may have failed meanwhile
		m.syncData(f.file, f.synced)
	}
	m.inodes.release(f.file)
}

// dropIfDeleted releases a file that no power cut can bring back.
func (m *Model) dropIfDeleted(file *inode) {
	logs := 0
	if m.files.pending[file] {
		logs++
	}
	if m.attributes.has(file) {
		logs++
	}
	if logs > 0 && file.references == logs && file.stat().Nlink == 0 {
		m.files.drop(file)
		m.attributes.drop(file)
	}
}

func (m *Model) landAll() {
	for thread := range m.flights {
		m.land(thread)
	}
}

func (m *Model) enforceLimits() {
	if len(m.flights) > maxFlights {
		for thread := range m.flights {
			if hasEnded(thread) {
				m.land(thread)
			}
		}
	}
	if m.isOverLimit() && !m.files.hasOverflowed {
		m.tape.capture(m.flights)
		m.syncAll()
	}
	if m.isOverLimit() { // a sync frees no mapping
		m.goBlind(exceedsMemory)
	}
}

func (m *Model) isOverLimit() bool {
	return m.files.hasOverflowed || m.files.savedBytes > MaxSavedBytes || len(m.inodes.open) > MaxOpenFiles
}

const exceedsMemory = "the node's writable mappings exceed the memory of the model"

func (m *Model) syncData(file *inode, r pageRange) {
	m.tape.syncFile(file, r)
	if r == allPages() {
		m.files.sync(file)
	} else {
		m.files.syncRange(file, r)
	}
}

// syncMetadata makes the names of a file or directory durable, the entries of a directory, and all attributes.
func (m *Model) syncMetadata(id identity, path string) {
	m.attributes.syncAll(m.tape)
	m.refreshNames()
	m.names.sync(id, path, m.tape.syncDirectory)
}

// refreshNames reads the entries again that calls in flight may have changed.
func (m *Model) refreshNames() {
	for _, f := range m.flights {
		for _, change := range f.names {
			m.names.refresh(change.dir, change.name)
		}
	}
}

func (m *Model) syncAll() {
	for file := range m.files.pending {
		m.syncData(file, allPages())
	}
	m.attributes.syncAll(m.tape)
	m.names.syncAll(m.tape.syncDirectory)
}

// Sync makes everything durable that was written.
func (m *Model) Sync() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tape.capture(m.flights)
	for file := range m.files.pending {
		m.checkExplained(file)
		file.failed = nil
	}
	m.syncAll()
	m.ledger.acceptAll()
}

// Blind makes the next cut keep everything, and name a reason.
func (m *Model) Blind(reason string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.goBlind(reason)
}

func (m *Model) goBlind(reason string) {
	if m.blindness == "" {
		m.blindness = reason
	}
	m.forget()
}

// Blindness says why the model has missed calls since the last cut, or is empty.
func (m *Model) Blindness() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.blindness
}

// forget drops all that was saved.
func (m *Model) forget() {
	m.landAll()
	for file := range m.files.pending {
		m.files.drop(file)
	}
	m.files.hasOverflowed = false
	m.attributes.syncAll(nil)
	m.names.syncAll(func(*inode) {})
}

// Arm makes the next sync freeze the model, before it takes effect.
func (m *Model) Arm() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.gate.armed = make(chan struct{})
}

// Freeze is the moment of a power cut: calls wait until Thaw. After Arm, it first waits some time for a sync.
func (m *Model) Freeze(patience time.Duration) {
	m.mu.Lock()
	armed := m.gate.armed
	m.mu.Unlock()
	if armed != nil {
		wait.Within(armed, patience)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.gate.freeze()
}

// Thaw lets the calls go on. A killed node ends without it.
func (m *Model) Thaw() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.gate.thaw()
}

// DelaySyncs makes each later sync wait before it takes effect.
func (m *Model) DelaySyncs(delay time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.gate.delay = delay
}

// Close releases the files, and lets all later calls pass.
func (m *Model) Close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.isClosed = true
	m.gate.thaw()
	m.stopRecording()
	m.forget()
}
