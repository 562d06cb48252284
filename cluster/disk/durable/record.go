package durable

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Record begins a recording in which all files are durable. The function gives the times of its flushes.
func (m *Model) Record(clock func() time.Duration) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.syncAll()
	m.ledger.acceptAll()
	root := m.inodes.acquire(unix.AT_FDCWD, m.inodes.root())
	if root == nil {
		return errors.New("cannot open " + m.inodes.root())
	}
	defer m.inodes.release(root)
	m.tape = &recorder{
		clock: clock, inodes: m.inodes, files: m.files, attributes: m.attributes,
		tree: newTree(), numbers: map[identity]int{}, touched: map[*inode]*touch{},
	}
	m.inodes.onDeleted = func(id identity) { delete(m.tape.numbers, id) }
	m.tape.numberOf(root)
	m.tape.startBytes = m.tape.bytes
	return nil
}

// RecordedBytes returns by how much the recording has grown.
func (m *Model) RecordedBytes() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.tape == nil {
		return 0
	}
	return m.tape.bytes - m.tape.startBytes
}

// markTries is how often Mark looks for a moment in which no file changes.
const markTries = 3

// Mark returns the present moment of the recording, at which a thread is about to make a call. Its first state is Killed.
//
// Other threads go on while the model reads the files, and no kill leaves a mix of two moments. So Mark reads them until two readings
// agree. If none do, the result has no states.
func (m *Model) Mark(thread int) Flush {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.tape
	if r == nil || m.blindness != "" {
		return Flush{}
	}
	m.land(thread)
	r.capture(m.flights)
	isChange := func(e Event) bool { return e.Kind != madeDurable && e.Kind != madePartlyDurable }
	for range markTries {
		before := len(r.Events)
		r.capture(m.flights)
		if !slices.ContainsFunc(r.Events[before:], isChange) {
			return Flush{At: r.captureBegan, Events: len(r.Events), States: append([]State{Killed}, r.tree.states(noInode)...)}
		}
	}
	return Flush{}
}

// Recorded returns the recording as if it ended now. The node must be down, so that the files can be compared with it.
func (m *Model) Recorded() Recording {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.tape
	if r == nil {
		return Recording{Gap: "nothing was recorded"}
	}
	m.landAll()
	r.capture(nil)
	end := Flush{At: r.clock(), Events: len(r.Events), States: r.tree.states(noInode)}
	r.Gap = cmp.Or(m.blindness, r.Gap)
	if r.Gap == "" {
		r.Gap = r.compare(unix.AT_FDCWD, m.inodes.root(), 0)
	}
	if kept := m.ledger.keptFiles(m.files, listPaths(m.inodes)); r.Gap == "" && len(kept) > 0 {
		r.Gap = "the disk model cannot explain or undo a change of " + kept[0]
	}
	recorded := r.Recording
	recorded.Flushes = append(slices.Clip(r.Flushes), end)
	return recorded
}

func (m *Model) stopRecording() {
	if m.tape != nil {
		m.inodes.onDeleted = nil
		for n := range m.tape.touched {
			m.inodes.release(n)
		}
		m.tape = nil
	}
}
