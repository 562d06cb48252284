package main

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"planted/internal/bug"
	"planted/internal/disk"
)

const (
	snapshotEvery   = 200
	trailingEntries = 100
)

// storage keeps the state of Raft in memory and in three kinds of file: vote, log and snapshot.
// A record of the log is a message with entries and the commit index.
type storage struct {
	*raft.MemoryStorage
	dir      string
	wal      *os.File
	hard     pb.HardState
	snapshot pb.Snapshot
}

func openStorage(dir string, voters []uint64) (*storage, error) {
	s := &storage{MemoryStorage: raft.NewMemoryStorage(), dir: dir}
	s.hard = pb.HardState{Term: 1, Commit: 1}
	s.snapshot.Data = []byte("{}")
	s.snapshot.Metadata = pb.SnapshotMetadata{Index: 1, Term: 1, ConfState: pb.ConfState{Voters: voters}}
	if err := disk.SyncDir(dir); err != nil {
		return nil, err
	}
	for _, step := range []func() error{s.loadVote, s.loadSnapshot, s.loadLog, s.rewriteLog} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	if err := s.SetHardState(s.hard); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *storage) path(name string) string { return filepath.Join(s.dir, name) }

func (s *storage) loadVote() error {
	data, err := disk.Read(s.path("vote"))
	if err != nil || data == nil {
		return err
	}
	_, err = fmt.Sscan(string(data), &s.hard.Term, &s.hard.Vote)
	return err
}

func (s *storage) loadSnapshot() error {
	files, err := os.ReadDir(s.dir)
	if err != nil {
		return err
	}
	newest := ""
	for _, file := range files {
		temporary := strings.HasSuffix(file.Name(), ".snap.tmp")
		if filepath.Ext(file.Name()) == ".snap" || temporary && bug.Is("temporary_snapshot_loaded") {
			newest = file.Name()
		}
	}
	if newest == "" {
		return s.ApplySnapshot(s.snapshot)
	}
	data, err := os.ReadFile(s.path(newest))
	if err != nil {
		return err
	}
	records, _ := disk.Records(data)
	if len(records) != 1 {
		return fmt.Errorf("snapshot %s is incomplete", newest)
	}
	s.snapshot.Reset()
	if err := s.snapshot.Unmarshal(records[0]); err != nil {
		return err
	}
	return s.ApplySnapshot(s.snapshot)
}

func (s *storage) loadLog() error {
	data, err := disk.Read(s.path("raft.wal"))
	if err != nil {
		return err
	}
	records, torn := disk.Records(data)
	if torn && bug.Is("torn_tail_fatal") {
		return errors.New("the log ends in an incomplete record")
	}
	var entries []pb.Entry
	for _, record := range records {
		var batch pb.Message
		if err := batch.Unmarshal(record); err != nil {
			return err
		}
		s.hard.Commit = batch.Commit
		for _, entry := range batch.Entries {
			entries = replayEntry(entries, entry)
		}
	}
	// After a crash, the log may be older than a snapshot from the leader, and contradict it.
	covered := s.snapshot.Metadata
	if !bug.Is("commit_behind_snapshot") {
		s.hard.Commit = max(s.hard.Commit, covered.Index)
	}
	for _, entry := range entries {
		if entry.Index == covered.Index && entry.Term != covered.Term {
			return nil
		}
	}
	return s.Append(entries)
}

// replayEntry adds an entry, which replaces all entries from its index on.
func replayEntry(entries []pb.Entry, entry pb.Entry) []pb.Entry {
	for len(entries) > 0 && entries[len(entries)-1].Index >= entry.Index {
		if bug.Is("overwritten_entries_return") {
			return entries
		}
		entries = entries[:len(entries)-1]
	}
	return append(entries, entry)
}

func (s *storage) record(entries []pb.Entry) ([]byte, error) {
	batch := pb.Message{Entries: entries, Commit: s.hard.Commit}
	data, err := batch.Marshal()
	return disk.Frame(data), err
}

// rewriteLog starts a new log with the entries after the snapshot.
func (s *storage) rewriteLog() error {
	last, err := s.LastIndex()
	if err != nil {
		return err
	}
	var entries []pb.Entry
	if first := s.snapshot.Metadata.Index + 1; first <= last {
		entries, err = s.Entries(first, last+1, math.MaxUint64)
		if err != nil {
			return err
		}
	}
	record, err := s.record(entries)
	if err != nil {
		return err
	}
	s.wal, err = disk.RestartLog(s.wal, s.path("raft.wal"), record)
	return err
}

func (s *storage) snapshotPath() string {
	return s.path(fmt.Sprintf("%016d.snap", s.snapshot.Metadata.Index))
}

func (s *storage) saveSnapshot(snapshot pb.Snapshot) error {
	data, err := snapshot.Marshal()
	if err != nil {
		return err
	}
	previous := s.snapshotPath()
	s.snapshot = snapshot
	s.hard.Commit = max(s.hard.Commit, snapshot.Metadata.Index)
	if err := disk.Replace(s.snapshotPath(), disk.Frame(data), !bug.Is("snapshot_not_synced")); err != nil {
		return err
	}
	if err := s.rewriteLog(); err != nil {
		return err
	}
	if err := os.Remove(previous); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

func (s *storage) saveVote(hard pb.HardState) error {
	if hard.Term == s.hard.Term && hard.Vote == s.hard.Vote {
		return nil
	}
	return disk.Replace(s.path("vote"), fmt.Appendln(nil, hard.Term, hard.Vote), true)
}

// save also syncs the commit index, so a node that restarts applies at once all that it had applied.
func (s *storage) save(ready raft.Ready) error {
	hard := ready.HardState
	if raft.IsEmptyHardState(hard) {
		hard = s.hard
	}
	if err := s.saveVote(hard); err != nil {
		return err
	}
	if !raft.IsEmptySnap(ready.Snapshot) {
		if err := s.ApplySnapshot(ready.Snapshot); err != nil {
			return err
		}
		if err := s.saveSnapshot(ready.Snapshot); err != nil {
			return err
		}
	}
	if hard == s.hard && len(ready.Entries) == 0 {
		return nil
	}
	s.hard = hard
	record, err := s.record(ready.Entries)
	if err != nil {
		return err
	}
	if _, err := s.wal.Write(record); err != nil {
		return err
	}
	if err := s.wal.Sync(); err != nil {
		return err
	}
	return s.Append(ready.Entries)
}

func (s *storage) compact(applied uint64, rows []byte) error {
	snapshot, err := s.CreateSnapshot(applied, nil, rows)
	if err != nil {
		return err
	}
	if err := s.saveSnapshot(snapshot); err != nil {
		return err
	}
	return s.Compact(applied - trailingEntries)
}
