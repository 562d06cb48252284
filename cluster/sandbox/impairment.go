package sandbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/network/nfqueue"
)

// Link is one direction between two nodes: the packets that From sends to To.
type Link struct{ From, To int }

// ErrAlreadyImpaired reports that the same links are impaired in the same way already.
var ErrAlreadyImpaired = errors.New("these links are impaired already")

// Impairment is a set of links whose packets are dropped or delayed. Clients still reach every node. Impairments of
// different kinds can overlap: packets are throttled first, then delayed, and then dropped.
type Impairment struct {
	network *Network
	set     *linkSet

	mu     sync.Mutex // guards healed
	healed bool
}

// Cut starts dropping every packet on the links. All links to one node are cut at the same instant. It
// needs the program iptables, as Lose and Delay do. If it fails, nothing is cut.
func (n *Network) Cut(ctx context.Context, links []Link) (*Impairment, error) {
	return n.Traffic().Cut(ctx, links)
}

// Lose starts dropping random packets on the links, with a probability from 0 to 1.
func (n *Network) Lose(ctx context.Context, links []Link, probability float64) (*Impairment, error) {
	return n.Traffic().Lose(ctx, links, probability)
}

// Delay starts delaying every packet on the links. The delay of each packet is random, and differs from the given one
// by at most the jitter, so packets can overtake each other. Where delays overlap, the oldest set of links counts.
func (n *Network) Delay(ctx context.Context, links []Link, delay, jitter time.Duration) (*Impairment, error) {
	return n.Traffic().Delay(ctx, links, delay, jitter)
}

// effect is what happens to the packets of a link.
type effect struct {
	table, rule string                // of iptables
	matches     []string              // the rule applies to the packets that fulfil one of them
	atSender    func(to int) []string // further matches at a sender that is intercepted; nil for none
	delay       time.Duration
	jitter      time.Duration
	rate        int64 // in bits per second
}

func (e effect) holdsPackets() bool { return e.delay > 0 || e.rate > 0 }

func (t Traffic) impair(ctx context.Context, links []Link, e effect) (*Impairment, error) {
	n := t.network
	n.mu.Lock()
	defer n.mu.Unlock()
	set, err := n.linkSet(ctx, links, e, 0)
	for layer := 1; t.stacks && err == nil && set.active; layer++ {
		set, err = n.linkSet(ctx, links, e, layer)
	}
	if err == nil && set.active {
		err = ErrAlreadyImpaired
	}
	if err != nil {
		return nil, fmt.Errorf("impair links: %w", err)
	}
	for i, s := range set.switches {
		if err := n.runAt(ctx, s, func() error { return n.turnOn(s, e) }); err != nil {
			undo := n.heal(context.WithoutCancel(ctx), set.switches[:i+1])
			return nil, errors.Join(fmt.Errorf("impair links: %w", err), undo)
		}
	}
	set.active = true
	set.delays = e.delay > 0
	if set.delays {
		for _, l := range links {
			for conn := range n.nodes[l.From].intercepted {
				lockReceiveBuffer(conn, false)
			}
		}
	}
	return &Impairment{network: n, set: set}, nil
}

// turnOn runs in the node's network namespace.
func (n *Network) turnOn(s *linkSwitch, e effect) error {
	if e.holdsPackets() {
		if s.queue == nil {
			queue, err := nfqueue.Open(s.number, e.rate)
			if err != nil {
				return err
			}
			s.queue = queue
		}
		s.queue.Start(e.delay, e.jitter, e.rate)
	}
	s.isCounted = false
	return n.iptables.setTarget(s, rulesChain(s.chain))
}

// Packets returns the number of packets dropped or delayed so far, including those of earlier impairments of the same
// links.
func (i *Impairment) Packets(ctx context.Context) (uint64, error) {
	n := i.network
	n.mu.Lock()
	defer n.mu.Unlock()
	var sum uint64
	for _, s := range i.set.switches {
		if s.queue != nil {
			sum += s.queue.Packets()
			continue
		}
		packets, err := n.droppedAt(ctx, i.set, s)
		sum += packets
		if err != nil {
			return 0, fmt.Errorf("count dropped packets: %w", err)
		}
	}
	return sum, nil
}

