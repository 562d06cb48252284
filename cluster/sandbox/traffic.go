package sandbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/network/nfqueue"
	"chaosctl/internal/stdlib/each"
)

// PortRange is the TCP and UDP ports from First to Last.
type PortRange struct{ First, Last int }

// Traffic is a part of the packets between nodes. Its methods do what those of Network do to all of them.
type Traffic struct {
	network *Network
	ports   string // as iptables reads them; empty for all traffic
	stacks  bool

	isTransparent bool
}

// Transparent returns traffic whose interceptions get only the connections that the other node has accepted.
func (t Traffic) Transparent() Traffic {
	t.isTransparent = true
	return t
}

// Stacking returns traffic whose impairments never fail with ErrAlreadyImpaired. Equal ones then heal independently.
func (t Traffic) Stacking() Traffic {
	t.stacks = true
	return t
}

// Traffic selects the TCP and UDP packets from or to some ports. Without ports, it selects all packets.
func (n *Network) Traffic(ports ...PortRange) Traffic {
	var list []string
	for _, r := range ports {
		if r.First == r.Last {
			list = append(list, fmt.Sprint(r.First))
		} else {
			list = append(list, fmt.Sprintf("%d:%d", r.First, r.Last))
		}
	}
	return Traffic{network: n, ports: strings.Join(list, ",")}
}

// matches returns the conditions of iptables for the packets. No packet fulfils two of them.
func (t Traffic) matches() []string {
	if t.ports == "" {
		return []string{""}
	}
	return []string{"-p tcp -m multiport --ports " + t.ports, "-p udp -m multiport --ports " + t.ports}
}

// matchesOnWire leaves out the packets that an interception sends in the name of another node. They have crossed their link already.
func (t Traffic) matchesOnWire() []string {
	return each.Map(t.matches(), func(match string) string { return "! -i lo " + match })
}

// hasPort reports whether a port belongs to this traffic.
func (t Traffic) hasPort(port int) bool {
	return t.ports == "" || slices.ContainsFunc(strings.Split(t.ports, ","), func(text string) bool {
		var r PortRange
		_, _ = fmt.Sscanf(text, "%d:%d", &r.First, &r.Last) // a single port has no second number
		return r.First <= port && port <= max(r.First, r.Last)
	})
}

// Cut is Network.Cut for these packets.
func (t Traffic) Cut(ctx context.Context, links []Link) (*Impairment, error) {
	return t.impair(ctx, links, effect{table: filterTable, matches: t.matches(), atSender: t.interceptedData, rule: "-j DROP"})
}

// Lose is Network.Lose for these packets.
func (t Traffic) Lose(ctx context.Context, links []Link, probability float64) (*Impairment, error) {
	rule := fmt.Sprintf("-m statistic --mode random --probability %.6f -j DROP", probability)
	if probability >= 1 {
		return t.impair(ctx, links, effect{table: filterTable, matches: t.matches(), atSender: t.interceptedData, rule: rule})
	}
	return t.impair(ctx, links, effect{table: filterTable, matches: t.matchesOnWire(), atSender: t.interceptedAcks, rule: rule})
}

// Delay is Network.Delay for these packets.
func (t Traffic) Delay(ctx context.Context, links []Link, delay, jitter time.Duration) (*Impairment, error) {
	return t.impair(ctx, links, effect{
		table: mangleTable, matches: t.matchesOnWire(), atSender: t.interceptedAcks, rule: nfqueue.Target, delay: delay, jitter: jitter,
	})
}

// Throttle lets each link carry at most this many bits of these packets per second, including the headers of IP. Packets wait in a
// short queue, and are dropped if it is full.
func (t Traffic) Throttle(ctx context.Context, links []Link, bitsPerSecond int64) (*Impairment, error) {
	if bitsPerSecond <= 0 {
		return nil, fmt.Errorf("throttle links: the rate %d must be above 0", bitsPerSecond)
	}
	return t.impair(ctx, links, effect{
		table: rawTable, matches: t.matchesOnWire(), atSender: t.interceptedData, rule: nfqueue.Target, rate: bitsPerSecond,
	})
}
