package check

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// invariantRank is that of wrong contents.
const invariantRank = 100

// invariantChecker judges an invariant under its own name, which is also that of its guarantee.
func invariantChecker(v history.Invariant) Checker {
	return Checker{
		Name: v.Name, Definition: "The invariant of the description holds.", Guarantee: v.Name, Decisive: Decisive{Rank: invariantRank},
		Title: "The invariant " + v.Name + " is broken", Signature: metrics.Signature("invariant: " + v.Name),
		Check: modeled(func(m *model.Model) metrics.Finding {
			return withListSize(withNumber(invariant(m, v), "evaluations", len(v.Evaluations)), v)
		}),
	}
}

// withListSize adds the size of the last list that an invariant saw. It shows a description that misses pages.
func withListSize(f metrics.Finding, v history.Invariant) metrics.Finding {
	for _, e := range slices.Backward(v.Evaluations) {
		if e.Pages > 0 {
			return withNumber(withNumber(f, "pages", e.Pages), "items", e.Items)
		}
	}
	return f
}

func invariant(m *model.Model, v history.Invariant) metrics.Finding {
	binding := v
	binding.Evaluations = slices.DeleteFunc(slices.Clone(v.Evaluations), func(e history.Evaluation) bool { return e.IsBroken() && m.Waives(v, e) })
	broken, held := binding.Violation()
	if broken != nil && v.Eventually && !m.OwesWork(broken.Ended) { // a later fault does not excuse an earlier wait
		binding.Evaluations = slices.DeleteFunc(binding.Evaluations, func(e history.Evaluation) bool { return !m.OwesWork(e.Ended) || e.Final })
		if broken, held = binding.Violation(); broken == nil {
			return NotTested(beyondPromise)
		}
	}
	if d := m.Database; broken != nil && d != nil && 0 < d.SpoiledFrom && d.SpoiledFrom < broken.Ended {
		return NotTested("chaosctl has retried an operation without retries, to see whether that completes it")
	}
	if broken != nil {
		return violation(m, v, broken, held)
	}
	if v.IsSetAside {
		return NotTested("it was broken by damage that the sweep reports by itself, or by a retry that only chaosctl has sent")
	}
	if v.WaivedFor != nil {
		return NotTested("the two steps of a race break it even one after the other")
	}
	if waived, _ := v.Violation(); waived != nil && (waived.Final || m.Waives(v, v.Evaluations[len(v.Evaluations)-1])) {
		return NotTested(beyondPromise)
	}
	final := map[int]history.Evaluation{} // the last one of each node
	end := history.Never
	var unanswered *history.Evaluation // at the end of a wait before a fault
	for _, e := range v.Evaluations {
		if e.Problem != "" {
			return Inconclusive("it could not be evaluated at %s: %s", m.Roles.Label(e.Node), e.Problem)
		}
		if e.Waited > 0 && e.Error != "" && !m.Waives(v, e) {
			unanswered = &e
		}
		if e.Final {
			final[e.Node] = e
			end = e.Ended
		}
	}
	if end == history.Never {
		return Inconclusive("it was never evaluated after the load")
	}
	for _, node := range slices.Sorted(maps.Keys(final)) {
		switch {
		case final[node].Holds && v.Each != "" && final[node].Checked == 0:
			return NotTested("no operation " + v.Each + " was acknowledged that must still exist")
		case final[node].Error == "":
		case m.Waives(v, final[node]) || !m.OwesWork(end):
			return NotTested(beyondPromise)
		default:
			return Inconclusive("it was never evaluated at %s after the load: %s", m.Roles.Label(node), final[node].Error)
		}
	}
	if unanswered != nil {
		return Inconclusive("it was not evaluated at %s before the next fault: %s", m.Roles.Label(unanswered.Node), unanswered.Error)
	}
	if v.Forgotten > 0 {
		f := NotTested(fmt.Sprintf("durable: false allows the loss of %d acknowledged operations", v.Forgotten))
		return withNumber(f, metrics.ExcusedLosses, v.Forgotten)
	}
	return Pass()
}

const beyondPromise = "the faults went beyond what the service guarantees to survive"

func violation(m *model.Model, v history.Invariant, broken, held *history.Evaluation) metrics.Finding {
	what := fmt.Sprintf("%.200s is false", v.Condition)
	if v.Condition == "" {
		what = "its request fails"
	}
	when := "at " + clock(broken.Ended)
	var waited model.Interval
	if v.Eventually {
		waited = model.WaitFor(m, v, *broken)
		when = fmt.Sprintf("%s after the load (--max-recovery)", clock(waited.Length()))
	}
	if broken.Waited > 0 {
		when = fmt.Sprintf("at %s, after %s without load or faults (--max-recovery)", clock(broken.Ended), clock(waited.Length()))
	}
	f := Fail(nil, "%s on %s %s; %s; the response was %s", what, m.Roles.Label(broken.Node), when, course(m, v, broken, held), clip.Line(broken.Detail, 300))
	if named := broken.Offenders; named != nil {
		f = Fail(named.Keys, "%s; %s", describeOffenders(v, named), f.Reason)
		f = withNumber(f, "keys", named.Count)
	}
	if broken.Pages > 0 {
		f.Reason += fmt.Sprintf(" (pages: %d, items: %d)", broken.Pages, broken.Items)
	}
	if broken.Missing != nil {
		f = missingOperations(m, v, broken, when)
	}
	f.SeenMS = metrics.Milliseconds(broken.Ended)
	limit := cmp.Or(m.Expectations.MaxRecovery, m.Expectations.SettleLimit)
	switch {
	case !v.Eventually, broken.CaughtUp:
	case waited.Length() < limit:
		return Inconclusive("there was no response at the end of its time: %s", f.Reason)
	case waited.Length() < limit+broken.Allowance:
		return Inconclusive("the workers may need %s for their backlog: %s", clock(limit+broken.Allowance), f.Reason)
	case m.IsStarved(waited):
		return starved(m, waited, f)
	}
	return f
}

