package cycle

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// lateCopies is a store in which node 0 has a new row, and the others get it after a while.
type lateCopies struct {
	copied time.Time
}

func (s lateCopies) read(_ context.Context, n cluster.NodeConfig, _ string) (load.Reading, error) {
	if n.Index > 0 && time.Now().Before(s.copied) {
		return load.Reading{}, nil
	}
	return load.Reading{Rows: []history.Row{{Key: "late", Hash: "v"}}}, nil
}

// A write that takes effect after the nodes have settled is no lasting difference.
func TestFinalReadWaitsForCopies(t *testing.T) {
	for name, test := range map[string]struct {
		hasAgreed bool
		copied    time.Duration
		wantEqual bool
		wantTime  time.Duration // at most
	}{
		"already equal":                     {true, 0, true, 0},
		"equal soon":                        {true, 150 * time.Millisecond, true, time.Second},
		"never equal":                       {true, time.Hour, false, 10*time.Second + wait.MaxPollInterval},
		"different since the last settling": {false, 150 * time.Millisecond, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				c := onFakeCluster(Settings{Nodes: 3, SettleTimeout: 10 * time.Second})
				c.load.workload = load.Workload{Read: lateCopies{copied: start.Add(test.copied)}.read}
				c.settler.hasAgreed = test.hasAgreed
				if err := c.finalRead(t.Context()); err != nil {
					t.Fatal(err)
				}
				final := c.rec.history.LastObservationsAt(history.AtFinal)
				if len(final) != 3 || load.Equal(final) != test.wantEqual {
					t.Errorf("the final readings are %+v, want equal ones: %v", final, test.wantEqual)
				}
				if took := time.Since(start); took > test.wantTime {
					t.Errorf("it took %v, want at most %v", took, test.wantTime)
				}
			})
		})
	}
}
