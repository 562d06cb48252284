package calls

import (
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/linux/seccomp"
	"chaosctl/runner/crashplan"
)

// maxPatterns bounds the distinct calls of a node whose files have random words as names. Further files share filecall.AnyFile.
const maxPatterns = 64

// Log follows the calls of one node. It is safe for concurrent use.
type Log struct {
	ClientReads atomic.Int64 // in flight

	dir   string
	clock func() time.Duration

	mu       sync.Mutex // guards the fields below
	phase    crashplan.Phase
	decoder  *filecall.Decoder // of the newest run
	textLogs filecall.TextLogs
	files    map[string]*file // by path
	changed  map[string]bool  // the patterns of the files that the node has changed
	counts   map[crashplan.Call]int
	variants map[crashplan.Call][]string
	firsts   []Occurrence
	syncs    []Occurrence
}

type file struct {
	pattern string
	inARow  map[string]int // reads and writes in this phase, since the last other step
}

// sighting is a system call that the log has not counted yet.
type sighting struct {
	crashplan.Call
	system   filecall.Call
	size     int64
	variants []string
}

// NewLog returns a log for the files in a directory.
func NewLog(dir string, clock func() time.Duration) *Log {
	return &Log{
		dir: dir, clock: clock, phase: crashplan.Start,
		files: map[string]*file{}, changed: map[string]bool{}, counts: map[crashplan.Call]int{}, variants: map[crashplan.Call][]string{},
	}
}

// BeginRun precedes each start of the node.
func (l *Log) BeginRun() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.decoder = filecall.NewDecoder(l.dir)
}

// Enter begins a phase.
func (l *Log) Enter(p crashplan.Phase) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if p != l.phase {
		clear(l.files)
	}
	l.phase = p
}

// Add counts a system call that is about to run. It reports whether that changes or syncs data of the node.
func (l *Log) Add(raw seccomp.Call) (_ Occurrence, isStep bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s, ok := l.decode(raw)
	if !ok {
		return Occurrence{}, false
	}
	l.counts[s.Call]++
	if f := l.fileAt(s.system.Paths[0]); s.Name == filecall.Read || s.Name == filecall.Write {
		f.inARow[s.Name]++
	} else if s.system.IsStep { // most trials do not see other opens, because those slow a start down
		clear(f.inARow)
	}
	o := Occurrence{Call: s.Call, Number: l.counts[s.Call], At: l.clock()}
	for _, variant := range slices.Backward(s.variants) {
		if !slices.Contains(l.variants[s.Call], variant) {
			l.variants[s.Call] = append(l.variants[s.Call], variant)
			o.Variant = variant
		}
	}
	if o.Variant != "" {
		l.firsts = append(l.firsts, o)
	}
	if s.Name == filecall.Sync {
		l.syncs = append(l.syncs, o)
	}
	return o, s.system.IsStep
}

// decode leaves out text logs, and files that the node only reads, such as its program. It also leaves out the open of a directory:
// that has no error of a disk, and the glob of Go and Python hides any other from its caller.
func (l *Log) decode(raw seccomp.Call) (s sighting, ok bool) {
	c := l.decoder.Decode(raw.PID, raw.Number, raw.Args)
	if len(c.Paths) == 0 || c.IsFutile {
		return s, false
	}
	if c.Name == filecall.Sync {
		l.textLogs.Synced(l.decoder.Dir(), c.Paths[0])
	}
	if l.textLogs.Contains(l.decoder.Dir(), c.Paths[0]) {
		return s, false
	}
	for _, path := range c.Paths {
		if c.IsStep && len(l.changed) < maxPatterns {
			l.changed[l.fileAt(path).pattern] = true
		}
	}
	f := l.fileAt(c.Paths[0])
	s = sighting{Call: crashplan.Call{Phase: l.phase, Name: c.Name, File: f.pattern}, system: c}
	if !l.changed[f.pattern] {
		s.File = filecall.AnyFile
	}
	switch c.Name {
	case filecall.Open:
		s.IsLookup = !c.IsStep
		if info, err := os.Stat(c.Paths[0]); err == nil && info.IsDir() {
			return s, false
		}
	case filecall.Read:
		s.IsLookup = l.ClientReads.Load() > 0
	case filecall.Write:
		span, _ := c.Span() // a copy between files has no size
		s.size = span.Length
	}
	s.variants = variants(c.Name, l.counts[s.Call]+1, f.inARow[c.Name]+1, s.size)
	return s, c.IsStep || l.changed[f.pattern]
}

func (l *Log) fileAt(path string) *file {
	if l.files[path] == nil {
		name, _ := nodepath.Below(l.decoder.Dir(), path)
		l.files[path] = &file{pattern: filecall.Pattern(nodepath.InMount(name)), inARow: map[string]int{}}
	}
	return l.files[path]
}

// Firsts returns the occurrences that have a variant, in the order of time.
func (l *Log) Firsts() []Occurrence {
	l.mu.Lock()
	defer l.mu.Unlock()
	firsts := slices.Clone(l.firsts)
	for i := range firsts {
		firsts[i].Total = l.counts[firsts[i].Call]
	}
	return firsts
}

// Syncs returns all syncs, in the order of time.
func (l *Log) Syncs() []Occurrence {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.syncs)
}

// Aim returns a diskcalls.Rule.When that selects an occurrence of another run, once. With isShort, that is a write which stores half
// of its bytes. The write of the other half is selected too, if the node makes it. The function onHit runs before the first selected call.
func (l *Log) Aim(wanted Occurrence, isShort bool, onHit func()) func(seccomp.Call) bool {
	var halved *sighting
	isOver := false
	return func(raw seccomp.Call) bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		s, ok := l.decode(raw)
		switch {
		case !ok || isOver:
			return false
		case halved != nil:
			isOver = s.system.Paths[0] == halved.system.Paths[0]
			return isOver && s.size == halved.size-halved.size/2
		case !s.is(wanted):
			return false
		case isShort:
			halved = &s
		default:
			isOver = true
		}
		onHit()
		return true
	}
}

// AimFrom is Aim for a disk that stays full. From the occurrence on, it selects each write that makes a file longer.
func (l *Log) AimFrom(wanted Occurrence, onHit func()) func(seccomp.Call) bool {
	isFull := false
	onHit = sync.OnceFunc(onHit)
	return func(raw seccomp.Call) bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		s, ok := l.decode(raw)
		isFull = isFull || ok && s.is(wanted)
		if !ok || !isFull || !s.grows() {
			return false
		}
		onHit()
		return true
	}
}

func (s sighting) is(wanted Occurrence) bool {
	return s.Call == wanted.Call && slices.Contains(s.variants, wanted.Variant)
}

func (s sighting) grows() bool {
	span, ok := s.system.Span()
	if !ok {
		span, ok = s.system.Reservation()
	}
	info, err := os.Stat(s.system.Paths[0])
	return ok && err == nil && span.Length > 0 && (span.IsAppend || span.Offset+span.Length > info.Size())
}
