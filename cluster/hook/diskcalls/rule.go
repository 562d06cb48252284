package diskcalls

import (
	"cmp"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/seccomp"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// Rule is a fault at a call: a place, and an outcome.
type Rule struct {
	Calls []string
	// Files aims the rule at system calls on some files. Without them, it has one call, and the drive also applies it.
	Files        filecall.Files
	AwaitsSend   bool // calls count only once the node has sent something over the network
	ReportsSend  bool // see ActiveRule.Sent
	First, Count int  // a count of 0 has no limit
	// When narrows the place further, unless it is nil. It must not use the Filter.
	When func(seccomp.Call) bool

	Errno   syscall.Errno // see filecall.Call.Errno
	Delay   time.Duration
	IsShort bool // the first affected write stores half of its bytes, instead of failing
	// SparesSpace lets writes pass for which their file has the space. The drive only counts them.
	SparesSpace bool
	CallsOnly   bool // the simulated drive is not affected
}

// IsAimed reports whether the rule selects files, and so affects only system calls.
func (r Rule) IsAimed() bool { return r.Files.Pattern != "" }

// Needs returns the calls that the filter must see.
func (r Rule) Needs() []string {
	if r.AwaitsSend || r.ReportsSend {
		return append(slices.Clone(r.Calls), filecall.Send)
	}
	return r.Calls
}

// Hits counts the operations of a rule.
type Hits struct {
	Seen, Affected int
	OnData         int // of the affected ones, those that did not concern a text log
	OnDrive        int // requests that the drive has affected
	// With SparesSpace, operations on data that needed no space.
	Spared int
	Point  string // the first call on data that the rule has affected, such as "rename of state.tmp"
	Err    error

	Calls []Hindered // the first ones on data; Add leaves them out
}

// Hindered is a system call that a rule has affected. Its node and its time in the cycle are not set.
type Hindered struct {
	history.HinderedCall
	Time time.Time
}

// maxHindered bounds Hits.Calls.
const maxHindered = 8

func (h *Hits) note(call filecall.Call, file string, decision seccomp.Decision) {
	hindered := history.HinderedCall{Call: call.Name, File: file, Errno: unix.ErrnoName(decision.Errno), Delay: decision.Delay}
	if decision.Result > 0 {
		span, _ := call.Span() // a short write has one
		hindered.Stored = decision.Result
		hindered.Length = span.Length
	}
	h.Point = cmp.Or(h.Point, call.Name+" of "+file)
	h.Calls = append(h.Calls, Hindered{hindered, time.Now()})
}

// Add adds the hits of another rule.
func (h *Hits) Add(other Hits) {
	h.Seen += other.Seen
	h.Affected += other.Affected
	h.OnData += other.OnData
	h.OnDrive += other.OnDrive
	h.Spared += other.Spared
	h.Point = cmp.Or(h.Point, other.Point)
	h.Err = cmp.Or(h.Err, other.Err)
}

// ActiveRule is a rule that a filter applies. Filter.mu guards its fields.
type ActiveRule struct {
	Hit  chan struct{} // closed at the first affected system call on data
	Sent chan struct{} // closed at the node's first message, with AwaitsSend or ReportsSend
	// Remove ends the rule. It can be called again.
	Remove func() Hits

	rule     Rule
	released chan struct{} // closed by Remove
	hits     Hits
	handover
}

// Apply replaces the rule.
func (d *Filter) Apply(rule Rule) *ActiveRule {
	r := &ActiveRule{rule: rule, Hit: make(chan struct{}), Sent: make(chan struct{}), released: make(chan struct{})}
	r.Remove = sync.OnceValue(func() Hits { return d.remove(r) })
	drive := d.driveFor(rule)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.use.HadRule = true
	if rule.Errno != 0 {
		d.failing++
	}
	if d.mode == WithoutRules {
		return r
	}
	d.rule = r
	r.drive = drive
	d.startHandover(r)
	return r
}

// FailingRules returns how many rules with an error the filter has been given.
func (d *Filter) FailingRules() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failing
}

func (d *Filter) remove(r *ActiveRule) Hits {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.rule == r {
		d.rule = nil
	}
	d.endHandover(r)
	close(r.released)
	return r.hits
}

