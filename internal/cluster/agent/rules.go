package agent

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"

	"chaosctl/internal/cluster/agent/firewall"
	"chaosctl/internal/cluster/agent/wire"
	"chaosctl/internal/sys/nfqueue"
)

const (
	opImpair  wire.Op[Rule, int]   = "impair"
	opPackets wire.Op[int, uint64] = "packets"
	opRepair  wire.Op[int, uint64] = "repair"
)

// Impairment is an active rule on one host. It implements lab.Impairment.
type Impairment struct {
	agent       *Agent
	number      int
	count, heal wire.Op[int, uint64]

	mu       sync.Mutex // guards the fields below
	isHealed bool
	packets  uint64 // when it was healed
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
		return i.packets, nil
	}
	return call(ctx, i.agent, i.count, i.number)
}

// Heal removes the rule. It can be called again.
func (i *Impairment) Heal(ctx context.Context) (err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if !i.isHealed {
		i.packets, err = call(ctx, i.agent, i.heal, i.number)
		i.isHealed = err == nil
	}
	return err
}

// impairment is an active rule on this host.
type impairment struct {
	chain firewall.Chain
	entry string
	queue *nfqueue.Queue // nil unless it delays packets
}

func removalOf(c firewall.Chain) string { return "remove the iptables chain " + c.Name }

func (s *server) firewall() firewall.Firewall { return firewall.Firewall{Start: s.start} }

func (s *server) handleRules(h wire.Handlers) {
	opImpair.Handle(h, s.impair)
	opRepair.Handle(h, s.repair)
	opPackets.Handle(h, func(_ context.Context, number int) (uint64, error) {
		i, err := s.impairment(number)
		switch {
		case err != nil:
			return 0, err
		case i.queue != nil:
			return i.queue.Packets(), nil
		}
		return s.firewall().Dropped(i.chain)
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
	i := &impairment{chain: firewall.NewChain(s.journal.Name(), number, r)}
	if i.entry, err = s.journal.Add(Undo{What: removalOf(i.chain), Chain: &i.chain}); err != nil {
		return 0, err
	}
	var queue uint16
	for attempt := 0; r.IsQueued() && i.queue == nil && attempt < queueAttempts; attempt++ {
		queue = firstQueue + rand.N[uint16](firstQueue)
		if i.queue, err = nfqueue.Open(queue, r.Rate); err == nil {
			i.queue.Start(r.Delay, r.Jitter, r.Rate)
		}
	}
	if err == nil {
		err = s.firewall().Install(i.chain, r, s.Control, queue)
	}
	if err != nil {
		return 0, errors.Join(err, i.closeQueue(), s.journal.Forget(i.entry))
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

// repair returns 0 packets if another program has removed the rule. Then the fault has not lasted, and counts as one without effect.
func (s *server) repair(_ context.Context, number int) (packets uint64, err error) {
	i, err := s.impairment(number)
	if err != nil {
		return 0, err
	}
	if i.queue != nil {
		if err := i.queue.Stop(); err != nil {
			return 0, err
		}
	}
	packets, wasActive, err := s.firewall().Remove(i.chain)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", removalOf(i.chain), err)
	}
	s.mu.Lock()
	delete(s.impairments, number)
	s.mu.Unlock()
	if i.queue != nil {
		packets = i.queue.Packets()
	}
	if !wasActive {
		packets = 0
	}
	return packets, errors.Join(i.closeQueue(), s.journal.Forget(i.entry))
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
