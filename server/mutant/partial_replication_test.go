//go:build integration

package main

import (
	"testing"

	"chaosctl/server"
	"chaosctl/server/internal/replication"
)

// reaches reports whether changes reach a peer. If not, its acknowledgement must not count.
func reaches(t *testing.T, i server.Interceptors, peer int) bool {
	t.Helper()
	sent := i.Send(peer, &replication.Changes{Number: 3, Items: newItems(1)}).(*replication.Changes)
	ack := i.Receive(peer, &replication.Ack{Number: 3}).(*replication.Ack)
	wantEqual(t, "counts", len(sent.Items) > 0, ack.Number == 3)
	return len(sent.Items) > 0
}

func TestReplicateViaPrimary(t *testing.T) {
	t.Parallel()
	for port, want := range map[int][]bool{1: {true, true}, 2: {true, false}} {
		peers := map[int]string{1: "http://a:2,http://a:3", 2: "http://a:1,http://a:3"}[port]
		i := replicateViaPrimary(&server.Config{Port: port, QuorumPeers: &peers})
		for peer := range want {
			wantEqual(t, "reached", want[peer], reaches(t, i, peer))
		}
	}
}

func TestReplicateOneWay(t *testing.T) {
	t.Parallel()
	i := replicateOneWay(&server.Config{Port: 2, QuorumPeers: new("http://a:1,http://a:3")})
	for connection, want := range [][]bool{{true, true}, {true, false}} {
		for peer := range want {
			i.Send(peer, &replication.Hello{})
			if got := reaches(t, i, peer); got != want[peer] {
				t.Errorf("connection %d to peer %d: reached is %v, want %v", connection, peer, got, want[peer])
			}
		}
	}
}
