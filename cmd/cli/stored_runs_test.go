package cli_test

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/reports"
)

var update = flag.Bool("update", false, "rewrite the stored runs in testdata")

// storedRun is a run whose records all claim a pass. Its histories may prove otherwise.
type storedRun struct {
	cycles  []*history.History
	verdict metrics.Verdict // that the histories prove
}

// storedRuns returns a healthy run and runs that must not pass.
func storedRuns() map[string]storedRun {
	return map[string]storedRun{
		"healthy":       {[]*history.History{partitionCycle(1, nil), partitionCycle(2, nil)}, metrics.Pass},
		"page20":        {[]*history.History{partitionCycle(1, firstPage)}, metrics.Fail},
		"masked":        {masked(), metrics.Fail},
		"nothing-acked": {[]*history.History{partitionCycle(1, refused)}, metrics.Inconclusive},
		"all-timeouts":  {[]*history.History{partitionCycle(1, timedOut)}, metrics.Inconclusive},
	}
}

const ms = time.Millisecond

// partitionCycle returns a cycle in which node 0 was cut off from 200 ms to 700 ms. Of 100 writes by 10
// clients, 20 began and ended during the partition. Every node holds every write.
func partitionCycle(cycle int, change func(h *history.History)) *history.History {
	h := &history.History{
		Expectations: history.Expectations{
			Nodes: 3, Quorum: 2, Writes: 100, Threshold: 0.995, SettleLimit: 10 * time.Second, MinContained: 8,
			Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true},
		},
		Namespace: fmt.Sprintf("chaos-c%d", cycle),
		FaultWindows: []history.FaultWindow{{
			ID: fmt.Sprintf("f-%04d", cycle), Fault: "partition(nodes=primary,direction=both,for=500ms)", Nodes: []int{0}, Isolated: []int{0},
			Planned: 500 * ms, InjectStarted: 197 * ms, ActiveFrom: 200 * ms, HealStarted: 700 * ms, Healed: 703 * ms,
			Effective: true, Facts: map[string]int64{"packets_dropped": 41},
		}},
		Stages: []history.StageInterval{{Name: "load", Began: 10 * ms, Ended: 800 * ms}, {Name: "final_read", Began: 810 * ms, Ended: 830 * ms}},
	}
	for i := range 100 {
		key := fmt.Sprintf("c%d-w%d", cycle, i)
		begin := time.Duration(10+7*(i/10))*ms + time.Duration(i%10)*ms/10
		op := history.Operation{
			Index: i, Process: i % 10, Key: key, Hash: history.ContentHash(key), ID: "id-" + key, Acks: 2,
			Invoked: begin, Sent: begin + ms, Returned: begin + 5*ms, Outcome: history.OK, Code: 201,
		}
		if i >= 80 { // during the partition, on the side with a quorum
			op.Node = 1
			op.Invoked, op.Sent, op.Returned = op.Invoked+300*ms, op.Sent+300*ms, op.Returned+300*ms
		}
		h.Operations = append(h.Operations, op)
	}
	for _, o := range []struct {
		stage history.Stage
		at    time.Duration
	}{{history.AtStart, 2 * ms}, {history.AtSettleA, 805 * ms}, {history.AtFinal, 815 * ms}} {
		for node := range 3 {
			observation := history.Observation{
				Node: node, Stage: o.stage, Began: o.at, Ended: o.at + 3*ms, Rows: []history.Row{}, Pages: 1, PageSize: 200,
			}
			if o.stage != history.AtStart {
				observation.Rows = rows(h.Operations)
			}
			h.Observations = append(h.Observations, observation)
		}
	}
	if change != nil {
		change(h)
	}
	return h
}

func rows(operations []history.Operation) []history.Row {
	all := make([]history.Row, 0, len(operations))
	for _, op := range operations {
		all = append(all, history.Row{Key: op.Key, ID: op.ID, Hash: op.Hash})
	}
	return all
}

// firstPage makes every node show only 20 rows.
func firstPage(h *history.History) {
	changeRows(h, func(all []history.Row) []history.Row { return all[:20] })
	for i := range h.Observations {
		h.Observations[i].PageSize = 20
	}
}

func changeRows(h *history.History, change func(all []history.Row) []history.Row) {
	for i, o := range h.Observations {
		if o.Stage != history.AtStart {
			h.Observations[i].Rows = change(o.Rows)
		}
	}
}

// refused makes the server refuse every write.
func refused(h *history.History) {
	for i := range h.Operations {
		op := &h.Operations[i]
		op.Outcome, op.Code, op.ID, op.Acks = history.Refused, 400, "", 0
	}
	changeRows(h, func([]history.Row) []history.Row { return []history.Row{} })
}

