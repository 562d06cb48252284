package campaign

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"chaosctl/metrics"
	"chaosctl/reports"
)

// dataKeeper removes the data of the failed cycles that are not the example of a failure. Only it sees the records of all shards.
type dataKeeper struct {
	dir      string // of the campaign
	failed   metrics.SummaryBuilder
	examples map[example]string // the folders of their data
	pinned   []example          // trials may make them examples
}

// example identifies a cycle.
type example struct {
	schedule string
	cycle    int
}

// newDataKeeper continues with the failures that a resumed campaign has stored.
func newDataKeeper(dir string) *dataKeeper {
	k := &dataKeeper{dir: dir, examples: map[example]string{}}
	if _, err := os.Stat(filepath.Join(dir, reports.NodeDataFolder)); err != nil {
		return k
	}
	for r, err := range reports.Records(dir) {
		if err == nil && r.Verdict == metrics.Fail {
			_ = k.add(r, reports.CycleFolder(dir, r.FaultSpec, r.Cycle)) // the next failure meets the error, too
		}
	}
	return k
}

// add takes a record, and the name of the folders of its cycle.
func (k *dataKeeper) add(r metrics.Record, name string) error {
	if r.Verdict != metrics.Fail || name == "" {
		return nil
	}
	k.failed.Add(r)
	k.examples[example{r.FaultSpec, r.Cycle}] = filepath.Join(k.dir, reports.NodeDataFolder, name)
	return k.keepOnly(k.failed.Summary(metrics.CampaignInfo{}).Failures)
}

// pin keeps the data of a cycle until the campaign ends.
func (k *dataKeeper) pin(r metrics.Record) {
	k.pinned = append(k.pinned, example{r.FaultSpec, r.Cycle})
}

// finish takes the failures of the result.
func (k *dataKeeper) finish(failures []metrics.Failure) error {
	if len(k.pinned) == 0 {
		return nil
	}
	k.pinned = nil
	return k.keepOnly(failures)
}

func (k *dataKeeper) keepOnly(failures []metrics.Failure) error {
	var errs []error
	for e, folder := range k.examples {
		isExample := slices.ContainsFunc(failures, func(f metrics.Failure) bool { return e == example{f.Schedule, f.Cycle} })
		if !isExample && !slices.Contains(k.pinned, e) {
			errs = append(errs, os.RemoveAll(folder))
			delete(k.examples, e)
		}
	}
	return errors.Join(errs...)
}
