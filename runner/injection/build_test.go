package injection_test

import (
	"context"
	"errors"
	"os/exec"
	"testing"

	"chaosctl/faults/fault"
)

// preparer is a fault that is only prepared.
type preparer struct {
	fault.Injector
	prepare func(context.Context, fault.Setup) error
}

func (p preparer) Prepare(ctx context.Context, s fault.Setup) (fault.Injector, error) {
	err := p.prepare(ctx, s)
	return p, err
}

func TestRunningNodesGetNoNewHooks(t *testing.T) {
	wrap := func(_ context.Context, s fault.Setup) error {
		s.Nodes[0].WrapCommand(func(*exec.Cmd) error { return nil })
		return nil
	}
	wrapOnce := func(ctx context.Context, s fault.Setup) error {
		_, err := fault.Once(s, t, func() (bool, error) { return true, wrap(ctx, s) })
		return err
	}
	addDisks := func(ctx context.Context, s fault.Setup) error {
		_, err := s.Disks(ctx, func(int) bool { return true })
		return err
	}
	h := newWorld(t).harness
	for name, prepare := range map[string]func(context.Context, fault.Setup) error{"wrapper": wrap, "shared wrapper": wrapOnce, "disks": addDisks} {
		_, err := h.PrepareRunning(t.Context(), fault.Fault{Injector: preparer{prepare: prepare}})
		if _, isRefused := errors.AsType[*fault.UnsupportedError](err); !isRefused {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
	shared := fault.Fault{Injector: preparer{prepare: wrapOnce}}
	_, early := h.Prepare(t.Context(), shared)
	_, late := h.PrepareRunning(t.Context(), shared)
	if err := errors.Join(early, late); err != nil {
		t.Error(err)
	}
}
