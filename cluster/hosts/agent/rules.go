package agent

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"

	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/internal/network/netspace"
	"chaosctl/internal/network/nfqueue"
)

const (
	opImpair  wire.Op[Rule, int]  = "impair"
	opPackets wire.Op[int, tally] = "packets"
	opRepair  wire.Op[int, tally] = "repair"
)

// tally is the result of a rule so far.
type tally struct {
	Packets uint64 // that were dropped or delayed
	Leak    string // why others may have escaped
}

// Impairment is an active rule on one host. It implements lab.Impairment.
type Impairment struct {
	agent       *Agent
	number      int
	count, heal wire.Op[int, tally]

	mu       sync.Mutex // guards the fields below
	isHealed bool
	last     tally // when it was healed
}

// Impair journals a rule and makes it active, for all its flows at the same instant. It needs root and iptables. If it fails, nothing is
// changed.
func (a *Agent) Impair(ctx context.Context, r Rule) (*Impairment, error) {
	number, err := call(ctx, a, opImpair, r)
	if err != nil {
		return nil, err
	}
	return &Impairment{agent: a, number: number, count: opPackets, heal: opRepair}, nil
}

// Packets returns the number of packets that were dropped or delayed so far. It also works after Heal.
func (i *Impairment) Packets(ctx context.Context) (uint64, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.isHealed {
		return i.last.Packets, nil
	}
	t, err := call(ctx, i.agent, i.count, i.number)
	return t.Packets, err
}

// Heal removes the rule. It can be called again.
func (i *Impairment) Heal(ctx context.Context) (err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if !i.isHealed {
		i.last, err = call(ctx, i.agent, i.heal, i.number)
		i.isHealed = err == nil
	}
	return err
}

// Leak implements lab.Watched.
func (i *Impairment) Leak() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.last.Leak == "" {
		return nil
	}
	return fmt.Errorf("host %s: %s", i.agent.Name, i.last.Leak)
}

// impairment is an active rule on this host.
type impairment struct {
	chain *journaledChain
	queue *nfqueue.Queue // nil unless it delays packets
}

func (s *server) handleRules(h wire.Handlers) {
	opImpair.Handle(h, s.impair)
	opTryRules.Handle(h, s.rehearseRules)
	opRepair.Handle(h, s.repair)
	opPackets.Handle(h, func(_ context.Context, number int) (t tally, _ error) {
		i, err := s.impairment(number)
		switch {
		case err != nil:
		case i.queue != nil:
			t.Packets = i.queue.Packets()
		default:
			t.Packets, t.Leak = i.chain.Status()
		}
		return t, err
	})
}

func (s *server) impairment(number int) (*impairment, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := s.impairments[number]; i != nil {
		return i, nil
	}
	return nil, errors.New("the rule is no longer active")
}

// Numbers of queues are random, because other programs may have some.
const (
	firstQueue    = 1 << 15
	queueAttempts = 3
)

func (s *server) impair(_ context.Context, r Rule) (number int, err error) {
	if err := r.Check(s.Control); err != nil {
		return 0, err
	}
	number = int(s.numbers.Add(1))
	i := &impairment{}
	var queue uint16
	for attempt := 0; r.IsQueued() && i.queue == nil && attempt < queueAttempts; attempt++ {
		queue = firstQueue + rand.N[uint16](firstQueue)
		if i.queue, err = nfqueue.Open(queue, r.Rate); err == nil {
			i.queue.Start(r.Delay, r.Jitter, r.Rate)
		}
	}
	if err == nil {
		i.chain, err = s.install(netspace.Namespace{}, s.firewall().Table(r), r.IsIPv6(), func(outgoing bool) []string { return r.Lines(outgoing, s.Control, queue) })
	}
	if err != nil {
		return 0, errors.Join(err, i.closeQueue())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.impairments[number] = i
	return number, nil
}

func (i *impairment) closeQueue() error {
	if i.queue == nil {
		return nil
	}
	return errors.Join(i.queue.Stop(), i.queue.Close())
}

func (s *server) repair(_ context.Context, number int) (t tally, err error) {
	i, err := s.impairment(number)
	if err == nil && i.queue != nil {
		err = i.queue.Stop()
	}
	if err == nil {
		t, err = s.uninstall(i.chain)
	}
	if err != nil {
		return t, err
	}
	s.mu.Lock()
	delete(s.impairments, number)
	s.mu.Unlock()
	if i.queue != nil {
		t.Packets = i.queue.Packets()
	}
	return t, i.closeQueue()
}

// releaseQueues lets held packets pass. The kernel would drop them at the end of the agent.
func (s *server) releaseQueues() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, i := range s.impairments {
		if i.queue != nil {
			_ = i.queue.Stop() // TCP sends them again
		}
	}
}
