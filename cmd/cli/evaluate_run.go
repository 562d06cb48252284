package cli

import (
	"os"

	"chaosctl/metrics"
	"chaosctl/reports/evaluation"
	"chaosctl/runner/tools/crashcommand"
	"chaosctl/runner/tools/crashpoints"
)

// evaluatedRun is a stored run with the verdict of all its files.
type evaluatedRun struct {
	evaluation.Result
	records []metrics.Record // as evaluated again
}

// evaluateRun returns an error only if the run does not exist. Damaged files are reasons of its summary.
func (env Env) evaluateRun(path string, o evaluation.Options) (evaluatedRun, error) {
	if _, err := os.Stat(path); err != nil {
		return evaluatedRun{}, err
	}
	if stored, isUnfinished := crashcommand.OpenUnfinished(path); isUnfinished {
		return unfinishedRun(path, stored.Summarize(), stored.Records()), nil
	}
	if stored, isUnfinished := crashpoints.OpenUnfinished(path); isUnfinished {
		return unfinishedRun(path, stored.Summarize(), stored.Records()), nil
	}
	var records []metrics.Record
	o.Checkers = env.Registry.Checkers
	o.Handle = func(_ metrics.Verdict, r metrics.Record) { records = append(records, r) }
	_, result := evaluation.Verify(path, o)
	return evaluatedRun{Result: result, records: records}, nil
}

// unfinishedRun returns the result of a sweep that has only its journal.
func unfinishedRun(path string, summary metrics.Summary, records []metrics.Record) evaluatedRun {
	return evaluatedRun{Result: evaluation.Result{Run: path, Differences: []metrics.Difference{}, Summary: summary}, records: records}
}
