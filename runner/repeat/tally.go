package repeat

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"chaosctl/metrics"
)

const (
	// minPatience is the least number of cycles that prove nothing, after which a schedule without any pass is given up.
	minPatience = 5
	// unseenWeight counts a cycle several times if its request was never sent. That says more than a fault that has only missed it.
	unseenWeight = 3
	// substitutePatience is that number for a substitute. Most programs have only some of the steps.
	substitutePatience = 2
	// minSubstitutePasses gives each schedule of a group its chance.
	minSubstitutePasses = 4
)

// variant counts the tries of the schedule, of a variation, or of a group of substitutes.
type variant struct {
	schedules []string // that take turns
	before    []string // as in Variation
	patience  int
	needed    int    // passes, or tries of a variation
	variation string // its name, if it is one

	isOfSubstitutes bool // as in Variation
	isBrief         bool // it has few tries, so it gives up a request soon

	started, passed, ignored int
	unseen                   int // of the ignored ones, those in which its request was never sent
}

func (v *variant) isGivenUp() bool {
	return v.passed == 0 && (v.ignored+(unseenWeight-1)*v.unseen >= v.patience || v.isBrief && v.unseen >= substitutePatience)
}

// awaitsRunning reports whether the tries that have begun are enough to show that its request is gone.
func (v *variant) awaitsRunning() bool {
	return v.passed == 0 && v.unseen > 0 && v.started > v.ignored && unseenWeight*v.started >= v.patience
}

// cycles returns the schedules of a try.
func (v *variant) cycles(task Task, schedule string) []string {
	if len(v.before) > 0 {
		return append(slices.Clone(v.before), schedule)
	}
	return append(slices.Clone(task.Before), schedule)
}

func (v *variant) isDone() bool {
	if v.variation != "" { // its faults may seldom have an effect
		return v.passed+v.ignored >= v.needed || v.isGivenUp()
	}
	return v.passed >= v.needed
}

// Tally counts the cycles of a task. It is not safe for concurrent use.
type Tally struct {
	task       Task
	find       func(metrics.Record) (metrics.Symptom, bool)
	variants   []*variant // the schedule comes first
	variations []*variant

	same, others  int // failures
	missed        int // counted cycles that would prove nothing without their failure
	first         Failure
	failedIn      string // the variation that had the first failure, if any
	otherTitle    string // of the last other failure
	missingEffect string // in the last cycle of the schedule that lacked one
	objection     string // against the last cycle that proved nothing for another reason
	weakening     string // of any fault so far, also in a cycle that only prepares its cluster
	cutOn         []string

	hasLeftShared bool   // a cycle on a shared cluster did not pass
	suspicion     *Tally // of the first such cycle that has failed
}

// Failure is a cycle with the failure of a task.
type Failure struct {
	Cycle   int
	Checker string
	Scope   metrics.Scope
}

// Measurement holds the counts from which a rate follows.
type Measurement struct {
	Rate
	Missed     int      // cycles in which the faults had no effect, or affected too few requests
	First      Failure  // zero if no cycle has failed
	IsWeakened bool     // the host has weakened a fault
	CutOn      []string // the disks of the cycles that have failed
}

// NewTally returns a tally without cycles.
func NewTally(task Task) *Tally {
	return NewTallyOf(task, func(metrics.Record, metrics.Symptom) bool { return true })
}

