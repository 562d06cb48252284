package check

import (
	"slices"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// blameUnrecognizedMisses makes the violations inconclusive that rest on a read that cannot tell a missing key.
func blameUnrecognizedMisses(h *history.History, findings []metrics.Finding) {
	if h.UnrecognizedMiss == nil || !slices.ContainsFunc(findings, isViolation) {
		return
	}
	rest := newEvaluator(model.WithoutUnrecognizedMisses(h))
	for i, f := range findings {
		builtin := position(rest.builtins, f.Checker)
		if builtin < 0 || !isViolation(f) || isViolation(rest.run(rest.builtins[builtin])) {
			continue
		}
		findings[i] = Inconclusive("%s (%s)", model.MissAdvice, clip.Line(h.UnrecognizedMiss.Detail, maxError))
		findings[i].Checker = f.Checker
		findings[i].Guarantee = f.Guarantee
		findings[i].Rank = f.Rank
	}
}
