package reports

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// ErrNoCycle means that a run has no history of a selected cycle.
var ErrNoCycle = errors.New("has no history of such a cycle")

// CycleSelector selects cycles of a run. Its zero value selects all.
type CycleSelector struct {
	Cycle  int
	Faults []string // names or schedules, any of which may match
}

func (s CycleSelector) matches(cycle int, fault, schedule string) bool {
	return (s.Cycle == 0 || s.Cycle == cycle) &&
		(len(s.Faults) == 0 || slices.Contains(s.Faults, fault) || slices.Contains(s.Faults, schedule))
}

// The folders of a campaign that have one folder for each of some cycles.
const (
	LogsFolder     = "logs"
	NodeDataFolder = "node-data" // it is never published
)

// CycleFolder returns the name of a cycle within LogsFolder and NodeDataFolder, or "" if it has no history.
func CycleFolder(run, schedule string, cycle int) string {
	files, _ := HistoryFiles(run) // then there is no history
	for _, file := range files {
		if _, number := splitHistoryName(file); number != cycle {
			continue
		}
		if info, err := ReadHistoryInfo(file); err == nil && info.FaultSpec == schedule {
			return strings.TrimSuffix(filepath.Base(file), historySuffix)
		}
	}
	return ""
}

// ReadCycle reads the history of a selected cycle: the example of the first failure according to the records, else the first one that
// did not pass, else the first one.
func ReadCycle(run string, s CycleSelector) (history.CycleInfo, history.History, error) {
	stored, err := ReadRun(run)
	if err != nil {
		return history.CycleInfo{}, history.History{}, err
	}
	files, err := HistoryFiles(run)
	if err != nil {
		return history.CycleInfo{}, history.History{}, err
	}
	candidates := each.Filter(stored.Records, func(r metrics.Record) bool { return s.matches(r.Cycle, r.Fault, r.FaultSpec) })
	example := firstExample(candidates)
	slices.SortStableFunc(candidates, func(a, b metrics.Record) int { return urgency(b, example) - urgency(a, example) })
	for _, r := range candidates {
		exact := CycleSelector{r.Cycle, []string{r.FaultSpec}}
		if info, h, err := findHistory(files, exact); !errors.Is(err, ErrNoCycle) {
			return info, h, err
		}
	}
	info, h, err := findHistory(files, s) // a cycle without a record
	if err != nil {
		err = fmt.Errorf("%s %w", run, err)
	}
	return info, h, err
}

// firstExample returns the first failure of some cycles, or the zero value.
func firstExample(records []metrics.Record) metrics.Failure {
	var failed metrics.SummaryBuilder
	for _, r := range records {
		if r.Verdict == metrics.Fail {
			failed.Add(r)
		}
	}
	return append(failed.Summary(metrics.CampaignInfo{}).Failures, metrics.Failure{})[0]
}

func urgency(r metrics.Record, example metrics.Failure) int {
	bonus := 0
	if r.Cycle == example.Cycle && r.FaultSpec == example.Schedule {
		bonus = 1
	}
	switch {
	case r.Verdict == metrics.Pass:
		return 0
	case metrics.HasOnlyKnownFailures(r):
		return 1 + bonus
	case r.Verdict == metrics.Fail:
		return 4 + bonus
	}
	return 3
}

// findHistory reads only the files whose name has the cycle.
func findHistory(files []string, s CycleSelector) (history.CycleInfo, history.History, error) {
	for _, file := range files {
		if _, cycle := splitHistoryName(file); s.Cycle != 0 && cycle != s.Cycle {
			continue
		}
		info, h, err := ReadHistory(file)
		if err != nil || s.matches(info.Cycle, info.Fault, info.FaultSpec) {
			return info, h, err
		}
	}
	return history.CycleInfo{}, history.History{}, ErrNoCycle
}