// NewTallyOf returns a tally for which a failure is the same only if a function accepts it, too.
func NewTallyOf(task Task, accepts func(metrics.Record, metrics.Symptom) bool) *Tally {
	// A rare failure may be rare because its fault seldom has an effect.
	cyclesPerFailure := max(1, task.Rate.Cycles/max(1, task.Rate.Failed))
	own := &variant{schedules: []string{task.Schedule}, patience: minPatience * cyclesPerFailure, needed: task.Needed()}
	own.isBrief = task.MinPasses == 0 && !task.IsMeasurement
	t := &Tally{task: task, variants: []*variant{own}}
	t.find = func(r metrics.Record) (metrics.Symptom, bool) {
		s, isFound := Find(r, task.ID())
		isOtherKnownOne := !s.Request.Overlaps(task.Scope.Request) && metrics.IsKnown(r, s)
		return s, isFound && !isOtherKnownOne && accepts(r, s)
	}
	for _, group := range task.Substitutes {
		t.variants = append(t.variants, &variant{
			schedules: group, patience: substitutePatience, needed: max(own.needed, minSubstitutePasses*len(group)),
		})
	}
	for _, v := range task.Variations {
		t.variations = append(t.variations, &variant{
			schedules: []string{v.Schedule}, patience: substitutePatience, needed: v.Tries, variation: v.Name,
			before: v.Before, isOfSubstitutes: v.IsOfSubstitutes,
		})
	}
	return t
}

func (t *Tally) all() []*variant { return slices.Concat(t.variants, t.variations) }

// Tries returns the number of tries that have begun, without those of variations.
func (t *Tally) Tries() (tries int) {
	for _, v := range t.variants {
		tries += max(v.started, v.passed+v.ignored) // a resumed campaign has not started its records
	}
	return max(tries, t.same+t.others)
}

// hasFailed reports whether a failure has decided the task.
func (t *Tally) hasFailed() bool { return t.same+t.others > 0 && !t.task.IsMeasurement }

// live returns the variants that must pass.
func (t *Tally) live() []*variant {
	if t.task.IsMeasurement || !t.variants[0].isGivenUp() {
		return t.variants[:1]
	}
	if t.missingEffect == "" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(t.variants), (*variant).isGivenUp)
}

// open returns the variants that need more passes.
func (t *Tally) open() []*variant {
	open := slices.Clone(t.live())
	isReplaced := t.variants[0].isGivenUp()
	hasPasses := len(open) > 0 && !slices.ContainsFunc(open, func(v *variant) bool { return v.passed < t.task.MinPasses })
	for _, v := range t.variations {
		if hasPasses && v.isOfSubstitutes == isReplaced {
			open = append(open, v)
		}
	}
	return slices.DeleteFunc(open, (*variant).isDone)
}

// isAtLimit reports whether a variant may begin no further try. A variation has its own limit, with room for tries that end early.
func (t *Tally) isAtLimit(v *variant) bool {
	if v.variation != "" {
		return v.started >= v.needed+v.patience
	}
	return t.task.MaxTries > 0 && t.Tries() >= t.task.MaxTries
}

// LacksOnlyVariations reports whether the schedule has all its passes, while a variation is still open.
func (t *Tally) LacksOnlyVariations() bool {
	open := t.open()
	return len(open) > 0 && open[0].variation != ""
}

// IsVariation reports whether a cycle has the schedule of a variation.
func (t *Tally) IsVariation(r metrics.Record) bool {
	return slices.Contains(t.variations, t.variantOf(r))
}

// CyclesPerTry returns the number of schedules that Next returns.
func (t *Tally) CyclesPerTry() int { return len(t.task.Before) + 1 }

// Next begins a try, and returns the schedules of its cluster. It returns none if no further try is needed or allowed.
func (t *Tally) Next() []string {
	open := slices.DeleteFunc(t.open(), (*variant).awaitsRunning)
	open = slices.DeleteFunc(open, t.isAtLimit)
	if len(open) == 0 || t.hasFailed() || t.task.Skipped != nil {
		return nil
	}
	v := slices.MinFunc(open, func(a, b *variant) int { return a.started - b.started })
	schedule := v.schedules[v.started%len(v.schedules)]
	v.started++
	return v.cycles(t.task, schedule)
}

// Has reports whether a cycle has one of the schedules of the task.
func (t *Tally) Has(r metrics.Record) bool {
	prepares := func(v *variant) bool { return slices.Contains(v.before, r.FaultSpec) }
	return t.variantOf(r) != nil || slices.Contains(t.task.Before, r.FaultSpec) || slices.ContainsFunc(t.variations, prepares)
}

func (t *Tally) variantOf(r metrics.Record) *variant {
	for _, v := range t.all() {
		if slices.Contains(v.schedules, r.FaultSpec) {
			return v
		}
	}
	return nil
}

