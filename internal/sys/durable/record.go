package durable

import (
	"cmp"
	"errors"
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

// EndRecording returns the recording. The node must have ended, so that the files can be compared with it.
func (m *Model) EndRecording() Recording {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.tape
	if r == nil {
		return Recording{Gap: "nothing was recorded"}
	}
	m.landAll()
	r.capture(nil)
	r.addFlush(nil, nil)
	r.Gap = cmp.Or(m.blindness, r.Gap)
	if r.Gap == "" {
		r.Gap = r.compare(unix.AT_FDCWD, m.inodes.root(), 0)
	}
	if kept := m.ledger.keptFiles(m.files, listPaths(m.inodes)); r.Gap == "" && len(kept) > 0 {
		r.Gap = "the disk model cannot explain or undo a change of " + kept[0]
	}
	m.stopRecording()
	return r.Recording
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
