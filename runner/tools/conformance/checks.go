package conformance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// A fault stays in place for its own duration, within these limits, so that it has something to affect.
const (
	minHold = 250 * time.Millisecond
	maxHold = time.Second
)

// checkBehaviour runs the checks that need nodes. It stops after one that makes the others meaningless.
func (b *bench) checkBehaviour(ctx context.Context, emit func(string, error)) {
	var healed, secondHeal error
	effect, left := b.run(ctx, func(t *injectionRun) error {
		if err := t.inject(ctx); err != nil {
			return err
		}
		t.hold(ctx)
		if healed = t.injection.Heal(ctx); healed != nil {
			return nil //nolint:nilerr // it is the result of its own check
		}
		secondHeal = t.healAgain(ctx)
		return t.checkEvidence()
	})
	if healed != nil {
		emit("heal", errors.Join(healed, left))
		return
	}
	if effect != nil {
		emit("effect", errors.Join(effect, left))
		return
	}
	emit("effect", nil)
	emit("heal", nil)
	emit("second heal", secondHeal)
	if emit("nothing is left", left); left != nil {
		return
	}
	for _, check := range []struct {
		name string
		run  func(context.Context) (err, left error)
	}{
		{"heal at once", b.healAtOnce},
		{"heal with a cancelled context", b.healCancelled},
		{"heal after the node died", b.healAfterDeath},
		{"cancelled injection", b.cancelInjection},
		{"same seed, same nodes", b.sameSeed},
	} {
		err, left := check.run(ctx)
		if emit(check.name, cmp.Or(err, left)); left != nil || ctx.Err() != nil {
			return
		}
	}
}

func (t *injectionRun) hold(ctx context.Context) {
	if t.fault.Duration == 0 {
		return
	}
	wait.Sleep(ctx, min(max(t.fault.Duration, minHold), maxHold))
}

func (t *injectionRun) checkEvidence() error {
	switch w := t.injection.Window(); {
	case !w.Effective:
		return errors.New("no effect: " + w.Reason)
	case len(w.Nodes) == 0:
		return errors.New("the evidence names no node")
	case len(w.Facts) == 0:
		return errors.New("the evidence has no facts")
	}
	return nil
}

// healAgain asks the fault itself, because the harness would answer in its place.
func (t *injectionRun) healAgain(ctx context.Context) error {
	own := t.spy.Injection
	before := fmt.Sprintf("%+v", own.Window()) // a copy, also if the fault shares its maps
	if err := own.Heal(ctx); err != nil {
		return err
	}
	if after := fmt.Sprintf("%+v", own.Window()); before != after {
		return fmt.Errorf("it changed the evidence from %s to %s", before, after)
	}
	return nil
}

func (t *injectionRun) injectAndHeal(ctx context.Context) error {
	if err := t.inject(ctx); err != nil {
		return err
	}
	return t.injection.Heal(ctx)
}

func (b *bench) healAtOnce(ctx context.Context) (err, left error) {
	return b.run(ctx, func(t *injectionRun) error { return t.injectAndHeal(ctx) })
}

func (b *bench) healCancelled(ctx context.Context) (err, left error) {
	return b.run(ctx, func(t *injectionRun) error {
		t.spy.cancelsHeal = true
		return t.injectAndHeal(ctx)
	})
}

func (b *bench) healAfterDeath(ctx context.Context) (err, left error) {
	return b.run(ctx, func(t *injectionRun) error {
		if err := t.inject(ctx); err != nil {
			return err
		}
		t.killed = t.injection.Window().Nodes
		for _, node := range t.killed {
			if err := t.nodes.Nodes()[node].Kill(ctx); err != nil {
				return fmt.Errorf("kill node %d: %w", node, err)
			}
		}
		return t.injection.Heal(ctx)
	})
}

// cancelInjection cancels at the start of an injection, and in its middle. The fault may fail or succeed, but must not stay.
func (b *bench) cancelInjection(ctx context.Context) (err, left error) {
	for _, after := range []time.Duration{0, b.injectTime / 2} {
		err, left = b.run(ctx, func(t *injectionRun) error {
			t.spy.cancelAfter = &after
			err := t.inject(ctx)
			if err == nil {
				return t.injection.Heal(ctx)
			}
			if _, isUnhealed := errors.AsType[*fault.UnhealedError](err); isUnhealed {
				return err
			}
			return nil
		})
		if err != nil || left != nil {
			break
		}
	}
	return err, left
}

// sameSeed compares only runs with the same primary, which a system may elect at random.
func (b *bench) sameSeed(ctx context.Context) (err, left error) {
	type choice struct {
		seed    uint64
		primary int
	}
	chosen := map[choice][]int{}
	for _, seed := range []uint64{1, 1, 2, 2, 3, 3} {
		err, left = b.run(ctx, func(t *injectionRun) error {
			t.seed = seed
			if err := t.injectAndHeal(ctx); err != nil {
				return err
			}
			if _, isAtRequests := t.injection.Window().Facts[history.RequestsHit]; isAtRequests {
				return nil // the traffic has chosen its nodes
			}
			key, nodes := choice{seed, t.primary}, t.injection.Window().Nodes
			if before, ok := chosen[key]; ok && !slices.Equal(before, nodes) {
				return fmt.Errorf("one seed chose nodes %v, then %v: take random choices from the target", before, nodes)
			}
			chosen[key] = nodes
			return nil
		})
		if err != nil || left != nil {
			break
		}
	}
	return err, left
}
