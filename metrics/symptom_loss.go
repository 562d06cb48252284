package metrics

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// Loss says which writes a failure has taken.
type Loss struct {
	Shape string  `json:"shape"` // such as "all 12 writes of the last 0.4 s before the kill"
	AtMS  float64 `json:"at_ms"` // the fault that the shape names, or else when the loss was noticed
	// Surplus is set if writes show too much, as when they were done twice. It has the words that then stand in place of "lost".
	Surplus string `json:"surplus,omitempty"`

	Operations []int `json:"-"` // the indexes of the writes; a stored record has none
}

// String returns the sentence of a result.
func (l Loss) String() string { return cmp.Or(l.Surplus, "lost") + ": " + l.Shape }

// stored returns the loss as a record has it. The loss may be nil.
func (l *Loss) stored() *Loss {
	if l == nil {
		return nil
	}
	return &Loss{Shape: l.Shape, AtMS: l.AtMS, Surplus: l.Surplus}
}

// keptRun is the number of kept writes in a row that ends a loss. A few may lie among the lost ones, because clients write at the same
// time, and to several nodes.
const keptRun = 10

// narrowLoss gives a loss its scope, its shape, and one count. It also finds a stall, and leaves other symptoms as they are.
func narrowLoss(m *model.Model, s *Symptom, deciding []Finding) {
	switch v, isInvariant := invariantOf(m, *s); {
	case isInvariant && v.ReadsBack():
		describeBrokenReadBack(m, s, v)
	case isInvariant && v.Eventually:
		if stall := stallOfBacklog(m, v); stall != nil {
			describeStall(m, s, v, stall)
		}
	case s.Signature == dataLoss:
		describeDataLoss(m, s, deciding)
	}
}

func describeBrokenReadBack(m *model.Model, s *Symptom, v history.Invariant) {
	broken, held := v.Violation()
	if loss := model.LossOfOperations(m, v); len(loss.Lost) > 0 && v.MissesData(*broken) {
		if broken.Missing.Surplus > 0 {
			describeSurplus(m, s, loss, *broken)
		} else if stall := cmp.Or(lateWork(m, v, loss), stallOf(m, v, loss)); stall != nil {
			s.Disk = failure.IntactDisk
			describeStall(m, s, v, stall)
		} else {
			describeLoss(m, s, loss)
			describePending(s, v, loss)
		}
		return
	}
	if broken != nil {
		suspect(m, s, faultsSince(m, cmp.Or(held, &history.Evaluation{}).Began, broken.Ended))
	}
}

// describeSurplus finds the suspects as for a loss, because the same faults have met the operations.
func describeSurplus(m *model.Model, s *Symptom, loss model.Loss, broken history.Evaluation) {
	describeLoss(m, s, loss)
	s.Loss.Shape = fmt.Sprintf("%s; the first response was %s", describeSpan(loss.Lost, loss.Kept), clip.Line(broken.Detail, maxQuoted))
	s.Loss.Surplus = "lost or surplus"
	if broken.Missing.Surplus == broken.Missing.Count {
		s.Loss.Surplus = "surplus"
		s.Loss.Operations = nil
		s.Writes = failure.SurplusWrites
	}
}

// maxQuoted is the length of a response in the shape of a loss.
const maxQuoted = 100

func describeDataLoss(m *model.Model, s *Symptom, deciding []Finding) {
	lead := findingOf(deciding, s.Checker)
	_, ofLead := lostWrites([]Finding{lead})
	if _, total := lostWrites(deciding); total > ofLead && provesLoss(s.Checker) {
		s.Reason = fmt.Sprintf("%d acknowledged writes are on no node", total)
	}
	var loss model.Loss
	if m.HasRows() {
		loss = model.LossOfRows(m)
	}
	if len(loss.Lost) > 0 {
		describeLoss(m, s, loss)
		if _, earlier := lostWrites([]Finding{findingOf(deciding, EarlierKeysCheck)}); earlier > 0 {
			s.Loss.Shape += fmt.Sprintf("; %d more are from earlier cycles", earlier)
		}
		return
	}
	var from time.Duration
	if i := slices.IndexFunc(m.Operations, func(op history.Operation) bool { return slices.Contains(lead.Operations, op.Index) }); i >= 0 {
		from = m.Operations[i].Invoked
	}
	suspect(m, s, faultsSince(m, from, cmp.Or(time.Duration(s.SeenMS*float64(time.Millisecond)), history.Unbounded)))
	if s.Checker == EarlierKeysCheck {
		s.Writes = failure.OldWrites
	}
}

