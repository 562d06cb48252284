package replication

import (
	"testing"
	"time"
)

// TestNewConnectionReplacesOldOne has a peer that gave up its connection, but this node has not noticed that.
func TestNewConnectionReplacesOldOne(t *testing.T) {
	t.Parallel()
	n := New(Options{Peers: 1, Timeout: time.Second}, Start{Epochs: []Epoch{{ID: 1}}})
	epochs := []Epoch{{ID: 2}, {ID: 3}}
	for _, c := range []Conn{1, 2} {
		n.Accepted(Time{}, c)
		n.Received(Time{}, c, &Hello{Protocol: Protocol, Epochs: epochs[:c]})
		n.Received(Time{}, c, &Ping{})
	}
	if closed := n.Output().Close; len(closed) != 1 || closed[0] != 1 {
		t.Errorf("the node closes the connections %v, want the first one", closed)
	}
}

// TestComparisonContinuesAfterReconnect closes the connection before a comparison has ended.
func TestComparisonContinuesAfterReconnect(t *testing.T) {
	t.Parallel()
	n := New(Options{Peers: 1, Timeout: time.Second}, Start{Epochs: []Epoch{{ID: 1}}})
	connect := func(c Conn) *sender {
		n.Opened(Time{}, c, 0)
		n.Received(Time{}, c, &Welcome{Protocol: Protocol, Epochs: []Epoch{{ID: 2}}})
		return n.sender(c)
	}
	finish := func(s *sender) {
		s.again, s.running = false, true
		n.Received(Time{}, s.conn, &Missing{})
	}
	connect(1).again = false // the comparison has begun
	n.Closed(Time{}, 1)
	s := connect(2)
	if !s.again {
		t.Fatal("the comparison does not begin again on a new connection")
	}
	finish(s)
	n.Closed(Time{}, 2)
	if connect(3).again {
		t.Error("the node compares all items again without a reason")
	}
}
