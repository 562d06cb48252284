package main

import (
	"log"
	"slices"
	"time"

	"planted/internal/bug"
)

const maxTables = 4

// maintain flushes frozen memtables, and merges the tables once there are too many.
func (s *store) maintain() {
	for {
		select {
		case <-s.wake:
		case <-time.After(time.Second):
		}
		s.background.Lock()
		s.mu.RLock()
		frozen := slices.Clone(s.frozen)
		s.mu.RUnlock()
		for _, m := range frozen {
			if m.isSkipped {
				continue
			}
			if err := s.flush(m); err != nil {
				log.Printf("flush of log %d failed: %v", m.id, err)
				m.isSkipped = bug.Is("flush_skipped") // a later flush then marks its log as obsolete
				break
			}
		}
		if len(s.tables) > maxTables {
			if err := s.compact(); err != nil {
				log.Printf("compaction failed: %v", err)
			}
		}
		s.background.Unlock()
	}
}

func (s *store) flush(m *memtable) error {
	t, err := s.writeTable(m.rows.sorted(true))
	if err != nil {
		return err
	}
	tables := append(slices.Clone(s.tables), t)
	if bug.Is("wal_before_manifest") {
		discard(m.wal)
		s.logVersion(tables, m.id, m.seq)
	} else {
		s.logVersion(tables, m.id, m.seq)
		discard(m.wal)
	}
	s.mu.Lock()
	s.tables = tables
	s.frozen = slices.DeleteFunc(s.frozen, func(f *memtable) bool { return f == m })
	s.mu.Unlock()
	log.Printf("flushed log %d to table %d: %d keys, seq %d", m.id, t.id, len(t.index), m.seq)
	return nil
}

func (s *store) compact() error {
	old := s.tables
	merged := rows{}
	for _, t := range old {
		entries, err := t.scan()
		if err != nil && !bug.Is("compaction_read_error") {
			return err
		}
		merged.add(entries...)
	}
	t, err := s.writeTable(merged.sorted(false))
	if err != nil {
		return err
	}
	s.logVersion([]*table{t}, s.version.Flushed, s.version.Seq)
	s.mu.Lock()
	s.tables = []*table{t}
	s.mu.Unlock()
	for _, t := range old {
		discard(t.file)
	}
	log.Printf("compacted %d tables to table %d: %d keys", len(old), t.id, len(t.index))
	return nil
}
