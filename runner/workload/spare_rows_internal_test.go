package workload

import (
	"context"
	"net/http"
	"testing"

	"chaosctl/cluster"
)

// lonelyDeleter removes a row even if it cannot acknowledge that.
type lonelyDeleter struct {
	cluster.System
	rows      map[string]bool
	hasQuorum bool
}

func (d *lonelyDeleter) Write(_ context.Context, _ cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	d.rows[w.Key] = true
	return cluster.WriteResult{Outcome: cluster.Acknowledged, ID: w.Key}
}

func (d *lonelyDeleter) Delete(_ context.Context, _ cluster.NodeConfig, row cluster.Deletion) cluster.WriteResult {
	if !d.rows[row.ID] {
		return cluster.WriteResult{Outcome: cluster.Refused, NotFound: true}
	}
	delete(d.rows, row.ID)
	if !d.hasQuorum {
		return cluster.WriteResult{Code: http.StatusServiceUnavailable, QuorumNotMet: true}
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged}
}

func TestFailedDeleteDoesNotServeItsRetry(t *testing.T) {
	service := &lonelyDeleter{rows: map[string]bool{}}
	spare := &spareRows{system: service, nodes: make([]cluster.NodeConfig, 1), byNode: map[int]spareRow{}}
	spare.create(t.Context(), 0, "spare")
	for try := range 3 {
		if got := spare.delete(t.Context(), 0); !got.QuorumNotMet {
			t.Fatalf("attempt %d: got %+v", try, got)
		}
	}
	service.hasQuorum = true
	if got := spare.delete(t.Context(), 0); got.Outcome != cluster.Acknowledged || len(service.rows) > 0 {
		t.Errorf("after the recovery: got %+v, and the rows %v", got, service.rows)
	}
}
