//go:build integration

package sandbox_test

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"testing"
	"time"
)

// groupSockets has a socket at each node that receives unicasts, broadcasts and multicasts.
type groupSockets struct {
	network *testNetwork
	conns   []*net.UDPConn
	round   int
}

func groupAddress() *net.UDPAddr { return &net.UDPAddr{IP: net.IPv4(239, 1, 2, 3), Port: 7000} }

func openGroupSockets(t *testing.T, n *testNetwork) *groupSockets {
	t.Helper()
	g := &groupSockets{network: n, conns: make([]*net.UDPConn, len(n.nodes))}
	for node := range g.conns {
		err := n.Do(t.Context(), node, func() (err error) {
			g.conns[node], err = net.ListenMulticastUDP("udp4", nil, groupAddress())
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { g.conns[node].Close() })
	}
	return g
}

// wantCut checks that no sender gets an error, and that every kind of datagram is lost on exactly these links.
func (g *groupSockets) wantCut(t *testing.T, when string, cut ...link) {
	t.Helper()
	g.round++
	groups := []string{"198.18.0.255", "255.255.255.255", groupAddress().IP.String()}
	text := func(from int, to string) string { return fmt.Sprintf("round %d from node %d to %s", g.round, from, to) }
	targets := slices.Clone(groups)
	for node := range g.conns {
		targets = append(targets, g.network.Address(node))
	}
	for from, conn := range g.conns {
		for _, to := range targets {
			if _, err := conn.WriteTo([]byte(text(from, to)), &net.UDPAddr{IP: net.ParseIP(to), Port: groupAddress().Port}); err != nil {
				t.Errorf("%s: %s: %v", when, text(from, to), err)
			}
		}
	}
	for node, conn := range g.conns {
		want := map[string]bool{}
		var expected []string
		for from := range g.conns {
			for _, to := range append(slices.Clone(groups), g.network.Address(node)) {
				if from != node {
					want[text(from, to)] = !slices.Contains(cut, link{From: from, To: node})
				}
				if want[text(from, to)] {
					expected = append(expected, text(from, to))
				}
			}
		}
		got := receiveAll(t, conn, expected)
		for datagram, arrives := range want {
			if got[datagram] != arrives {
				t.Errorf("%s: node %d received %q: %v, want %v", when, node, datagram, got[datagram], arrives)
			}
		}
	}
}

// receiveAll reads until the expected datagrams have arrived and no more follow.
func receiveAll(t *testing.T, conn *net.UDPConn, expected []string) map[string]bool {
	t.Helper()
	got, buffer := map[string]bool{}, make([]byte, 100)
	for {
		timeout := receiveTimeout
		if slices.ContainsFunc(expected, func(text string) bool { return !got[text] }) {
			timeout = 20 * time.Second
		}
		conn.SetReadDeadline(time.Now().Add(timeout))
		size, err := conn.Read(buffer)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return got
		}
		if err != nil {
			t.Fatal(err)
		}
		got[string(buffer[:size])] = true
	}
}

func TestDatagramsAreDroppedAtTheReceiver(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		g := openGroupSockets(t, n)
		g.wantCut(t, "new network")
		for _, links := range [][]link{node0Links, {{0, 1}, {0, 2}}, {{0, 1}}} {
			c := cut(t, n, links...)
			g.wantCut(t, "cut", links...)
			heal(t, c)
		}
		loss, err := n.Lose(t.Context(), node0Links, 1)
		if err != nil {
			t.Fatal(err)
		}
		g.wantCut(t, "loss", node0Links...)
		heal(t, loss)
		if err := errors.Join(n.Isolate(1), n.Isolate(0), n.Rejoin(1)); err != nil {
			t.Fatal(err)
		}
		g.wantCut(t, "node 0 is still isolated", node0Links...)
		if err := n.Rejoin(0); err != nil {
			t.Fatal(err)
		}
		g.wantCut(t, "rejoined")
	})
}

func TestDatagramsAreCounted(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		g := openGroupSockets(t, n)
		for range 2 {
			if got, err := n.Datagrams(t.Context()); err != nil || len(got) > 0 {
				t.Fatalf("a new network has carried %v, %v", got, err)
			}
		}
		cut(t, n, link{0, 1})
		g.wantCut(t, "cut", link{0, 1})
		want := map[link]uint64{{0, 2}: 4, {1, 0}: 4, {1, 2}: 4, {2, 0}: 4, {2, 1}: 4}
		if got, err := n.Datagrams(t.Context()); err != nil || !maps.Equal(got, want) {
			t.Errorf("datagrams = %v, %v, want %v", got, err, want)
		}
	})
}
