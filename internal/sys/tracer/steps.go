package tracer

import (
	"maps"
	"slices"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/diskcalls"
	"chaosctl/internal/sys/nodepath"
)

// Limits for a node that has a file for each row.
const (
	maxUnsynced      = 16
	maxStepsInReport = 100
)

// fileCall is a call that a thread has entered.
type fileCall struct {
	name     string
	paths    []string // in the node's directory
	isSynced bool     // it is a write that syncs itself
}

// stepFinder turns the system calls of a node into its steps on files.
type stepFinder struct {
	task  *Task
	calls []string // that are a hit
	files nodeFiles
	logs  diskcalls.TextLogs

	unsynced map[string]string // by path: the call that has changed the file
	hasSent  bool
	counts   map[Step]int // since the last report
}

func newStepFinder(task *Task) *stepFinder {
	return &stepFinder{task: task, files: newNodeFiles(task.Dir), unsynced: map[string]string{}, counts: map[Step]int{}}
}

// isActive reports whether threads must stop at their system calls.
func (s *stepFinder) isActive() bool { return len(s.calls) > 0 || s.task.ReportsSteps }

// handle returns a hit if a thread has stopped at a wanted call on a wanted file. If it is killed at the entry, the call has no effect.
func (s *stepFinder) handle(th *thread) *Hit {
	var info syscallInfo
	if ptraceRead(unix.PTRACE_GET_SYSCALL_INFO, th.id, &info) != nil {
		return nil
	}
	if info.op == unix.PTRACE_SYSCALL_INFO_ENTRY {
		th.call = s.decode(th.id, info)
		if s.task.HoldsAfter {
			return nil
		}
		return s.match(th.call)
	}
	call := th.call
	th.call = fileCall{}
	if call.name == "" || int64(info.number) < 0 {
		return nil
	}
	s.record(call)
	if s.task.HoldsAfter {
		return s.match(call)
	}
	return nil
}

func (s *stepFinder) decode(thread int, info syscallInfo) fileCall {
	name, arguments := decodeCall(info.number, info.args)
	needsAll := s.task.ReportsSteps || (s.task.AwaitsSend || s.task.ReportsSend) && !s.hasSent || slices.Contains(s.calls, Send)
	if !needsAll && name != Sync && !slices.Contains(s.calls, name) { // a sync tells data from a text log
		return fileCall{}
	}
	if needsAll && name == Write && arguments[0].isNetworkSocket(thread) {
		return fileCall{name: Send, paths: slices.Sorted(maps.Keys(s.unsynced))}
	}
	call := fileCall{name: name}
	for _, argument := range arguments {
		if path, ok := s.files.find(thread, argument); ok {
			call.paths = append(call.paths, path)
		}
	}
	if needsAll && name == Write && len(call.paths) > 0 && s.unsynced[call.paths[0]] == "" {
		call.isSynced = arguments[0].syncsWrites(thread)
	}
	return call
}

func (s *stepFinder) match(call fileCall) *Hit {
	if !slices.Contains(s.calls, call.name) || s.task.AwaitsSend && !s.hasSent {
		return nil
	}
	for _, path := range call.paths {
		name, _ := nodepath.Below(s.files.Dir, path)
		isLogLine := s.task.File == "*" && (call.name == Write || call.name == Send) && s.logs.Contains(s.files.Dir, path)
		isOtherName := func() bool { return s.task.IsExact && Pattern(nodepath.InMount(name)) != s.task.File }
		if matches(s.task.File, name) && !isLogLine && !isOtherName() {
			return &Hit{Call: call.name, File: nodepath.InMount(name)}
		}
	}
	return nil
}

// record takes a successful call into account.
func (s *stepFinder) record(call fileCall) {
	if call.name == Send {
		s.hasSent = true
		for _, path := range call.paths {
			s.count(Send, path)
		}
		return
	}
	if len(call.paths) == 0 {
		return
	}
	path := call.paths[0]
	s.count(call.name, path)
	switch call.name {
	case Write:
		if !call.isSynced {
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
		s.markUnsynced(call.paths[len(call.paths)-1], change)
	case Sync:
		s.logs.Synced(s.files.Dir, path)
		// On ext4, a sync commits the journal, and so the renames of all files.
		maps.DeleteFunc(s.unsynced, func(other, change string) bool { return other == path || change == Rename })
	}
}

func (s *stepFinder) markUnsynced(path, change string) {
	if _, isMarked := s.unsynced[path]; isMarked || len(s.unsynced) < maxUnsynced {
		s.unsynced[path] = change
	}
}

func (s *stepFinder) count(call, path string) {
	if !s.task.ReportsSteps {
		return
	}
	name, _ := nodepath.Below(s.files.Dir, path)
	step := Step{Call: call, File: nodepath.InMount(name), HasSent: s.hasSent}
	if len(s.counts) >= maxStepsInReport { // patterns are too slow for every call, but they keep rare files in a full report
		step.File = Pattern(step.File)
	}
	if s.counts[step] > 0 || len(s.counts) < 2*maxStepsInReport {
		s.counts[step]++
	}
}

// report returns the steps since its last call, with patterns for their files.
func (s *stepFinder) report() []StepCount {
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
