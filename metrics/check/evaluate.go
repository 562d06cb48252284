package check

import (
	"cmp"
	"slices"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// Evaluate is EvaluateWith for the built-in checkers.
func Evaluate(h *history.History) (metrics.Verdict, []metrics.Finding) { return EvaluateWith(All(), h) }

// EvaluateWith returns the verdict of a cycle and all findings. It runs the built-in checkers of the history's family, and then
// the others that h.Checkers names, the invariants and the drivers.
// The list cannot remove or replace a built-in checker. A checker that it lacks gives an
// inconclusive finding. After a problem of the host the verdict is an error, and the other findings do not count.
func EvaluateWith(checkers []Checker, h *history.History) (metrics.Verdict, []metrics.Finding) {
	e := newEvaluator(h, checkers...)
	names := Names(e.builtins, h.Expectations.Family)
	if len(h.Assertions) > 0 {
		names = append(names, e.builtins[position(All(), assertionsCheck)].Name)
	}
	if slices.ContainsFunc(h.ResponseChecks, func(c history.ResponseCheck) bool { return c.Always }) {
		names = append(names, e.builtins[position(All(), wrongResponsesCheck)].Name)
	}
	if d := h.Database; d != nil && (d.IsGuaranteed || d.IsJudged) {
		names = append(names, e.builtins[position(All(), allOrNothingCheck)].Name)
	}
	if h.Providers != nil {
		names = append(names, e.builtins[position(All(), duplicatesCheck)].Name)
	}
	for _, name := range h.Checkers {
		isInvariant := slices.ContainsFunc(h.Invariants, func(v history.Invariant) bool { return v.Name == name })
		hasGivenWay := isInvariant && slices.Contains(names, builtinPrefix+name)
		if !slices.Contains(names, name) && !hasGivenWay {
			names = append(names, name)
		}
	}
	findings := make([]metrics.Finding, len(names))
	for i, name := range names {
		if j := position(e.known, name); j >= 0 {
			findings[i] = e.run(e.known[j])
			if j < len(e.builtins) {
				findings[i].SeenMS = seenAt(e.known[j], e.cycle.History, findings[i])
			}
		} else {
			findings[i] = e.finish(Missing(name))
		}
	}
	for _, v := range h.Invariants {
		findings = append(findings, e.run(invariantChecker(v)))
	}
	for _, d := range h.Drivers {
		findings = append(findings, e.finish(judgeDriver(Shared(e.cycle, model.New), d)))
	}
	if h.Suite != nil {
		findings = append(findings, e.finish(judgeSuite(h.Suite)))
	}
	blameUnrecognizedMisses(h, findings)
	blameSingleNode(h, findings)
	blameStop(h, findings)
	addHints(h, findings)
	addAdvice(h, findings)
	return metrics.MergeFindings(findings), findings
}

// Evaluate returns the finding that EvaluateWith gets from this checker, without a hint or the earliest SeenMS, and runs no other one.
func (c Checker) Evaluate(h *history.History) metrics.Finding {
	e := newEvaluator(h, c)
	return e.run(e.known[len(e.builtins)])
}

// Missing returns the finding of a checker that a campaign used and that this program lacks.
func Missing(name string) metrics.Finding {
	name = clip.Line(name, maxName)
	f := Inconclusive("this program lacks the checker %s: use the program that ran the campaign, or put chaosctl-check-%s in the PATH or in --plugins", name, name)
	f.Checker = name
	return f
}

func position(checkers []Checker, name string) int {
	return slices.IndexFunc(checkers, func(c Checker) bool { return c.Name == name })
}

// evaluator runs checkers on one history. Built-in checkers share nothing with the others.
type evaluator struct {
	builtins    []Checker
	known       []Checker // the built-in ones, and then the others
	cycle       *Cycle    // of the built-in checkers
	whole       *Cycle    // also has what damaged files excuse
	foreignMemo *memo
	onlyGating  string // the checker whose finding makes all others unreliable, if there is one
}

func newEvaluator(h *history.History, others ...Checker) *evaluator {
	inUse := slices.Clone(h.Checkers)
	for _, v := range h.Invariants { // a built-in checker gives way to an invariant too
		inUse = append(inUse, builtinPrefix+v.Name)
	}
	known := givingWay(append(All(), others...), inUse)
	cycle := &Cycle{History: h.WithoutDamage()}
	return &evaluator{
		builtins: known[:len(known)-len(others)], known: known,
		cycle: cycle, whole: &Cycle{History: h}, foreignMemo: newMemo(func() *history.History { return deepCopy(cycle.History) }),
		onlyGating: onlyGating(cycle),
	}
}

func onlyGating(cycle *Cycle) string {
	switch {
	case host(cycle).Verdict == metrics.Error:
		return metrics.HostCheck
	case model.ExternalExit(cycle.History) != nil:
		return metrics.AssumptionsCheck
	}
	return ""
}

func (e *evaluator) run(c Checker) metrics.Finding {
	builtin := position(e.builtins, c.Name)
	if builtin >= 0 {
		c = e.builtins[builtin]
	}
	var f metrics.Finding
	switch family := e.cycle.Expectations.WorkloadFamily(); {
	case !c.judges(family) && (builtin < 0 || e.cycle.Suite == nil): // the calls of a suite are compared like operations
		f = Inconclusive("the checker judges workloads of the family %q, not %q", c.Family, family)
	case builtin >= 0 && c.Family == history.Rows && len(e.cycle.Unlisted) > 0:
		f = NotTested("the lists of the nodes are incomplete")
	case c.Name == corruptionServedCheck:
		f = c.Check(e.whole)
	case builtin >= 0:
		if f = c.Check(e.cycle); c.Family != "" && f.Verdict == metrics.Inconclusive && f.Gating && e.cycle.HasLostAllCopies() {
			f = lostAllCopies(e.cycle.History)
		}
	default:
		f = runForeign(c, e.cycle.History, e.foreignMemo)
	}
	f.Checker, f.Guarantee = clip.Line(c.Name, maxName), clip.Line(cmp.Or(f.Guarantee, c.Guarantee), maxName)
	f = named(f, cmp.Or(c.Title, "The check "+f.Checker+" fails"), cmp.Or(c.Signature, metrics.Signature("check: "+f.Checker)))
	if f.Rank = 0; f.Verdict != metrics.Pass && (f.Gating || f.Verdict == metrics.Fail) {
		f.Rank = c.Decisive.Rank
	}
	return e.finish(f)
}

func (e *evaluator) finish(f metrics.Finding) metrics.Finding {
	if e.onlyGating != "" {
		f.Gating = f.Checker == e.onlyGating
	}
	return f
}