func describeOffenders(v history.Invariant, named *history.Missing) string {
	if v.ReadsBack() {
		return "missing or wrong: " + listKeys(named)
	}
	return "broken by " + listKeys(named)
}

func listKeys(named *history.Missing) string {
	const most = 5
	text := strings.Join(named.Keys[:min(len(named.Keys), most)], ", ")
	if more := named.Count - most; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// missingOperations names the operations that an invariant with each has not found.
func missingOperations(m *model.Model, v history.Invariant, broken *history.Evaluation, when string) metrics.Finding {
	keys := broken.Missing.Keys
	named := listKeys(broken.Missing)
	problem := "are missing or wrong"
	if broken.Missing.Unanswered == broken.Missing.Count {
		problem = "could not be read back"
	}
	if earlier := model.MissingHalfway(m, v, *broken); earlier > broken.Missing.Count {
		when += fmt.Sprintf(", down from %d halfway, so the limit may be too short", earlier)
	}
	f := Fail(keys, "%d of %d acknowledged operations %s %s on %s %s: %s; faults: %s; the first response was %s",
		broken.Missing.Count, broken.Checked, v.Each, problem, m.Roles.Label(broken.Node), when, named,
		nameFaults(m, m.FaultsIn(model.Interval{Until: broken.Ended})), clip.Line(broken.Detail, maxError))
	return withNumber(f, "keys", broken.Missing.Count)
}

// course says when an invariant last held, and which faults followed.
func course(m *model.Model, v history.Invariant, broken, held *history.Evaluation) string {
	isEarly := func(e history.Evaluation) bool {
		return e.IsBroken() && len(m.FaultsIn(model.Interval{Until: e.Ended})) == 0
	}
	early := "it failed before any fault"
	if len(m.PrecededBy) > 0 {
		early += " of this cycle"
	}
	text, from := "it never held", time.Duration(0)
	if held != nil {
		text, from = "it last held at "+clock(held.Began), held.Began
	}
	if isEarly(*broken) || held == nil && slices.ContainsFunc(v.Evaluations, isEarly) {
		return text + ", and " + early
	}
	faults, label := m.FaultsIn(model.Interval{From: from, Until: broken.Ended}), "faults since then"
	if len(faults) == 0 {
		faults, label = m.FaultsIn(model.Interval{Until: broken.Ended}), "no fault since then, but before"
	}
	return fmt.Sprintf("%s; %s: %s", text, label, nameFaults(m, faults))
}

// nameFaults lists the last few faults with their nodes.
func nameFaults(m *model.Model, faults []*history.FaultWindow) string {
	const most = 6
	var names []string
	for _, w := range faults[max(0, len(faults)-most):] {
		kind := faultexpr.Read(w.Fault).Kind
		names = append(names, strings.TrimSuffix(kind+" of "+m.Roles.Labels(w.Nodes), " of "))
	}
	if len(faults) > most {
		names = append(names, fmt.Sprintf("and %d earlier ones", len(faults)-most))
	}
	return cmp.Or(strings.Join(names, ", "), "none")
}

func clock(d time.Duration) string { return d.Round(time.Millisecond).String() }

func operationsAcceptedChecker() Checker {
	return Checker{
		Name:       "operations_accepted",
		Definition: "No operation of an application fails every time, even without a fault.",
		Family:     history.Applications,
		Check:      modeled(operationsAccepted),
		Decisive:   Decisive{Rank: 60},
	}
}

// minAttempts is the number of failures without a fault that chance does not explain.
const minAttempts = 10

// operationsAccepted keeps a mistake in an operation from passing for a test of it.
func operationsAccepted(m *model.Model) metrics.Finding {
	accepted, failures := map[string]bool{}, map[string]int{}
	for i := range m.Operations {
		op := &m.Operations[i]
		accepted[op.ID] = accepted[op.ID] || op.Outcome == history.OK
	}
	for i := range m.Operations {
		op := &m.Operations[i]
		if accepted[op.ID] || len(m.FaultsIn(model.Interval{From: op.Invoked, Until: op.Returned})) > 0 {
			continue
		}
		if failures[op.ID]++; failures[op.ID] == minAttempts {
			f := Inconclusive("the operation %s was never acknowledged: status %d: %s", clip.Line(op.ID, maxName), op.Code, clip.Line(op.Error, maxKey))
			return withOperations(f, m.History, []*history.Operation{op})
		}
	}
	return Pass()
}
