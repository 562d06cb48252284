package evaluation

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
)

// cycleHistory is a stored history and the record that it gives.
type cycleHistory struct {
	file        string         // without its folder
	record      metrics.Record // if the history was not evaluated, it only identifies the cycle
	checkers    []string       // that it names
	isEvaluated bool
	mayLoseData bool // its guarantees or its faults allow that on some nodes
	hasRecord   bool // among those of the run
	err         error
}

// readPerEvaluated is how many histories of a long campaign are read for each one that is evaluated.
const readPerEvaluated = 10

// readHistories reads and evaluates as many histories as the options allow.
func (e *evaluator) readHistories(files []string) {
	mustEvaluate := func(int) bool { return true }
	if limit := e.options.MaxHistories; limit > 0 && len(files) > limit {
		e.unread = len(files) - limit
		e.Skipped = e.unread
		files = spread(files, limit)
		mustEvaluate = func(i int) bool { return i%readPerEvaluated == readPerEvaluated-1 }
	}
	for first := 0; first < len(files); {
		batch := make([]*cycleHistory, batchSize(files[first:]))
		inParallel(len(batch), func(i int) {
			if mustEvaluate(first + i) {
				batch[i] = e.evaluateHistory(files[first+i])
			} else {
				batch[i] = identifyHistory(files[first+i])
			}
		})
		for _, h := range batch {
			e.addHistory(h)
		}
		first += len(batch)
	}
}

// spread returns a number of files at equal distances, with the first one.
func spread(files []string, n int) []string {
	chosen := make([]string, n)
	for i := range chosen {
		chosen[i] = files[i*len(files)/n]
	}
	return chosen
}

// Limits for the histories that are in memory at a time. Evaluating one needs up to 20 times the size of its file.
const (
	maxBatch      = 64
	maxBatchBytes = 8 << 20
)

// batchSize returns how many files to read next. There is at least one.
func batchSize(files []string) int {
	bytes := int64(0)
	for i, file := range files {
		if info, err := os.Stat(file); err == nil { // else reading it fails
			bytes += info.Size()
		}
		if i > 0 && (i == maxBatch || bytes > maxBatchBytes) {
			return i
		}
	}
	return len(files)
}

// inParallel calls a function with the numbers below n, on all processors.
func inParallel(n int, do func(i int)) {
	workers := runtime.GOMAXPROCS(0)
	var running sync.WaitGroup
	for worker := range workers {
		running.Go(func() {
			for i := worker; i < n; i += workers {
				do(i)
			}
		})
	}
	running.Wait()
}

func (e *evaluator) evaluateHistory(path string) *cycleHistory {
	info, h, err := reports.ReadHistory(path)
	if err != nil {
		return &cycleHistory{err: err}
	}
	verdict, findings := e.judge.History(&h, nil)
	newRecord := metrics.NewRecord
	if !e.needsHistograms() {
		newRecord = metrics.NewRecordWithoutHistograms
	}
	return &cycleHistory{
		file: filepath.Base(path), record: newRecord(info, &h, verdict, findings), checkers: h.Checkers, isEvaluated: true,
		mayLoseData: h.Expectations.Guarantees.Unsynced || slices.ContainsFunc(h.FaultWindows, func(w history.FaultWindow) bool { return w.Disk != history.DiskIntact }),
	}
}

// identifyHistory also finds damage.
func identifyHistory(path string) *cycleHistory {
	info, err := reports.ReadHistoryInfo(path)
	return &cycleHistory{file: filepath.Base(path), err: err, record: metrics.Record{
		Campaign: info.Campaign, Seed: info.Seed, Fault: info.Fault, FaultSpec: info.FaultSpec, Cycle: info.Cycle,
	}}
}

func (e *evaluator) addHistory(h *cycleHistory) {
	if h.err != nil {
		e.addDifference(metrics.HistoryUnreadable, metrics.Record{}, "%v", h.err)
		return
	}
	id := idOf(h.record)
	if e.byCycle[id] != nil {
		e.addDifference(metrics.EvidenceDiffers, h.record, "%s is a second history of this cycle and is ignored", h.file)
		return
	}
	e.judge.Require(h.checkers)
	e.byCycle[id], h.checkers = h, nil
	e.histories = append(e.histories, h)
	if h.isEvaluated {
		e.Histories++
	} else {
		e.Skipped++
	}
}

// addCyclesWithoutRecord adds the cycles that have only a history.
func (e *evaluator) addCyclesWithoutRecord() {
	for _, h := range e.histories {
		if h.hasRecord {
			continue
		}
		e.addDifference(metrics.RecordMissing, h.record, "%s has no record", h.file)
		if !h.isEvaluated {
			h.record.Verdict = metrics.Inconclusive
			h.record.Findings = []metrics.Finding{{
				Checker: metrics.StoredRecordCheck, Verdict: metrics.Inconclusive, Gating: true, Reason: "the record is missing and the history was not evaluated",
			}}
		}
		e.add(h.record.Verdict, h.record, e.stored.Facts.Known)
	}
}
