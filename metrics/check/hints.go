package check

import (
	"net/http"
	"slices"
	"strings"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// addHints judges a cycle that did not pass again, as if its description made the statements that it lacks. A hint would mislead if
// data is lost or wrong in any case.
func addHints(h *history.History, findings []metrics.Finding) {
	isProblem := func(f metrics.Finding) bool { return f.Gating && f.Verdict != metrics.Pass }
	if len(h.Unstated) == 0 || h.Interrupted || !slices.ContainsFunc(findings, isProblem) {
		return
	}
	withAll, explained := newEvaluator(model.Assuming(h, h.Unstated...)), map[int]Checker{}
	for i, f := range findings {
		c, isBuiltin := Find(nil, f.Checker)
		if !isBuiltin || !isProblem(f) || f.Checker == metrics.FaultCoverageCheck || f.Verdict != metrics.MergeFindings(findings) {
			continue
		}
		if again := withAll.run(c); !isProblem(again) {
			explained[i] = c
		} else if isViolation(again) && c.Family != "" {
			return
		}
	}
	addRestartHint(h, findings)
	for _, statement := range h.Unstated {
		if !model.IsPlausible(h, statement) {
			continue
		}
		e := newEvaluator(model.Assuming(h, statement))
		for i, c := range explained {
			if !isProblem(e.run(c)) {
				findings[i].Hint = strings.TrimPrefix(findings[i].Hint+"; "+model.Advice(statement), "; ")
			}
		}
	}
}

// addRestartHint cannot judge the cycle again, because its statement would have added a restart.
func addRestartHint(h *history.History, findings []metrics.Finding) {
	i := slices.IndexFunc(findings, func(f metrics.Finding) bool { return f.Checker == metrics.RecoveryTimeCheck && isViolation(f) })
	if i >= 0 && slices.Contains(h.Unstated, model.RestartAfterDiskError) && model.RefusesSinceDiskError(model.New(h)) {
		findings[i].Hint = model.Advice(model.RestartAfterDiskError)
	}
}

// addAdvice makes the advice of the adapter the hint of one finding that has decided against the cycle.
func addAdvice(h *history.History, findings []metrics.Finding) {
	verdict := metrics.MergeFindings(findings)
	if h.Advice == "" || h.Interrupted || verdict == metrics.Pass || !mayObject(h) {
		return
	}
	unrelated := []string{metrics.HostCheck, metrics.FaultEffectCheck, metrics.FaultCoverageCheck}
	for i, f := range findings {
		if f.Gating && f.Verdict == verdict && !slices.Contains(unrelated, f.Checker) {
			findings[i].Hint = strings.TrimPrefix(f.Hint+"; "+clip.Line(h.Advice, maxError), "; ")
			return
		}
	}
}

// mayObject reports whether the service may have objected to its clients: it refused or redirected one, or it failed without a fault.
func mayObject(h *history.History) bool {
	isObjection := func(op history.Operation) bool {
		return op.Outcome != history.OK && op.Code >= http.StatusMultipleChoices && op.Code < http.StatusInternalServerError
	}
	hasFault := slices.ContainsFunc(h.FaultWindows, func(w history.FaultWindow) bool { return w.InjectStarted != history.Never })
	return !hasFault || slices.ContainsFunc(h.Operations, isObjection)
}
