package agent

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
)

// Impairments is one impairment on several hosts. It implements lab.Impairment and lab.Watched.
type Impairments struct {
	// Recheck runs after the heal, and returns an error if the rules have missed a new port or address. It may be nil.
	Recheck func(context.Context) error

	once    sync.Once
	missed  error // from Recheck
	parts   []*Impairment
	earlier uint64 // packets of earlier impairments with the same effect
}

// ImpairAll changes some hosts at the same time. If one fails, it heals the others.
func ImpairAll[H any](ctx context.Context, hosts []H, impair func(H) (*Impairment, error)) (*Impairments, error) {
	parts := make([]*Impairment, len(hosts))
	err := joined.First(hosts, func(i int, host H) error {
		part, err := impair(host)
		if err == nil {
			parts[i] = part
		}
		return err
	})
	all := &Impairments{parts: slices.DeleteFunc(parts, func(i *Impairment) bool { return i == nil })}
	if err != nil {
		return nil, errors.Join(err, all.Heal(context.WithoutCancel(ctx)))
	}
	return all, nil
}

// Add adds a part. No other method may run meanwhile.
func (all *Impairments) Add(part *Impairment) { all.parts = append(all.parts, part) }

// Continue counts on from a healed impairment with the same effect, as lab.Impairment requires. That may be nil.
func (all *Impairments) Continue(ctx context.Context, earlier *Impairments) {
	if earlier != nil {
		all.earlier, _ = earlier.Packets(ctx) // it is healed, so it knows them
	}
}

// Packets returns the sum of all hosts.
func (all *Impairments) Packets(ctx context.Context) (uint64, error) {
	var sum atomic.Uint64
	err := joined.First(all.parts, func(_ int, i *Impairment) error {
		packets, err := i.Packets(ctx)
		sum.Add(packets)
		return err
	})
	return all.earlier + sum.Load(), err
}

// Heal heals all hosts at the same time.
func (all *Impairments) Heal(ctx context.Context) error {
	err := joined.Each(all.parts, func(_ int, i *Impairment) error { return i.Heal(ctx) })
	if all.Recheck != nil {
		all.once.Do(func() { all.missed = all.Recheck(ctx) })
	}
	return err
}

// Leak implements lab.Watched. One host voids the whole.
func (all *Impairments) Leak() error {
	return cmp.Or(append(each.Map(all.parts, (*Impairment).Leak), all.missed)...)
}
