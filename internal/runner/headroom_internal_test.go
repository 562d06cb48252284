package runner

import (
	"testing"
	"time"
)

func TestHeadroom(t *testing.T) {
	var h headroom
	now, busy := time.Now(), 0.0
	for i, step := range []struct {
		load    float64 // of two processors
		running int
		want    bool
	}{{0, 2, false}, {0.5, 2, true}, {0.5, 2 * maxClustersPerCore, false}, {2, 3, false}, {0, 3, false}, {0, 3, true}} {
		now, busy = now.Add(time.Second), busy+step.load
		if got := h.update(now, busy, step.running, 2); got != step.want {
			t.Errorf("step %d: %+v admits a cluster: %v", i, step, got)
		}
	}
}
