package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// The numbers of events of each source that get a priority.
const (
	storyFaults     = 3
	storyFiles      = 4
	storyLines      = 6
	storyOperations = 4
)

// The priorities of the first events of each source. Those that follow come after the first ones of all others.
const (
	firstPriority = 1
	laterPriority = 2
)

// PassedKinds holds the kinds of log lines that passed cycles have shown. Such a line says less about a failure. The zero value is empty.
type PassedKinds struct{ kinds map[string]bool }

// Add takes the record of a cycle.
func (p *PassedKinds) Add(r metrics.Record) {
	if p.kinds == nil {
		p.kinds = map[string]bool{}
	}
	for _, kind := range r.Reached {
		if r.Verdict == metrics.Pass {
			p.kinds[kind] = true
		}
	}
}

func (p *PassedKinds) has(kind string) bool { return p != nil && p.kinds[kind] }

// Story returns the events for a reader. The stages of a failed cycle say nothing about its failure.
func (t Timeline) Story() []Event {
	return slices.DeleteFunc(slices.Clone(t.Events), func(e Event) bool { return e.Kind == Stage && !e.Decisive && len(t.Failures) > 0 })
}

// addStory adds what a failed cycle shows of its cause, and gives those events priority.
func (t *Timeline) addStory(h *history.History, passed *PassedKinds) {
	if len(t.Failures) == 0 {
		return
	}
	focus := t.focus()
	t.prioritizeFaults(focus)
	t.prioritizeDiskFaults(h, focus)
	t.prioritizeCalls(focus)
	t.prioritizeOffender()
	t.markNeedless()
	t.dropNextRequests()
	t.Events = slices.Concat(t.Events, lossEvents(t.Failures), diskEvents(t.Failures[0]), requestEvents(t.Failures[0]),
		t.outputEvents(h, passed, focus), t.namedEvents(h))
	slices.SortStableFunc(t.Events, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
}

// focus returns the time up to which faults have caused the first failure.
func (t *Timeline) focus() time.Duration {
	s := t.Failures[0]
	switch {
	case s.Loss != nil:
		return fromMilliseconds(s.Loss.AtMS) + time.Microsecond // it is rounded
	case s.SeenMS > 0:
		return fromMilliseconds(s.SeenMS)
	}
	for _, e := range t.Events {
		if e.Decisive && e.Kind != Write {
			return time.Duration(e.At)
		}
	}
	return history.Unbounded
}

func fromMilliseconds(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }

// prioritize gives the first few of some events the priorities of one source.
func prioritize(events []Event, most int) []Event {
	for i := range events[:min(len(events), most)] {
		events[i].Priority = firstPriority + i*laterPriority
	}
	return events
}

// prioritizeFaults selects the last faults before a time, and the restart after the last one. It skips the kinds that a trial has
// shown to be harmless.
func (t *Timeline) prioritizeFaults(focus time.Duration) {
	isNeeded := func(e Event) bool { return isPartOf(t.Failures[0].Cause, e) }
	skipsOthers := t.Failures[0].Cause.Shown && slices.ContainsFunc(t.Events, isNeeded)
	if hasHit := func(e Event) bool { return hitsRequestOf(t.Failures[0], e) }; slices.ContainsFunc(t.Events, hasHit) {
		isNeeded = hasHit
		skipsOthers = true
	}
	found := 0
	for i, e := range slices.Backward(t.Events) {
		if e.Kind != Fault && e.Kind != Kill || time.Duration(e.At) > focus || e.Note != "" && e.Words == "" || found == storyFaults {
			continue
		}
		if skipsOthers && !isNeeded(e) {
			continue
		}
		t.Events[i].Priority = firstPriority + found*laterPriority
		restart := slices.IndexFunc(t.Events[i:], func(later Event) bool { return later.Kind == Restart })
		if found == 0 && restart >= 0 {
			t.Events[i+restart].Priority = firstPriority + laterPriority
		}
		found++
	}
}

// prioritizeDiskFaults keeps the last power cut and the last fault of a disk in a story without a cause. Their harm may show many
// faults later.
func (t *Timeline) prioritizeDiskFaults(h *history.History, focus time.Duration) {
	if t.Failures[0].Cause.Shown {
		return
	}
	last := map[bool]history.FaultWindow{} // by whether it has cut the power
	for _, w := range h.FaultWindows {
		isCut := w.Facts[history.DisksCut] > 0
		if (isCut || w.DiskFailed) && w.Effective && w.InjectStarted <= focus {
			last[isCut] = w
		}
	}
	for _, w := range last {
		if i := slices.IndexFunc(t.Events, func(e Event) bool { return e.Fault == w.Fault && e.At == Offset(w.InjectStarted) }); i >= 0 {
			t.Events[i].Priority = firstPriority
		}
	}
}

// prioritizeOffender keeps the operation that a story explains, if the decisive event is the response of an invariant.
func (t *Timeline) prioritizeOffender() {
	hasOffenders := slices.ContainsFunc(t.Events, func(e Event) bool { return len(e.offenders) > 0 })
	first := slices.IndexFunc(t.Events, func(e Event) bool { return e.Kind == Write })
	if hasOffenders && t.Key != "" && first >= 0 {
		t.Events[first].Priority = firstPriority
	}
}

// markNeedless notes the faults without which trials have shown all failures of the cycle.
func (t *Timeline) markNeedless() {
	for i, e := range t.Events {
		mayNeed := func(s metrics.Symptom) bool {
			mayStandForMilder := e.Kind == Kill && s.Cause.Harshness > 0
			return s.Cause.Folder == "" || mayStandForMilder || isPartOf(s.Cause, e)
		}
		if (e.Kind == Fault || e.Kind == Kill) && e.Note == "" && !slices.ContainsFunc(t.Failures, mayNeed) {
			t.Events[i].Note = "not needed"
		}
	}
}

// isPartOf reports whether a cause has the kind of a fault, and its request if it names any.
func isPartOf(cause metrics.Attribution, fault Event) bool {
	var requests []string
	for _, f := range faultexpr.Split(cause.Schedule).Faults() {
		if f.Has("request") {
			requests = append(requests, f.Param("request"))
		}
	}
	hit := faultexpr.Read(fault.Fault)
	beginning, _, isPattern := strings.Cut(hit.Param("request"), "*")
	mayBeHit := func(request string) bool {
		return request == beginning || isPattern && strings.HasPrefix(request, beginning)
	}
	isAtOtherRequest := len(requests) > 0 && hit.Has("request") && !slices.ContainsFunc(requests, mayBeHit)
	return slices.Contains(cause.Faults, hit.Kind) && !isAtOtherRequest
}

func lossEvents(failures []metrics.Symptom) (events []Event) {
	for _, s := range failures {
		label := ""
		if len(failures) > 1 {
			label = s.Checker + ": "
		}
		if s.Stall != nil {
			e := moment(Stall, fromMilliseconds(s.Stall.AtMS))
			e.Detail = label + s.Stall.Text
			events = append(events, e)
		}
		if s.Loss != nil {
			e := moment(Loss, fromMilliseconds(s.Loss.AtMS)+2*time.Microsecond) // after its fault and the files
			e.Detail = label + s.Loss.Shape
			if s.Loss.Surplus != "" {
				e.Kind = Surplus
			}
			events = append(events, e)
		}
	}
	return prioritize(events, len(events))
}

// diskEvents returns what a power cut has taken, if a failure needs it. Nodes that have lost a part of the same file share an event.
func diskEvents(s metrics.Symptom) (events []Event) {
	for _, file := range s.PowerCut.Suspects() {
		isAlike := func(e Event) bool { return e.file == file.File }
		if i := slices.IndexFunc(events, isAlike); i >= 0 && !slices.Contains(events[i].Nodes, history.NodeName(file.Node)) {
			events[i].Nodes = append(events[i].Nodes, history.NodeName(file.Node))
			continue
		}
		e := moment(Disk, fromMilliseconds(s.PowerCut.AtMS)+time.Microsecond, file.Node)
		e.Detail = file.String()
		e.file = file.File
		events = append(events, e)
	}
	if slices.ContainsFunc(events, func(e Event) bool { return e.file != events[0].file }) {
		events[0].Note = "some of these files may be harmless"
	}
	return prioritize(events, storyFiles)
}

// outputEvents returns the unusual lines of the logs. It gives a crash line its time instead of repeating it.
func (t *Timeline) outputEvents(h *history.History, passed *PassedKinds, focus time.Duration) (events []Event) {
	lines := slices.Clone(h.Output)
	lastFault := lastFaultBefore(h, focus)
	weight := func(l history.OutputLine) int {
		isException := l.Frame+l.Location != "" && l.Level == history.LevelError
		return 3*countIf(isException) + 3*l.Level.Rank() + 4*countIf(!passed.has(l.Kind)) + 2*countIf(l.At >= lastFault)
	}
	slices.SortStableFunc(lines, func(a, b history.OutputLine) int { return cmp.Or(weight(b)-weight(a), a.Repeats-b.Repeats) })
	for _, l := range lines {
		at := l.At
		if at == history.Never {
			at = lastStage(h)
		}
		isSameLine := func(e Event) bool { return e.Kind == Log && strings.Contains(e.Detail, l.Line) }
		if i := slices.IndexFunc(t.Events, isSameLine); i >= 0 {
			t.Events[i].At = Offset(at)
			t.Events[i].Until = Offset(at)
			t.Events[i].addOrigin(l)
			continue
		}
		e := moment(Output, at)
		e.Detail = l.Source + ": " + l.Line
		if l.Node >= 0 {
			e = moment(Output, at, l.Node)
			e.Detail = l.Line
		}
		e.addOrigin(l)
		if l.Repeats > 0 {
			e.Note = fmt.Sprintf("%d more like it", l.Repeats)
		}
		events = append(events, e)
	}
	return prioritize(events, storyLines)
}

func (e *Event) addOrigin(l history.OutputLine) {
	e.Frame = l.Frame
	e.Location = l.Location
	e.TraceID = l.TraceID
}

func lastFaultBefore(h *history.History, focus time.Duration) (last time.Duration) {
	for _, w := range h.FaultWindows {
		if w.Effective && w.InjectStarted <= focus {
			last = max(last, w.InjectStarted)
		}
	}
	return last
}

// namedEvents returns the changes of the keys that an outage or a broken invariant names. Those that a fault has met come first.
func (t *Timeline) namedEvents(h *history.History) (events []Event) {
	named := map[string]bool{}
	for _, e := range t.Events {
		if e.Decisive && (e.Kind == Outage || e.Kind == Audit) {
			e.addKeysTo(named)
		}
	}
	isKnown := func(op *history.Operation) bool {
		return slices.ContainsFunc(t.Events, func(e Event) bool { return e.index != nil && *e.index == op.Index })
	}
	var ops []*history.Operation
	for i := range h.Operations {
		if op := &h.Operations[i]; named[op.Key] && op.Kind != history.Read && !isKnown(op) {
			ops = append(ops, op)
		}
	}
	slices.SortStableFunc(ops, func(a, b *history.Operation) int { return countIf(meetsFault(h, b)) - countIf(meetsFault(h, a)) })
	for _, op := range ops[:min(len(ops), storyOperations)] {
		e := operation(op, op.Hash)
		e.Operation = e.index
		e.Key = h.Qualified(op.Namespace, op.Key)
		if meetsFault(h, op) {
			e.Note = "in flight at a fault"
		}
		events = append(events, e)
	}
	return prioritize(events, storyOperations)
}

// addKeysTo adds the offenders of an event, or else its words that may be keys. A key may follow a prefix with a dot.
func (e Event) addKeysTo(words map[string]bool) {
	text := cmp.Or(strings.Join(e.offenders, " "), e.Detail+" "+e.Data)
	isGap := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_.", r)
	}
	for word := range strings.FieldsFuncSeq(text, isGap) {
		for rest, hasMore := strings.Trim(word, "."), true; hasMore && rest != ""; _, rest, hasMore = strings.Cut(rest, ".") {
			words[rest] = true
		}
	}
}

func meetsFault(h *history.History, op *history.Operation) bool {
	return slices.ContainsFunc(h.FaultWindows, func(w history.FaultWindow) bool {
		return w.InjectStarted != history.Never && op.Overlaps(w.InjectStarted, max(w.InjectStarted, w.ActiveFrom, w.HealStarted))
	})
}

func countIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
