package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// runSettings holds all settings on which the time to a bug depends.
type runSettings struct {
	Build    string        `json:"build"`
	Tuning   string        `json:"tuning,omitempty"`
	Bug      string        `json:"bug"`
	Version  string        `json:"version,omitempty"`
	Seed     int           `json:"seed"`
	Limit    time.Duration `json:"limit"`
	Parallel int           `json:"parallel,omitempty"`
	IsBusy   bool          `json:"busy,omitempty"`
}

// result has the cost until the symptom, or that of the whole search.
type result struct {
	runSettings
	cost
	Cycle     int    `json:"cycle,omitempty"`     // the first one that counts, or the last rejected one
	Objection string `json:"objection,omitempty"` // why the symptom does not count
	Rejected  int    `json:"rejected,omitempty"`  // failed cycles that the correct twin did not pass
	Evidence  string `json:"evidence"`
	IsListed  bool   `json:"listed,omitempty"` // the summary lists a race that fails no cycle

	milestones        // only of applications
	Verdict    string `json:"verdict,omitempty"` // only of correct applications
}

func (r result) isFound() bool       { return r.IsListed || r.Cycle > 0 && r.Objection == "" }
func (r result) log() string         { return r.Evidence + ".log" }
func (r result) campaignDir() string { return filepath.Join(r.Evidence, campaignID) }

// isOf reports whether the search was for a bug, in a version that has it.
func (r result) isOf(b bug) bool { return r.Bug == b.name && r.Version == b.version }

// resultFile keeps results between runs. Of two lines with the same settings, the later one counts.
type resultFile struct {
	path       string
	bySettings map[runSettings]result
}

func openResults(folder string) (*resultFile, error) {
	f := &resultFile{path: filepath.Join(folder, "results.jsonl"), bySettings: map[runSettings]result{}}
	text, err := os.ReadFile(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	for line := range bytes.Lines(text) {
		var r result
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, fmt.Errorf("%s: remove the line %.80q: %w", f.path, line, err)
		}
		f.bySettings[r.runSettings] = r
	}
	return f, err
}

func (f *resultFile) add(r result) error {
	f.bySettings[r.runSettings] = r
	file, err := os.OpenFile(f.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(file).Encode(r), file.Close())
}

// score sums up the results of one build.
type score struct {
	cost
	trials, found, inOneMinute, inThreeMinutes int
}

// add counts a miss with its whole limit.
func (s *score) add(r result) {
	s.trials++
	if !r.isFound() {
		s.Seconds += r.Limit.Seconds()
		s.CPUSeconds += r.CPUSeconds / r.Seconds * r.Limit.Seconds()
		return
	}
	s.found++
	s.Seconds += r.Seconds
	s.CPUSeconds += r.CPUSeconds
	if r.Seconds <= time.Minute.Seconds() {
		s.inOneMinute++
	}
	if r.Seconds <= 3*time.Minute.Seconds() {
		s.inThreeMinutes++
	}
}
