package checksystem

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/runner/cycle"
	"chaosctl/test/support/fakelab"
)

// connectedStore has a persistent client.
type connectedStore struct {
	*fakelab.Store
	hasFixedLeader, losesToken bool
	starts                     int    // of the client, on the current cluster
	dir                        string // of its first node
}

func (s *connectedStore) Connect(_ context.Context, nodes []cluster.NodeConfig, _ string) (func() error, error) {
	if nodes[0].Dir != s.dir {
		s.dir = nodes[0].Dir
		s.starts = 0
	}
	s.starts++
	return func() error { return nil }, nil
}

func (s *connectedStore) Write(ctx context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	if s.hasFixedLeader && n.Index != 0 || s.losesToken && s.starts > 1 {
		return cluster.WriteResult{Outcome: cluster.Refused, Code: 403}
	}
	return s.Store.Write(ctx, n, w)
}

func TestFailoverAndClientRestartAreTried(t *testing.T) {
	for name, test := range map[string]struct {
		store    connectedStore
		isManual bool
		last     Step
	}{
		"correct":        {connectedStore{}, false, Step{Name: "failover", OK: true, Details: "after the kill of node0"}},
		"a fixed leader": {connectedStore{hasFixedLeader: true}, false, Step{Name: "failover", OK: false, Details: "status 403"}},
		"no promise":     {connectedStore{hasFixedLeader: true}, true, Step{Name: "restart", OK: true, Details: "after its restart"}},
		"a lost token":   {connectedStore{losesToken: true}, false, Step{Name: "client", OK: false, Details: "status 403"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &test.store
			s.Store = &fakelab.Store{Lab: fakelab.New(), HasLeader: true}
			kind := s.Kind()
			kind.Open = func(system.Options) cluster.Server { return s }
			task := Task{Settings: cycle.Settings{Nodes: 3, Quorum: 2, SettleTimeout: time.Second}, DataDir: t.TempDir(), Progress: func(string) {}}
			task.Guarantees.ManualFailover = test.isManual
			var got Step
			err := task.run(t.Context(), registryOf(kind, s.Lab), func(result any) error {
				if step := result.(Step); step.Name != "profile" {
					got = step
				}
				return nil
			})
			if err != nil || got.Name != test.last.Name || got.OK != test.last.OK || !strings.Contains(got.Details, test.last.Details) {
				t.Errorf("%s: got %+v and %v, want %+v", name, got, err, test.last)
			}
		})
	}
}
