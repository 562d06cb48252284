package checksystem

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster"
	"chaosctl/runner/cycle"
	"chaosctl/test/support/fakelab"
)

func TestPaginationIsFoundAtAnySpeed(t *testing.T) {
	for _, latency := range []time.Duration{time.Millisecond, 2 * time.Second} {
		for pageSize, want := range map[int]string{100: "read_all shows only 100 of 150 keys on node0: is it paginated?", 1000: ""} {
			synctest.Test(t, func(t *testing.T) {
				store := &fakelab.Store{Lab: fakelab.New(), Latency: latency}
				store.OnList = func(_ context.Context, _ *fakelab.Node, rows []cluster.Row) ([]cluster.Row, error) {
					return rows[:min(pageSize, len(rows))], nil
				}
				r := registryOf(store.Kind(), store.Lab)
				task := Task{Settings: cycle.Settings{Nodes: 3, Quorum: 2, SettleTimeout: 10 * time.Second}, DataDir: t.TempDir(), Progress: func(string) {}}
				failures := ""
				err := task.run(t.Context(), r, func(result any) error {
					if s := result.(Step); !s.OK {
						failures += s.Details
					}
					return nil
				})
				if err != nil || !strings.HasPrefix(failures, want) || want == "" && failures != "" {
					t.Errorf("pages of %d after %v: %q, %v; want %q", pageSize, latency, failures, err, want)
				}
			})
		}
	}
}