// droppedAt counts the packets on the links of a switch that any set with the same rule has dropped. Where sets overlap, only one of
// them sees a packet, although each would drop it; mu is held.
func (n *Network) droppedAt(ctx context.Context, own *linkSet, at *linkSwitch) (sum uint64, err error) {
	for _, set := range n.iptables.sets {
		for _, s := range set.switches {
			if set.rule != own.rule || s.node != at.node || !at.overlaps(s) {
				continue
			}
			if s == at || !s.isCounted {
				if err := n.runAt(ctx, s, func() error { return n.iptables.countDropped(s) }); err != nil {
					return 0, err
				}
				s.isCounted = !set.active
			}
			for link, packets := range s.dropped {
				if at.impairs(link) {
					sum += packets
				}
			}
		}
	}
	return sum, nil
}

// Heal lets packets pass again and confirms it by reading the rules. It can be called again.
func (i *Impairment) Heal(ctx context.Context) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.healed {
		return nil
	}
	i.network.mu.Lock()
	defer i.network.mu.Unlock()
	if err := i.network.heal(ctx, i.set.switches); err != nil {
		return err
	}
	i.healed, i.set.active = true, false
	return nil
}

// heal turns all switches off, even if one fails; mu is held.
func (n *Network) heal(ctx context.Context, switches []*linkSwitch) error {
	var errs []error
	for _, s := range switches {
		err := n.runAt(ctx, s, func() error {
			if err := n.iptables.setTarget(s, passTarget); err != nil {
				return err
			}
			return n.iptables.checkPasses(s)
		})
		if err == nil && s.queue != nil {
			err = s.queue.Stop()
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("heal links of node %d: %w", s.node, err))
		}
	}
	return errors.Join(errs...)
}

func (n *Network) runAt(ctx context.Context, s *linkSwitch, do func() error) error {
	if n.closed {
		return errClosed
	}
	return n.spawner.run(ctx, n.nodes[s.node].ns, do)
}

type linkSet struct {
	switches []*linkSwitch
	rule     string // with its matches
	active   bool
	delays   bool
}

// linkSwitch impairs some links of a set, in the namespace of one node.
type linkSwitch struct {
	node    int
	number  uint16 // unique at its node; names the chain and the queue
	table   string
	chain   string
	in      []int          // senders whose packets are impaired
	matches []linkMatch    // one for each rule
	rules   int            // in the chain
	queue   *nfqueue.Queue // nil unless it has delayed packets

	dropped   map[Link]uint64 // packets, when they were last counted
	isCounted bool            // it has been off since then
}

func (s *linkSwitch) impairs(l Link) bool {
	return slices.ContainsFunc(s.matches, func(m linkMatch) bool { return m.Link == l })
}

func (s *linkSwitch) overlaps(other *linkSwitch) bool {
	return slices.ContainsFunc(other.matches, func(m linkMatch) bool { return s.impairs(m.Link) })
}

// switchesAtReceivers makes each node impair the packets that it receives. The kernel tells a sender about packets that
// its own rules drop, and a sender's rules cannot keep a broadcast from only some nodes. The node with the most links comes first.
func switchesAtReceivers(links []Link, nodes int) []*linkSwitch {
	var switches []*linkSwitch
	for node := range nodes {
		s := &linkSwitch{node: node}
		for _, l := range links {
			if l.To == node {
				s.in = append(s.in, l.From)
			}
		}
		if len(s.in) > 0 {
			switches = append(switches, s)
		}
	}
	slices.SortStableFunc(switches, func(a, b *linkSwitch) int { return cmp.Compare(len(b.in), len(a.in)) })
	return switches
}

func normalizeLinks(links []Link, nodes int) ([]Link, error) {
	if len(links) == 0 {
		return nil, errors.New("no links are given")
	}
	for _, l := range links {
		if min(l.From, l.To) < 0 || max(l.From, l.To) >= nodes || l.From == l.To {
			return nil, fmt.Errorf("a network of %d nodes has no link from node %d to node %d", nodes, l.From, l.To)
		}
	}
	sorted := slices.SortedFunc(slices.Values(links), func(a, b Link) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	})
	return slices.Compact(sorted), nil
}

// Throughput describes what throttled links have carried.
type Throughput = nfqueue.Throughput

// Throughput returns what the links of Throttle have carried. It is zero for other impairments.
func (i *Impairment) Throughput() (t Throughput) {
	i.network.mu.Lock()
	defer i.network.mu.Unlock()
	for _, s := range i.set.switches {
		switch {
		case s.queue == nil:
		case len(s.in) > 0:
			s.queue.AddThroughput(&t)
		default: // the bytes before an interception count again on the wire
			var atSender Throughput
			s.queue.AddThroughput(&atSender)
			t.Overflows += atSender.Overflows
		}
	}
	return t
}