// decide applies the rule to a system call. Even without one, it notes how the node uses its disk.
func (d *Filter) decide(decoder *filecall.Decoder, raw seccomp.Call) (decision seccomp.Decision) {
	r := d.rule
	name := decoder.Name(raw.Number)
	watchesSend := r != nil && (r.rule.AwaitsSend || r.rule.ReportsSend) && !wait.IsClosed(r.Sent)
	if !watchesSend && (name == filecall.Send || !slices.Contains(d.required, name)) {
		return decision
	}
	call := decoder.Decode(raw.PID, raw.Number, raw.Args)
	if watchesSend && call.Sends() {
		close(r.Sent)
	}
	if len(call.Paths) == 0 { // a connection, or the node's output
		return decision
	}
	if name == filecall.Sync {
		d.logs.Synced(decoder.Dir(), call.Paths[0])
	}
	isData := !d.logs.Contains(decoder.Dir(), call.Paths[0])
	applies := r != nil && r.selects(decoder, call) && (r.rule.When == nil || r.rule.When(raw))
	if applies {
		isNamed := r.rule.IsAimed() && r.rule.Files.Pattern != filecall.AnyFile
		if r.isNextShort() && d.follower != nil { // this process may do a part of the write, before the call is admitted
			d.follower(decoder.Effect(raw.PID, raw.Number, raw.Args), true)
		}
		decision = r.decide(call, isData || isNamed)
		isHindered := decision.Errno != 0 || decision.Result > 0 || decision.Delay > 0
		if isHindered && (isData || isNamed) && len(r.hits.Calls) < maxHindered {
			files := r.rule.Files
			files.Pattern = cmp.Or(files.Pattern, filecall.AnyFile)
			file, _ := decoder.Find(files, call)
			r.hits.note(call, file, decision)
		}
	}
	if isData {
		d.lastUse[name] = time.Now().Add(decision.Delay)
	}
	if applies {
		d.handOver(r)
	}
	return decision
}

// selects reports whether a call is at the place of the rule, and can have its outcome.
func (r *ActiveRule) selects(decoder *filecall.Decoder, call filecall.Call) bool {
	switch rule := r.rule; {
	case !slices.Contains(rule.Calls, call.Name), call.IsFutile:
		return false
	case rule.AwaitsSend && !wait.IsClosed(r.Sent):
		return false
	case rule.Errno != 0 && call.Errno(rule.Errno) == 0:
		return false
	case r.isNextShort() && shortLength(call) == 0:
		return false
	case rule.IsAimed():
		_, isSelected := decoder.Find(rule.Files, call)
		return isSelected
	}
	return true
}

func (r *ActiveRule) isNextShort() bool { return r.rule.IsShort && r.hits.Affected == 0 }

func (r *ActiveRule) decide(call filecall.Call, isData bool) seccomp.Decision {
	rule := r.rule
	if !r.isTotal() && (isData || rule.First > 1 || rule.Count > 0) { // the filter and the drive must not count at the same time
		r.takeBack()
	}
	r.hits.Seen++
	if r.hits.Seen < rule.First || rule.Count > 0 && r.hits.Seen >= rule.First+rule.Count {
		return seccomp.Decision{}
	}
	if rule.SparesSpace && !needsSpace(call) {
		if isData {
			r.hits.Spared++
		}
		return seccomp.Decision{}
	}
	decision := r.outcome(call)
	r.hits.Affected++
	if isData {
		r.hits.OnData++
	}
	if isData && !wait.IsClosed(r.Hit) {
		close(r.Hit)
	}
	return decision
}

func (r *ActiveRule) outcome(call filecall.Call) seccomp.Decision {
	decision := seccomp.Decision{Delay: r.rule.Delay, Release: r.released}
	if r.rule.Errno == 0 {
		return decision
	}
	var err error
	switch {
	case r.isNextShort():
		decision.Result, err = WritePart(call, shortLength(call))
	case call.Name == filecall.Sync && r.drive != nil:
		err = r.failWriteBack(call)
		r.drive.NoteFailedSync(call.Paths[0])
	}
	r.hits.Err = cmp.Or(r.hits.Err, err)
	if decision.Result == 0 {
		decision.Errno = call.Errno(r.rule.Errno)
	}
	return decision
}
