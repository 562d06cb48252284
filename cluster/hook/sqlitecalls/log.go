package sqlitecalls

import (
	"slices"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/each"
)

// maxLogged bounds the log, which then loses the older half of its undisturbed entries.
const maxLogged = 8000

// Logged is a Begin or a Commit of a node.
type Logged struct {
	Event
	Ended time.Time
	// Outcome is set if a fault has hit it.
	Outcome string
}

// BeginLog forgets the earlier entries. The function returns the newest run of each node.
func (w *Watcher) BeginLog(runs func() []lab.Process) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.runs = runs
	w.nodes = map[int]int{}
	w.log = nil
}

// LogSince returns the entries from some time on. The receiver may be nil.
func (w *Watcher) LogSince(since time.Time) []Logged {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return each.Filter(w.log, func(l Logged) bool { return !l.At.Before(since) })
}

// LogOutcome lets a follower say what it does to an event.
func (w *Watcher) LogOutcome(e Event, outcome string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, l := range slices.Backward(w.log) {
		if l.Path == e.Path && l.Request() == e.Request() {
			w.log[i].Outcome = outcome
			w.log[i].Ended = time.Now()
			return
		}
	}
}

// IsOnlyWriter reports whether an event comes from the first thread of its process, and no other thread of that has written.
func (w *Watcher) IsOnlyWriter(e Event) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for other := range w.nodes {
		if other != e.Thread && procs.HasThread(e.Thread, other) {
			return false
		}
	}
	return procs.IsFirstThread(e.Thread)
}

// addToLog needs mu.
func (w *Watcher) addToLog(e Event) {
	if len(w.log) == maxLogged {
		older := each.Filter(w.log[:maxLogged/2], func(l Logged) bool { return l.Outcome != "" })
		w.log = append(older, w.log[maxLogged/2:]...)
		clear(w.nodes)
	}
	if e.Node >= 0 && e.Step != End {
		w.log = append(w.log, Logged{Event: e, Ended: e.At})
	}
}

// nodeOf needs mu. It returns -1 for a client, and without a log.
func (w *Watcher) nodeOf(thread int) int {
	if w.runs == nil {
		return -1
	}
	if _, isKnown := w.nodes[thread]; !isKnown {
		w.nodes[thread] = slices.IndexFunc(w.runs(), func(run lab.Process) bool {
			pids, _ := run.PIDs() // A node that has ended has none.
			return slices.ContainsFunc(pids, func(pid int) bool { return procs.HasThread(pid, thread) })
		})
	}
	return w.nodes[thread]
}