// suspect adds faults to the suspects of a loss, and returns all its suspects. It sets Scope.Disk to the worst harm that one of them
// did to a disk.
func suspect(m *model.Model, s *Symptom, faults []history.FaultWindow) []history.FaultWindow {
	s.Suspects = findSuspects(m, *s, faults)
	all := performed(m.FaultWindows, func(i int) bool { return slices.Contains(s.Suspects, i) })
	s.Disk = diskAfter(slices.DeleteFunc(slices.Clone(all), func(w history.FaultWindow) bool { return sparesTrustedDisk(m, *s, w) })...)
	return all
}

// sparesTrustedDisk reports whether a power cut has hit only trusted data, and nothing shows that it took any. The evidence would be
// a lost operation that had its response well before the cut. A later response is weak evidence, because the application may respond
// before it commits. For example, an operation that took 50 ms must have had its response more than 50 ms before the cut.
func sparesTrustedDisk(m *model.Model, s Symptom, w history.FaultWindow) bool {
	isOwnData := func(node int) bool {
		role := m.Roles.Of(node)
		holdsData := role.HoldsData || len(m.Roles) == 0
		return !role.Trusted && holdsData
	}
	isTrusted := func(node int) bool { return m.Roles.Of(node).Trusted }
	if diskAfter(w) != failure.PowerCutDisk || slices.ContainsFunc(w.Nodes, isOwnData) || !slices.ContainsFunc(w.Nodes, isTrusted) {
		return false
	}
	if v, isInvariant := invariantOf(m, s); isInvariant && findsData(v) {
		return true
	}
	tasks, _ := failedTasks(m, s)
	if len(tasks) == 0 && m.Expectations.Family != history.Applications { // its clients talk to the trusted role itself
		return false
	}
	return !slices.ContainsFunc(tasks, func(task model.Task) bool {
		last := task[len(task)-1]
		latestCommit := last.Returned + (last.Returned - last.Invoked)
		return last.Outcome == history.OK && latestCommit < w.InjectStarted
	})
}

// findsData reports whether a broken read-back shows that its operations are stored: it has too much, or says that they are pending.
func findsData(v history.Invariant) bool {
	broken, _ := v.Violation()
	return broken != nil && broken.Missing != nil && (broken.Missing.Surplus == broken.Missing.Count || pendingState.MatchString(broken.Detail))
}

// describeLoss sets the suspects, the scope and the shape of a loss. The shape names a fault only if all suspects are of one kind.
func describeLoss(m *model.Model, s *Symptom, loss model.Loss) {
	last := loss.Lost[len(loss.Lost)-1]
	keptLater := slices.DeleteFunc(slices.Clone(loss.Kept), func(op *history.Operation) bool { return op.Invoked < last.Returned })
	ended := loss.Seen
	if len(keptLater) >= keptRun {
		ended = keptLater[keptRun-1].Returned
	}
	near := faultsDuring(m, last.Invoked, ended)
	suspects := near
	if len(near) == 0 {
		suspects = faultsSince(m, last.Invoked, loss.Seen)
	}
	suspects = suspect(m, s, slices.Concat(suspects, diskFaultsAt(m, loss.Lost)))
	isHole := len(near) == 0 && len(keptLater) >= keptRun
	switch { // with only a few kept writes before the fault, chance would decide, so Writes stays empty
	case loss.Survived > 0, isHole:
		s.Writes = failure.OldWrites
	case len(keptLater) == 0, len(near) > 0 && keptLater[0].Returned > near[0].InjectStarted:
		s.Writes = failure.NewestWrites
	}
	s.Loss = &Loss{Shape: describeSpan(loss.Lost, loss.Kept), AtMS: Milliseconds(loss.Seen)}
	for _, op := range loss.Lost {
		s.Loss.Operations = append(s.Loss.Operations, op.Index)
	}
	ending := slices.IndexFunc(near, harshness.EndsNodes)
	switch {
	case loss.Survived > 0:
		s.Loss.Shape += fmt.Sprintf("; some had survived the restart at %.3f", loss.Survived.Seconds())
	case isHole:
		s.Loss.Shape += fmt.Sprintf("; all %d later ones were kept", len(keptLater))
	case !areOfOneKind(suspects):
	case ending >= 0 && last.Invoked < near[ending].ActiveFrom:
		s.Loss.Shape = describeTail(m, loss, near[ending])
		s.Loss.AtMS = Milliseconds(near[ending].InjectStarted + shutdownTime(near[ending]))
	case len(near) > 0:
		s.Loss.Shape += ", around the " + kindOf(near[0].Fault)
		s.Loss.AtMS = Milliseconds(near[0].InjectStarted)
	}
}

