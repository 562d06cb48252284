package filecall

import (
	"maps"
	"slices"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/nodepath"
)

// Limits for a node that has a file for each row.
const (
	maxUnsynced      = 16
	maxStepsInReport = 100
)

// Query says which steps of a node matter.
type Query struct {
	Dir   string // calls count only on files in it
	Files Files
	Calls []string // that are a hit

	AwaitsSend   bool // calls count only once the node has sent something over the network
	ReportsSend  bool // the first such message matters
	ReportsSteps bool // all steps are counted
}

// Needs returns the calls that Steps must see.
func (q Query) Needs() []string {
	switch {
	case q.ReportsSteps, slices.Contains(q.Calls, Send):
		return append(Changes(), Send)
	case q.AwaitsSend, q.ReportsSend:
		return append(slices.Clone(q.Calls), Sync, Send)
	}
	return append(slices.Clone(q.Calls), Sync) // a sync tells data from a text log
}

// Step is a call on files with similar names.
type Step struct {
	Call, File string
	HasSent    bool // the node had sent something over the network by then
}

// StepCount says how often a step has happened.
type StepCount struct {
	Step
	Count int
}

// Steps turns the system calls of one run of a node into its steps on files.
type Steps struct {
	Query
	HasSent bool

	decoder  *Decoder
	unsynced map[string]string // by path: the call that has changed the file
	syncing  map[int]Call      // by thread: a sync whose end Assume has not seen
	counts   map[Step]int      // since the last report

	lastWritten openedAs
	lastSyncs   bool
}

// NewSteps returns the state of a run of which nothing is known.
func NewSteps(q Query) *Steps {
	return &Steps{Query: q, decoder: NewDecoder(q.Dir), unsynced: map[string]string{}, syncing: map[int]Call{}, counts: map[Step]int{}}
}

func (s *Steps) tracksChanges() bool { return s.ReportsSteps || slices.Contains(s.Calls, Send) }

// Enter decodes a system call at its start. The result has no name unless it is a step that matters.
func (s *Steps) Enter(thread, number int, args [6]uint64) Call {
	if sync, ok := s.syncing[thread]; ok {
		s.finishSync(sync)
	}
	c := s.decoder.withoutFiles(thread, number, args)
	awaitsFirstSend := !s.HasSent && (s.tracksChanges() || s.AwaitsSend || s.ReportsSend)
	if (awaitsFirstSend || len(s.unsynced) > 0) && c.Sends() {
		s.finishSyncs()
		c.Name = Send
		c.Paths = slices.Sorted(maps.Keys(s.unsynced))
		return c
	}
	matters := s.tracksChanges() || c.Name == Sync || slices.Contains(s.Calls, c.Name)
	if !matters || c.Name == Read {
		return Call{}
	}
	if c = s.decoder.withFiles(c); !c.IsStep || len(c.Paths) == 0 {
		return Call{}
	}
	return c
}

// Match returns the file of a call from Enter, if that is a hit.
func (s *Steps) Match(c Call) (file string, isHit bool) {
	if !slices.Contains(s.Calls, c.Name) || s.AwaitsSend && !s.HasSent {
		return "", false
	}
	return s.decoder.Find(s.Files, c)
}

// Record takes a call from Enter into account that has succeeded.
func (s *Steps) Record(c Call) {
	s.Assume(c)
	if c.Name == Sync {
		s.finishSync(c)
	}
}

// Assume is Record for a call whose end cannot be seen. A sync takes effect once its thread has left it.
func (s *Steps) Assume(c Call) {
	switch c.Name {
	case "":
		return
	case Send:
		s.HasSent = true
		for _, path := range c.Paths {
			s.count(Send, path)
		}
		return
	case Sync:
		s.decoder.Logs.Synced(s.decoder.Dir(), c.Paths[0])
	}
	s.count(c.Name, c.Paths[0])
	if s.tracksChanges() {
		s.trackChange(c)
	}
}

func (s *Steps) trackChange(c Call) {
	s.finishSyncs() // they must not cover this change
	path := c.Paths[0]
	switch c.Name {
	case Write:
		if s.unsynced[path] != "" || !s.syncsWrites(c) {
			s.markUnsynced(path, Write)
		}
	case Unlink:
		delete(s.unsynced, path)
	case Rename:
		change := Rename
		if s.unsynced[path] == Write {
			change = Write
		}
		delete(s.unsynced, path)
		s.markUnsynced(c.Paths[len(c.Paths)-1], change)
	case Sync:
		s.syncing[c.Thread] = c
	}
}

// syncsWrites reports whether the file of a write was opened with O_SYNC or O_DSYNC. Most writes go to the same file as the one before.
func (s *Steps) syncsWrites(c Call) bool {
	if file := (openedAs{c.Paths[0], c.Descriptor()}); file != s.lastWritten {
		s.lastWritten = file
		s.lastSyncs = c.openFile().flags&unix.O_DSYNC != 0
	}
	return s.lastSyncs
}

type openedAs struct {
	path       string
	descriptor int
}

func (s *Steps) finishSyncs() {
	for _, sync := range s.syncing {
		if !sync.isRunning() {
			s.finishSync(sync)
		}
	}
}

func (s *Steps) finishSync(sync Call) {
	delete(s.syncing, sync.Thread)
	// On ext4, a sync commits the journal, and so the renames of all files.
	maps.DeleteFunc(s.unsynced, func(path, change string) bool { return path == sync.Paths[0] || change == Rename })
}

func (s *Steps) markUnsynced(path, change string) {
	if _, isMarked := s.unsynced[path]; isMarked || len(s.unsynced) < maxUnsynced {
		s.unsynced[path] = change
	}
}

func (s *Steps) count(call, path string) {
	if !s.ReportsSteps {
		return
	}
	name, _ := nodepath.Below(s.decoder.Dir(), path)
	step := Step{Call: call, File: nodepath.InMount(name), HasSent: s.HasSent}
	if len(s.counts) >= maxStepsInReport { // patterns are too slow for every call, but they keep rare files in a full report
		step.File = Pattern(step.File)
	}
	if s.counts[step] > 0 || len(s.counts) < 2*maxStepsInReport {
		s.counts[step]++
	}
}

// Report returns the steps since its last call, with patterns for their files.
func (s *Steps) Report() []StepCount {
	byPattern := map[Step]int{}
	for step, count := range s.counts {
		step.File = Pattern(step.File)
		byPattern[step] += count
	}
	clear(s.counts)
	var all []StepCount
	for step, count := range byPattern {
		all = append(all, StepCount{step, count})
	}
	return all
}
