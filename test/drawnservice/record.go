package main

import (
	"encoding/json"
	"fmt"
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

	// Each tick and each change overwrites these files without a sync. The first is in the data folder, so a power cut leaves it older than the second.
	canaries []*os.File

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
	r := &recorder{file: file, lastTick: time.Now()}
	var ticks []string
	for _, name := range []string{filepath.Join(s.data, "canary"), path + ".canary"} {
		canary, err := os.OpenFile(name, flags, 0o644)
		if err != nil {
			return nil, err
		}
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		r.canaries = append(r.canaries, canary)
		ticks = append(ticks, string(text))
	}
	r.add(event{IsNew: !isRestart, Restarted: isRestart, LostPower: ticks[0] < ticks[1]})
	return r, nil
}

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
	now := fmt.Appendf(nil, "%020d", time.Now().UnixNano())
	for _, canary := range r.canaries {
		_, err := canary.WriteAt(now, 0)
		check(err)
	}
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
