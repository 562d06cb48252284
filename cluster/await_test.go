package cluster_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"chaosctl/cluster"
)

func TestAwaitOutput(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	wrote, checks := make(chan struct{}, 1), 0
	err := cluster.AwaitOutput(ctx, cluster.NodeConfig{Wrote: wrote}, time.Hour, func(context.Context) error {
		if checks++; checks == 3 {
			return nil
		}
		wrote <- struct{}{}
		return errors.New("not ready")
	})
	if err != nil || checks != 3 {
		t.Errorf("%d checks, %v", checks, err)
	}
}
