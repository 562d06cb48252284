package faults_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"chaosctl/faults/fault"
)

// maxCalls bounds the number of calls that are tested, because polling makes any number of them.
const maxCalls = 50

// forEachCall runs a check that intercepts the first call, then the second and so on, until there
// are no more.
func (s suite) forEachCall(t *testing.T, check func(t *testing.T, call int) (intercepted bool)) {
	for call := 1; call <= maxCalls; call++ {
		intercepted := false
		t.Run(fmt.Sprintf("call %d", call), func(t *testing.T) { intercepted = check(t, call) })
		if !intercepted {
			if _, isPrepared := s.fault.Injector.(fault.Preparer); call == 1 && !isPrepared {
				t.Error("the fault did not use its target")
			}
			return
		}
	}
}

func (s suite) cancelBeforeInject(t *testing.T) {
	s, target, probe := s.start(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := s.fault.Inject(ctx, target); !errors.Is(err, context.Canceled) {
		t.Errorf("inject returned %v, want %v", err, context.Canceled)
	}
	checkHealthy(t, probe, nil)
}

func (s suite) cancelAtEachCall(t *testing.T) {
	s.forEachCall(t, func(t *testing.T, call int) bool {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		return s.interceptInject(ctx, t, call, context.Canceled, func() error { cancel(); return nil })
	})
}

func (s suite) errorAtEachCall(t *testing.T) {
	s.forEachCall(t, func(t *testing.T, call int) bool {
		return s.interceptInject(t.Context(), t, call, errIntercepted, func() error { return errIntercepted })
	})
}

// interceptInject intercepts one call of an injection. The injection must then either fail with that
// cause and leave nothing behind, or succeed and heal.
func (s suite) interceptInject(
	ctx context.Context, t *testing.T, call int, cause error, do func() error,
) (intercepted bool) {
	t.Helper()
	s, target, probe := s.start(t)
	calls := &interceptor{}
	calls.set(call, do)
	injection, err := s.fault.Inject(ctx, calls.wrap(target))
	name := calls.interceptedCall()
	calls.set(0, nil)
	var unhealed *fault.UnhealedError
	switch {
	case err == nil:
		checkHealthy(t, probe, killedNodes(checkedHeal(t, injection)))
	case errors.As(err, &unhealed):
		t.Errorf("failure at %q: the fault is still active: %v", name, err)
	case !errors.Is(err, cause):
		t.Errorf("failure at %q: inject returned %v, want it to wrap %v", name, err, cause)
	}
	if err != nil {
		checkHealthy(t, probe, nil)
	}
	return name != ""
}

// healErrorAtEachCall fails one call of the first Heal. That Heal must either succeed anyway, or
// return an *UnhealedError, and the next one must succeed.
func (s suite) healErrorAtEachCall(t *testing.T) {
	for call := 1; call <= maxCalls; call++ {
		s, target, probe := s.start(t)
		calls := &interceptor{}
		injection := s.inject(t, calls.wrap(target))
		calls.set(call, func() error { return errIntercepted })
		err := injection.Heal(t.Context())
		name := calls.interceptedCall()
		calls.set(0, nil)
		if err != nil {
			var unhealed *fault.UnhealedError
			if !errors.As(err, &unhealed) || !errors.Is(err, errIntercepted) {
				t.Errorf("failure at %q: heal returned %v, want an *UnhealedError that wraps %v", name, err, errIntercepted)
			}
			if w := injection.Window(); w.IsHealed() || w.Reason == "" {
				t.Errorf("failure at %q: healed = %v, reason = %q, want false and a reason", name, w.IsHealed(), w.Reason)
			}
		}
		checkHealthy(t, probe, killedNodes(checkedHeal(t, injection)))
		if name == "" {
			return
		}
	}
}
