package replication

import (
	"testing"
	"time"

	"chaosctl/server/internal/merge"
)

// TestOldRefusalIsNotFinal has a peer start while an attempt to connect to it is on its way. The refusal arrives after a write has
// begun, which must wait for the next attempt.
func TestOldRefusalIsNotFinal(t *testing.T) {
	t.Parallel()
	at := func(ms time.Duration) Time { return Time{Elapsed: ms * time.Millisecond} }
	n := New(Options{Peers: 1, Writes: 2, Timeout: time.Second}, Start{Epochs: []Epoch{{ID: 1}}})
	id := n.Begin(at(2))
	if dial := n.Output().Dial; len(dial) != 1 {
		t.Errorf("the driver should dial the peers %v again, want all", dial)
	}
	n.Prepared(at(3), []Change{{Seq: 1, Write: id, Item: merge.Item{Life: 1, Origin: merge.Origin{Epoch: 1, Seq: 1}}}})
	n.Committed(at(4), 1)
	stage := func() stage { return n.write(id).stage }
	n.Unreachable(at(5), 0, at(1).Elapsed, true)
	if stage() != waiting {
		t.Error("the refusal of an attempt from before the write has ended it")
	}
	n.Unreachable(at(7), 0, at(6).Elapsed, false)
	if stage() != waiting {
		t.Error("an attempt without an answer has ended the write")
	}
	n.Unreachable(at(9), 0, at(8).Elapsed, true)
	if stage() != withdrawn {
		t.Error("the write still waits for a peer that refuses all connections")
	}
}

// TestMergedItemAsksForReply changes an item by a merge while a client waits for its write. Only if the peer answers what it knows of
// the item can the node find out that the write is lost.
func TestMergedItemAsksForReply(t *testing.T) {
	t.Parallel()
	at := func(ms time.Duration) Time { return Time{Elapsed: ms * time.Millisecond} }
	n := New(Options{Peers: 1, Writes: 2, Timeout: time.Second}, Start{Epochs: []Epoch{{ID: 1}}})
	n.Opened(at(1), 1, 0)
	n.Received(at(2), 1, &Welcome{Protocol: Protocol, Epochs: []Epoch{{ID: 2}}})
	n.Output()
	for seq, write := range []uint64{n.Begin(at(3)), 0} { // 0 for the merge
		origin := merge.Origin{Epoch: 1, Seq: int64(seq) + 1}
		n.Prepared(at(4), []Change{{Seq: origin.Seq, Write: write, Item: merge.Item{Life: 1, Origin: origin}}})
		messages := n.Output().Messages
		if len(messages) != 1 || !messages[0].Message.(*Changes).Reply {
			t.Errorf("change %d is sent as %+v, want one message with Reply", origin.Seq, messages)
		}
	}
}
