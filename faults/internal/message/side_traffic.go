package message

import (
	"context"
	"fmt"

	"chaosctl/cluster/lab"
	"chaosctl/faults/proxy"
	"chaosctl/metrics/history"
)

// datagramCounts has the number of UDP datagrams by link. They do not pass the proxy.
type datagramCounts map[lab.Link]uint64

// countDatagrams returns nothing if the lab cannot count them.
func countDatagrams(ctx context.Context, network lab.Network) (datagramCounts, error) {
	if counter, ok := network.(lab.DatagramCounter); ok {
		return counter.Datagrams(ctx)
	}
	return nil, nil
}

// since returns the number of datagrams on some links after an earlier count.
func (c datagramCounts) since(earlier datagramCounts, links map[proxy.Link]bool) (sum int64) {
	for l := range links {
		sum += int64(c[lab.Link(l)] - earlier[lab.Link(l)])
	}
	return sum
}

// traffic counts the datagrams and messages on the links of a fault.
type traffic struct {
	datagramsDuringFault int64
	datagrams, messages  int64 // since the nodes started: the fault itself holds up TCP
}

// judge records the datagrams that the fault has missed. If the links carry more of them than TCP messages, the service
// replicates by UDP, and the fault has tested nothing. A little gossip beside TCP is only a limit.
func (t traffic) judge(w *history.FaultWindow) {
	if t.datagramsDuringFault == 0 {
		return
	}
	w.Facts["udp_datagrams_passed"] = t.datagramsDuringFault
	w.Limit = "the nodes also exchange UDP datagrams, which faults of messages do not affect"
	if t.datagrams > t.messages {
		w.Effective = false
		w.Reason = fmt.Sprintf("the nodes use mostly UDP (%d datagrams, %d TCP messages), and the fault reaches only their side traffic by TCP; "+
			"use one_way_partition, packet_loss or latency", t.datagrams, t.messages)
	}
}
