//go:build integration

package sandbox_test

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"chaosctl/cluster/sandbox"
)

// intercepted records the connections of an interception and relays them.
type intercepted struct {
	mu    sync.Mutex // guards the fields below
	nodes []int      // to which connections were opened
	from  []string   // local addresses of the connections to them
}

func (i *intercepted) handle(conn *net.TCPConn, to int, dial func(context.Context) (*net.TCPConn, error)) {
	defer conn.Close()
	server, err := dial(context.Background())
	i.mu.Lock()
	defer i.mu.Unlock()
	i.nodes = append(i.nodes, to)
	if err != nil {
		return
	}
	defer server.Close()
	i.from = append(i.from, server.LocalAddr().(*net.TCPAddr).IP.String())
	go io.Copy(server, conn)
	io.Copy(conn, server)
}

func (i *intercepted) take() (nodes []int, from []string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	nodes, from = i.nodes, i.from
	i.nodes, i.from = nil, nil
	return nodes, from
}

func intercept(t *testing.T, n *testNetwork, node int) (i *intercepted, stop func()) {
	t.Helper()
	i = &intercepted{}
	end, err := n.Intercept(t.Context(), node, i.handle)
	if err != nil {
		t.Fatal(err)
	}
	return i, func() {
		if err := end(t.Context()); err != nil {
			t.Error(err)
		}
	}
}

// wantRelayed checks that node 0 talks to node 2, and which interceptions take part.
func wantRelayed(t *testing.T, n *testNetwork, want bool, interceptions ...*intercepted) {
	t.Helper()
	if got := n.run(t, 0, "ask %s", n.endpoint(2)); got != "ok" {
		t.Errorf("node 0 cannot talk to node 2: %s", got)
	}
	for number, i := range interceptions {
		nodes, from := i.take()
		if !want && len(nodes) > 0 {
			t.Errorf("interception %d relayed connections to %v", number, nodes)
		}
		if want && (!slices.Equal(nodes, []int{2}) || !slices.Equal(from, []string{n.Address(0)})) {
			t.Errorf("interception %d relayed connections to %v from %v, want one to node 2 from %s", number, nodes, from, n.Address(0))
		}
	}
}

func TestIntercept(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		first, stopFirst := intercept(t, n, 0)
		wantRelayed(t, n, true, first)
		second, stopSecond := intercept(t, n, 0)
		wantRelayed(t, n, true, first, second)
		if got := n.run(t, 1, "ask %s", n.endpoint(0)); got != "ok" {
			t.Errorf("node 1 cannot talk to node 0: %s", got)
		}
		wantRelayed(t, n, true, first, second) // nothing but this connection
		stopSecond()
		wantRelayed(t, n, true, first)
		stopFirst()
		wantRelayed(t, n, false, first, second)
	})
}

func TestInterceptDuringCut(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		i, stop := intercept(t, n, 0)
		defer stop()
		c := cut(t, n, node0Links...)
		if got := n.run(t, 0, "ask %s", n.endpoint(2)); got == "ok" {
			t.Error("node 0 talked to node 2 during the cut")
		}
		heal(t, c)
		i.take()
		if got := n.run(t, 0, "ask %s", n.endpoint(2)); got != "ok" {
			t.Errorf("node 0 cannot talk to node 2 after the cut: %s", got)
		}
	})
}

func TestInterceptUnknownNode(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 2)
		if _, err := n.Intercept(t.Context(), 2, nil); err == nil {
			t.Error("intercepted a node that does not exist")
		}
	})
}

func TestTransparentInterceptionPassesOnARefusal(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		layers := []*intercepted{{}, {}}
		for _, i := range layers {
			stop, err := n.Traffic().Transparent().Intercept(t.Context(), 0, i.handle)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { stop(context.WithoutCancel(t.Context())) })
		}
		connect := func(address string, timeout time.Duration) error {
			return n.Do(t.Context(), 0, func() error {
				_, err := net.DialTimeout("tcp4", address, timeout)
				return err
			})
		}
		if err := connect(n.Address(2)+":9", time.Minute); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("a closed port gives %v", err)
		}
		wantRelayed(t, n, true, layers...)
		cut(t, n, sandbox.Link{From: 0, To: 2})
		if err := connect(n.endpoint(2), 200*time.Millisecond); !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("a node that gets no packets gives %v", err)
		}
	})
}