// timedOut leaves every write without an answer.
func timedOut(h *history.History) {
	for i := range h.Operations {
		op := &h.Operations[i]
		op.Outcome, op.Code, op.ID, op.Acks, op.Error = history.Unknown, 0, "", 0, "timeout"
	}
}

// masked returns two cycles of 3 acknowledged writes each. The nodes show 6 rows and none, so the sums match.
func masked() []*history.History {
	three := func(cycle int) *history.History {
		return partitionCycle(cycle, func(h *history.History) {
			h.Operations = slices.Concat(h.Operations[:1], h.Operations[80:82])
			h.Expectations.Writes, h.Expectations.MinContained = 3, 2
			for i := range h.Operations {
				h.Operations[i].Index = i
			}
			changeRows(h, func([]history.Row) []history.Row { return rows(h.Operations) })
		})
	}
	first, second := three(1), three(2)
	changeRows(first, func(all []history.Row) []history.Row { return slices.Concat(all, rows(second.Operations)) })
	changeRows(second, func([]history.Row) []history.Row { return []history.Row{} })
	return []*history.History{first, second}
}

func cycleInfo(run string, cycle int) history.CycleInfo {
	return history.CycleInfo{
		Campaign: run, Cycle: cycle, Seed: "5f3a", Attempts: 1, Fault: "partition",
		FaultSpec: "partition(nodes=primary,direction=both,for=500ms)", Duration: 830 * ms, QuorumTimeout: 200 * ms,
		StartedAt: time.Date(2026, 11, 25, 7, 0, cycle, 0, time.UTC),
	}
}

// write stores a run whose records and summary claim a pass.
func (s storedRun) write(t *testing.T, dir string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(os.RemoveAll(dir))
	must(os.MkdirAll(dir, 0o755))
	file, err := reports.OpenRecordFile(filepath.Join(dir, reports.RecordsFile))
	must(err)
	var records []metrics.Record
	for i, h := range s.cycles {
		info := cycleInfo(filepath.Base(dir), i+1)
		_, findings := check.Evaluate(h)
		for i := range findings {
			findings[i] = metrics.Finding{Checker: findings[i].Checker, Verdict: metrics.Pass, Gating: findings[i].Gating}
		}
		r := metrics.NewRecord(info, h, metrics.Pass, findings)
		r.LostAcked, r.Flags = []string{}, []string{}
		records = append(records, r)
		var encoded bytes.Buffer
		must(history.Encode(&encoded, info, h))
		must(reports.WriteHistory(dir, info.Fault, info.Cycle, encoded.Bytes()))
		must(file.Append(r))
	}
	must(file.Close())
	start := time.Date(2026, 11, 25, 7, 0, 0, 0, time.UTC)
	summary := metrics.Summarize(metrics.CampaignInfo{
		ID: filepath.Base(dir), StartedAt: start, EndedAt: start.Add(5 * time.Second), Planned: len(records), Faults: []string{"partition"},
		Config: map[string]any{"seed": "5f3a", "faults": []string{"partition"}, "cycles": len(records), "writes": 100},
	}, records)
	summary.Verdict, summary.OverallPass, summary.Reasons = metrics.Pass, true, []string{}
	must(reports.WriteSummary(dir, summary))
}

// TestStoredRuns compares the histories in testdata, which the scripts use, with the runs that this file
// defines. With -update it writes them.
func TestStoredRuns(t *testing.T) {
	t.Parallel()
	for name, run := range storedRuns() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join("testdata", "runs", name)
			if *update {
				run.write(t, dir)
			}
			files, err := reports.HistoryFiles(dir)
			if err != nil || len(files) != len(run.cycles) {
				t.Fatalf("%d histories, %v, want %d: write them with -update", len(files), err, len(run.cycles))
			}
			var verdicts []metrics.Verdict
			for i, file := range files {
				info, stored, err := reports.ReadHistory(file)
				if err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(cycleInfo(name, i+1), info, cmpopts.EquateEmpty()); diff != "" {
					t.Errorf("%s belongs to another cycle, write it with -update (-want +got):\n%s", file, diff)
				}
				storedVerdict, _ := check.Evaluate(&stored)
				if want, _ := check.Evaluate(run.cycles[i]); storedVerdict != want {
					t.Errorf("%s is %v, want %v: write it with -update", file, storedVerdict, want)
				}
				verdicts = append(verdicts, storedVerdict)
			}
			if got := metrics.Merge(verdicts...); got != run.verdict {
				t.Errorf("the histories are %v, want %v", got, run.verdict)
			}
		})
	}
}