// Add counts a cycle. A known failure of another kind neither fails the task nor proves anything.
func (t *Tally) Add(r metrics.Record) {
	if t.isShared(r) {
		t.addShared(r)
		return
	}
	v := t.variantOf(r)
	if len(r.PrecededBy) < len(t.task.Before) { // the cluster lacks its state
		v = nil
	}
	t.add(v, r)
}

// AddOpening counts a cycle of the opening, whose last one stands for the schedule.
func (t *Tally) AddOpening(r metrics.Record, isLast bool) {
	if isLast {
		t.variants[0].started++
		t.add(t.variants[0], r)
	} else {
		t.add(nil, r)
	}
}

// add takes no variant for a cycle that only prepares its cluster.
func (t *Tally) add(v *variant, r metrics.Record) {
	symptom, isSame := t.find(r)
	missingEffect := MissingEffect(r)
	hadFailed := t.hasFailed()
	t.weakening = cmp.Or(t.weakening, Weakening(r))
	switch {
	case isSame:
		t.same++
		t.cutOn = CutOn(r, t.cutOn...)
		t.first = cmp.Or(t.first, Failure{r.Cycle, symptom.Checker, symptom.Scope})
	case r.Verdict == metrics.Fail && !metrics.HasOnlyKnownFailures(r):
		t.others++
		for _, s := range slices.Backward(r.Failures()) {
			t.otherTitle = s.Heading(s.Title)
		}
	case v == nil, r.Interrupted:
		return
	case missingEffect != "":
		v.ignored++
		if v == t.variants[0] {
			t.missingEffect = missingEffect
			if lacksRequest(r) {
				v.unseen++
			}
			if lacksRequest(r) && v.unseen == 1 {
				t.aimAtPresentRequests(r)
			}
		}
	case t.task.objection(r) != "":
		v.ignored++
		t.objection = t.task.objection(r)
	case t.weakening != "" && !t.task.AcceptsWeakened:
		v.ignored++
		t.objection = "its faults are weaker here than where it failed: " + t.weakening
	case t.task.otherDisk(r) != "":
		v.ignored++
		t.objection = t.task.otherDisk(r)
	default:
		v.passed++
	}
	if v != nil && !hadFailed && t.hasFailed() {
		t.failedIn = v.variation
	}
	if !r.Interrupted && t.task.hasMissed(r) {
		t.missed++
	}
}

// cycles returns the number of cycles that have ended a try.
func (t *Tally) cycles() int {
	cycles := t.same + t.others
	for _, v := range t.all() {
		cycles += v.passed + v.ignored
	}
	return cycles
}

// Measurement returns the counts so far.
func (t *Tally) Measurement() Measurement {
	return Measurement{
		Rate: Rate{Failed: t.same, Cycles: t.cycles()}, Missed: t.missed, First: t.first, IsWeakened: t.weakening != "", CutOn: t.cutOn,
	}
}

// Result says what the cycles so far prove. After an early end they prove no fix, because a cycle that was cut short may have been
// about to fail.
func (t *Tally) Result(hasEndedEarly bool) metrics.Repetition {
	r := metrics.Repetition{Reproducer: t.task.Name, Signature: t.task.Signature, Failed: t.same}
	for _, v := range t.variants {
		r.Passed += v.passed
		r.Ignored += v.ignored
	}
	for _, v := range t.live() {
		r.Needed += v.needed
	}
	for _, v := range t.variations {
		r.Varied += v.passed
	}
	if r.Passed > 0 && t.same+t.others == 0 {
		r.ExcludedRate = excludedRate(r.Passed)
	}
	r.Outcome, r.Reason = t.judge(r, hasEndedEarly)
	return r
}

// awaitsSubstitutes reports whether the request of the schedule seems to be gone, and other ones may take its place.
func (t *Tally) awaitsSubstitutes() bool {
	return t.variants[0].unseen > 0 && t.variants[0].passed == 0 && len(t.variants) > 1 && len(t.open()) > 0
}

