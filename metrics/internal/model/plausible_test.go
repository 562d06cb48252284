package model_test

import (
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func TestStatementsThatSuitASingleNode(t *testing.T) {
	h := &history.History{Expectations: history.Expectations{Nodes: 1}}
	if model.IsPlausible(h, "needs_peers") || !model.IsPlausible(h, "stale_reads") {
		t.Error("it may show its writes late, but has no peers")
	}
	h.FaultWindows = []history.FaultWindow{{DiskFailed: true}}
	if model.IsPlausible(h, "stale_reads") {
		t.Error("a loss after a disk error is taken for a late read")
	}
}