// describeTail describes the lost writes between a fault that has ended nodes, and the one before it.
func describeTail(m *model.Model, loss model.Loss, fault history.FaultWindow) string {
	var previous time.Duration
	for _, w := range faultsDuring(m, 0, fault.InjectStarted) {
		if harshness.EndsNodes(w) && w.ActiveFrom < loss.Lost[len(loss.Lost)-1].Invoked {
			previous = max(previous, w.ActiveFrom)
		}
	}
	tail := slices.DeleteFunc(slices.Clone(loss.Lost), func(op *history.Operation) bool { return op.Invoked < previous })
	end := max(fault.InjectStarted, tail[len(tail)-1].Returned)
	text := fmt.Sprintf("%s of the last %s before the %s", share(len(tail), countBetween(loss.Kept, tail[0].Returned, end)),
		formatSpan(end-tail[0].Returned), nameEnding(fault))
	before := countBetween(loss.Kept, 0, previous)
	switch kept := countBetween(loss.Kept, previous, tail[0].Returned); {
	case len(tail) < len(loss.Lost):
		text += fmt.Sprintf(", and %d from before earlier restarts", len(loss.Lost)-len(tail))
	case kept > 0:
		text += fmt.Sprintf("; the %d before them were kept", kept)
	case before > 0:
		text += fmt.Sprintf("; the %d from before earlier restarts were kept", before)
	case len(loss.Kept) > 0:
		text += "; no earlier one was kept"
	}
	return text
}

func nameEnding(fault history.FaultWindow) string {
	return cmp.Or(strings.ReplaceAll(harshness.Of(fault).Ending(), "_", " "), kindOf(fault.Fault))
}

func describeSpan(lost, kept []*history.Operation) string {
	from, until := lost[0].Returned, lost[len(lost)-1].Returned
	if len(lost) == 1 {
		return fmt.Sprintf("the one write that was acknowledged at %.3f", from.Seconds())
	}
	return fmt.Sprintf("%s from %.3f to %.3f", share(len(lost), countBetween(kept, from, until)), from.Seconds(), until.Seconds())
}

func share(lost, kept int) string {
	switch {
	case kept > 0:
		return fmt.Sprintf("%d of the %d writes", lost, lost+kept)
	case lost == 1:
		return "the one write"
	}
	return fmt.Sprintf("all %d writes", lost)
}

func countBetween(writes []*history.Operation, from, until time.Duration) (n int) {
	for _, op := range writes {
		n += countIf(from <= op.Returned && op.Returned <= until)
	}
	return n
}

func formatSpan(d time.Duration) string {
	if d < 100*time.Millisecond {
		return fmt.Sprintf("%d ms", (d + time.Millisecond - 1).Milliseconds())
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}

// faultsDuring returns the faults that acted at some time of an interval. One that ends nodes counts even without the effect it aimed at.
func faultsDuring(m *model.Model, from, until time.Duration) []history.FaultWindow {
	faults := slices.DeleteFunc(slices.Clone(m.FaultWindows), func(w history.FaultWindow) bool {
		isOver := w.IsHealed() && max(w.Healed, w.ActiveFrom) < from
		return w.InjectStarted == history.Never || w.InjectStarted > until || isOver || !hasActed(w)
	})
	slices.SortStableFunc(faults, func(a, b history.FaultWindow) int { return cmp.Compare(a.InjectStarted, b.InjectStarted) })
	return faults
}

// faultsSince is faultsDuring, but returns all earlier faults if there is none, because their damage may show late.
func faultsSince(m *model.Model, from, until time.Duration) []history.FaultWindow {
	if faults := faultsDuring(m, from, until); len(faults) > 0 {
		return faults
	}
	return faultsDuring(m, 0, until)
}

// diskFaultsAt returns the errors of disks that one of some writes has met.
func diskFaultsAt(m *model.Model, writes []*history.Operation) []history.FaultWindow {
	return slices.DeleteFunc(faultsDuring(m, 0, history.Unbounded), func(w history.FaultWindow) bool {
		return !w.DiskFailed || !slices.ContainsFunc(writes, func(op *history.Operation) bool { return op.Overlaps(w.InjectStarted, w.Healed) })
	})
}

func diskAfter(faults ...history.FaultWindow) string {
	switch harshness.Of(faults...) {
	case harshness.DiskFault:
		return failure.FaultyDisk
	case harshness.PowerCut, harshness.TornPowerCut:
		return failure.PowerCutDisk
	default:
		return failure.IntactDisk
	}
}
