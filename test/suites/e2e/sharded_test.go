//go:build e2e

package e2e_test

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

const shardedStore = "testdata/sharded/store.yaml"

func TestShardedStorePassesOnAReusedCluster(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--system", absolute(t, shardedStore), "--fault", "none", "--workload", "mixed", "--cycles", "2", "--reuse", "2")
	r.wantStatus(t, 0)
	if f := finding(t, r.records(t)[1], metrics.EarlierKeysCheck); !f.Gating {
		t.Errorf("the keys of the first cycle were not read again: %+v", f)
	}
}

func TestShardedStoreWithTooFewCopiesFails(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--system", absolute(t, shardedStore), "--fault", "none", "--cycles", "1", "--set", "copies=1", "--settle-timeout", "1s")
	r.wantStatus(t, 1)
	if f := finding(t, r.records(t)[0], "under_replicated"); f.Verdict != metrics.Fail {
		t.Errorf("under_replicated: %+v", f)
	}
}
