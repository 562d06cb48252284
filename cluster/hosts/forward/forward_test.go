package forward_test

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/forward"
	"chaosctl/test/support/needs"
	"chaosctl/test/support/otheruser"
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

func TestPortAdmitsNoOtherUser(t *testing.T) {
	needs.Root(t)
	f, err := forward.Start([]int{80}, func(context.Context) map[int]forward.Route {
		return map[int]forward.Route{80: func(_ context.Context, conn *net.TCPConn) error {
			_, err := io.WriteString(conn, "hello")
			return err
		}}
	})
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	greeting := func(conn net.Conn, err error) string {
		if err != nil {
			return ""
		}
		defer conn.Close()
		text, _ := io.ReadAll(conn)
		return string(text)
	}
	address := f.Address(80).String()
	if got := greeting(otheruser.Dial(t.Context(), "tcp", address)); got != "" {
		t.Errorf("another user gets %q", got)
	}
	if got := greeting(net.Dial("tcp", address)); got != "hello" {
		t.Errorf("afterwards, the owner gets %q", got)
	}
}
