package cli

import (
	"os"

	"chaosctl/metrics"
	"chaosctl/reports/evaluation"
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
	var records []metrics.Record
	o.Checkers = env.Registry.Checkers
	o.Handle = func(_ metrics.Verdict, r metrics.Record) { records = append(records, r) }
	_, result := evaluation.Verify(path, o)
	return evaluatedRun{Result: result, records: records}, nil
}
