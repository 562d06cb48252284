package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// event is a line in a node's record.
type event struct {
	Time      time.Time
	IsNew     bool          `json:",omitzero"` // the node belongs to a new cluster
	Restarted bool          `json:",omitzero"`
	LostPower bool          `json:",omitzero"` // unsynced data was gone at a restart
	ReadBack  bool          `json:",omitzero"` // stored data was read after a restart
	Copied    bool          `json:",omitzero"` // a peer sent a row
	TookOver  bool          `json:",omitzero"` // the node stood in for a lost leader, or without a leader for a lost peer
	Habit     habit         `json:",omitzero"`
	Outage    time.Duration `json:",omitzero"` // the defect would have hit requests now, in an outage of at least this length
}

func recordPath(dir string, node int) string {
	return filepath.Join(dir, fmt.Sprintf("node%d.jsonl", node))
}

// recorder writes a node's record, and detects the faults that only the node itself can notice.
type recorder struct {
	file *os.File
	seen counter

	// Each tick and each change writes the time to the canary without a sync. It is in the data folder, so a power cut leaves it older
	// than the stamp. That file has only its modification time, because chaosctl would take contents for data outside the folder.
	canary *os.File
	stamp  string

	mu       sync.Mutex
	lastTick time.Time
	hasGap   bool
}

func openRecorder(s settings, isRestart bool) (*recorder, error) {
	flags := os.O_CREATE | os.O_RDWR
	if !isRestart {
		flags |= os.O_TRUNC
	}
	path := recordPath(s.records, s.number)
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	r := &recorder{file: file, stamp: path + ".stamp", lastTick: time.Now()}
	if r.canary, err = os.OpenFile(filepath.Join(s.data, "canary"), flags, 0o644); err != nil {
		return nil, err
	}
	if !isRestart {
		r.add(event{IsNew: true})
		return r, os.WriteFile(r.stamp, nil, 0o644)
	}
	kept, err := io.ReadAll(r.canary)
	if err != nil {
		return nil, err
	}
	stamp, err := os.Stat(r.stamp)
	if err != nil {
		return nil, err
	}
	r.add(event{Restarted: true, LostPower: string(kept) < formatTick(stamp.ModTime())})
	return r, nil
}

func formatTick(t time.Time) string { return fmt.Sprintf("%020d", t.UnixNano()) }

func (r *recorder) add(e event) {
	e.Time = time.Now()
	check(json.NewEncoder(r.file).Encode(e))
}

func (r *recorder) once(e event) {
	if count := r.seen.add(encode(e)); count == 1 {
		r.add(e)
	}
}

func (r *recorder) touchCanaries() {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	_, err := r.canary.WriteAt([]byte(formatTick(now)), 0)
	check(err)
	check(os.Chtimes(r.stamp, now, now))
}

// wasPaused reports whether two of its calls were ever a session timeout apart. Its user must call it at each tick.
func (r *recorder) wasPaused() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.lastTick) > sessionTimeout {
		r.hasGap = true
	}
	r.lastTick = time.Now()
	return r.hasGap
}
