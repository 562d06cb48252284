package reports_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"chaosctl/metrics"
)

var update = flag.Bool("update", false, "rewrite the golden files")

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// golden compares text with a file in testdata.
func golden(t *testing.T, name string, got []byte) {
	t.Helper()
	file := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(file, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	diff(t, string(want), string(got))
}

func diff(t *testing.T, want, got any) {
	t.Helper()
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
}

// record returns a record of a cycle that passed.
func record(fault string, cycle int) metrics.Record {
	return metrics.Record{
		Cycle: cycle, Fault: fault, FaultSpec: fault + "(for=500ms)", Writes: 100, OK: 97, QuorumNotMet: 2, Fail: 1,
		CountNode0: new(100), CountNode1: new(99), CountNode2: new(98), ConvergenceBound: new(1.0),
		Schema: metrics.Schema, Verdict: metrics.Pass, Acked: 97, LostAcked: []string{},
		ConvergeMS:    map[string]*float64{"node0": new(3.5), "node1": new(float64(cycle * 40))},
		FaultCoverage: &metrics.FaultCoverage{Contained: 8 + cycle, MidWrite: 1},
		Findings:      []metrics.Finding{{Checker: "acked_lost", Guarantee: "durable", Verdict: metrics.Pass, Gating: true}},
	}
}

// summary summarizes four cycles of two faults. The function can change each record.
func summary(change func(fault string, r *metrics.Record)) metrics.Summary {
	var records []metrics.Record
	faults := []string{"kill_primary_mid_write", "partition"}
	for _, fault := range faults {
		for cycle := range 4 {
			r := record(fault, cycle+1)
			change(fault, &r)
			records = append(records, r)
		}
	}
	start := time.Date(2026, 11, 23, 7, 0, 0, 0, time.UTC)
	return metrics.Summarize(metrics.CampaignInfo{
		ID: "v0-r1", StartedAt: start, EndedAt: start.Add(83 * time.Second), Planned: 8, Faults: faults, Config: map[string]any{"seed": "9f3c"},
	}, records)
}

func unchanged(string, *metrics.Record) {}

// failing makes cycle 3 of partition lose writes and cycle 2 inconclusive. It adds a failed check that
// does not gate.
func failing(fault string, r *metrics.Record) {
	if fault != "partition" {
		return
	}
	switch r.Cycle {
	case 2:
		r.Verdict = metrics.Inconclusive
		r.Findings = append(r.Findings, metrics.Finding{
			Checker: "fault_effect", Verdict: metrics.Inconclusive, Gating: true, Reason: "no packet was dropped",
		})
	case 3:
		r.Verdict, r.ConvergenceBound = metrics.Fail, new(0.9999)
		r.ConvergeMS["node1"] = nil
		var keys []string
		for i := range metrics.MaxKeys {
			keys = append(keys, fmt.Sprintf("c3-w%d", i))
		}
		r.LostAcked = keys
		r.Findings = []metrics.Finding{
			{
				Checker: "acked_lost", Verdict: metrics.Fail, Gating: true, Reason: "23 of 97 acknowledged writes are on no node",
				Guarantee: "durable", Signature: "data loss", Title: "Acknowledged writes are lost",
				Keys: keys, Numbers: map[string]float64{"keys": 23},
			},
			{
				Checker: "catches_up", Verdict: metrics.Fail, Reason: "1 write is not on all nodes\x1b[2J", Keys: []string{"c3-w0"},
				Guarantee: "catches-up", Numbers: map[string]float64{"keys": 1},
			},
			{Checker: "crash_durability", Guarantee: "durable", Verdict: metrics.Inconclusive, Reason: "no node was killed"},
		}
	}
}
