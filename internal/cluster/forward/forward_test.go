package forward_test

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/cluster/forward"
)

func TestPortIsOpenOnlyWhileTheNodeListens(t *testing.T) {
	var listens atomic.Bool
	f, err := forward.Start([]int{80}, func(context.Context) map[int]forward.Route {
		if !listens.Load() {
			return nil
		}
		return map[int]forward.Route{80: func(context.Context, *net.TCPConn) error { return nil }}
	})
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	connect := func(ctx context.Context) error { return cluster.CheckListening(ctx, f.Address(80).String()) }
	for range 2 {
		if err := connect(ctx); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Fatalf("while the node is down: %v", err)
		}
		listens.Store(true)
		if err := cluster.Await(ctx, time.Millisecond, connect); err != nil {
			t.Fatal(err)
		}
		listens.Store(false)
		f.Reset()
	}
}