// OwesTry reports whether a regression test must go on beyond its share of the campaign, because it has tested nothing yet. Its request
// may be gone, or one of its variations has not run. It also goes on to confirm a failure on a shared cluster.
func (t *Tally) OwesTry() bool {
	if t.isSuspected() && t.Tries() < minPatience {
		return true
	}
	return slices.ContainsFunc(t.open(), func(v *variant) bool {
		tries := max(v.started, v.passed+v.ignored)
		if v == t.variants[0] {
			return t.awaitsSubstitutes() && tries < substitutePatience
		}
		return tries < len(v.schedules) && (v.variation != "" || t.awaitsSubstitutes())
	})
}

func (t *Tally) judge(r metrics.Repetition, hasEndedEarly bool) (metrics.Recurrence, string) {
	cycles := t.cycles()
	earlier := fmt.Sprintf("it had failed in %d of %d", t.task.Rate.Failed, t.task.Rate.Cycles)
	excluded := fmt.Sprintf("the passes rule out that %.0f %% or more of such cycles still fail", math.Ceil(100*r.ExcludedRate))
	switch {
	case t.task.Skipped != nil:
		return t.task.Skipped.Outcome, t.task.Skipped.Reason
	case t.same > 0 && t.failedIn != "":
		return metrics.SameFailure, fmt.Sprintf("the same failure happened again %s, after %d cycles had passed", t.failedIn, r.Passed)
	case t.failedIn != "":
		return metrics.OtherFailure, fmt.Sprintf("a different failure happened %s: %s", t.failedIn, t.otherTitle)
	case t.same > 0 && len(t.task.Before) > 0: // the result also counts the cycles that prepare a cluster
		return metrics.SameFailure, fmt.Sprintf("the same failure happened again, on %d of %d clusters", t.same, cycles)
	case t.same > 0:
		return metrics.SameFailure, fmt.Sprintf("the same failure happened again, in %d of %d cycles", t.same, cycles)
	case t.others > 0:
		return metrics.OtherFailure, "a different failure happened: " + t.otherTitle
	case t.isSuspected():
		return t.suspectedOutcome()
	case cycles == 0:
		return metrics.NotRun, "not run: no cycle of its schedule ended within the limits; allow more time or cycles"
	case r.Passed == 0 && t.objection == "" && t.awaitsSubstitutes():
		return metrics.Unproven, "the request that was hit is gone, and no cycle has passed at the others yet: allow more time or cycles"
	case r.Passed == 0 && t.objection == "":
		return metrics.Stale, "stale: " + t.missingEffect
	case r.Passed == 0:
		return metrics.Unproven, "no cycle was conclusive: " + t.objection
	case t.task.IsUnchanged:
		return metrics.Unproven, fmt.Sprintf("the failure did not recur in %d cycles, but nothing has changed that could have fixed it", cycles)
	case t.LacksOnlyVariations():
		return metrics.Unproven, fmt.Sprintf("%d cycles passed, but a fix must also pass %s", r.Passed, t.open()[0].variation)
	case len(t.open()) > 0 || hasEndedEarly:
		return metrics.Unproven, fmt.Sprintf("%d cycles passed, which may be luck: %s, so a fix needs %d", r.Passed, earlier, r.Needed)
	case t.task.SeemsUnchanged:
		return metrics.Unchanged, fmt.Sprintf("%d cycles passed, but nothing that chaosctl can see has changed since the failure; %s", r.Passed, earlier)
	case t.variants[0].isGivenUp():
		return metrics.Fixed, fmt.Sprintf("fixed: the step that was hit is gone, and %d cycles passed at the other steps that replace it; %s; %s",
			r.Passed, earlier, excluded)
	case t.task.isCertain():
		return metrics.Fixed, "fixed: its fault hit the request, and did no harm; " + earlier
	}
	varied := ""
	if r.Varied > 0 {
		varied = fmt.Sprintf(", and %d varied ones", r.Varied)
	}
	return metrics.Fixed, fmt.Sprintf("fixed: %d cycles passed%s; %s; %s", r.Passed, varied, earlier, excluded)
}
