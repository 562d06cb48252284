package injection_test

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/faults/fault"
)

func checkError(t *testing.T, err error, want string, wantUnhealed bool) {
	t.Helper()
	if _, isUnhealed := errors.AsType[*fault.UnhealedError](err); err == nil || !strings.Contains(err.Error(), want) || isUnhealed != wantUnhealed {
		t.Errorf("got %v, want %q, unhealed: %v", err, want, wantUnhealed)
	}
}

func cutAndForget(t fault.Target) error {
	_, err := t.Network.Cut(context.Background(), t.Links([]int{1}, "in"))
	return err
}

func panics(fault.Target) error { panic("boom") }

func hangs(fault.Target) error {
	time.Sleep(time.Minute)
	return nil
}

// checkUndone lets abandoned calls end, and checks that the end of the cycle leaves nothing behind.
func (w *world) checkUndone() {
	w.t.Helper()
	time.Sleep(time.Hour)
	w.cleanup()
	if w.lab.Impairments() > 0 || w.lab.Node(1).Stopped() {
		w.t.Errorf("%d cuts are left, stopped: %v", w.lab.Impairments(), w.lab.Node(1).Stopped())
	}
}

func TestFailedHeal(t *testing.T) {
	for want, s := range map[string]*script{
		"still stopped":        {inject: send(1, syscall.SIGSTOP)},
		"not healed the links": {inject: cutAndForget},
		"Heal panicked: boom":  {heal: panics},
		"Heal was abandoned":   {heal: hangs},
		"its own words":        {heal: func(fault.Target) error { return errors.New("its own words") }},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			i := w.mustInject(s.fault())
			for range 2 {
				checkError(t, i.Heal(t.Context()), want, true)
			}
			if got := i.Window(); got.IsHealed() || !strings.Contains(got.Reason, want) {
				t.Errorf("healed at %v, %q, want %s", got.Healed, got.Reason, want)
			}
			w.checkUndone()
		})
	}
}

func TestFailedInject(t *testing.T) {
	fails := func(fault.Target) error { return errors.New("no luck") }
	for _, test := range []struct {
		first, then func(fault.Target) error
		want        string
		unhealed    bool
	}{
		{send(1), fails, "fault script: no luck", false},
		{send(1), panics, "Inject panicked: boom", false},
		{send(1), hangs, "Inject was abandoned", true},
		{cutAndForget, panics, "Inject panicked: boom", true},
		{cutAndForget, fails, "not healed the links", true},
		{send(1, syscall.SIGSTOP), fails, "still stopped", true},
		{send(1, syscall.SIGKILL), fails, "has killed them", true},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			s := &script{inject: func(t fault.Target) error { return errors.Join(test.first(t), test.then(t)) }}
			_, err := w.inject(ctx, s.fault())
			checkError(t, err, test.want, test.unhealed)
			w.checkUndone()
		})
	}
}

type returns struct{ injection fault.Injection }

func (r returns) Inject(context.Context, fault.Target) (fault.Injection, error) {
	return r.injection, nil
}

func TestNilInjection(t *testing.T) {
	w := newWorld(t)
	_, err := w.inject(t.Context(), fault.Fault{Injector: returns{}})
	checkError(t, err, "neither an injection nor an error", false)
	_, err = w.inject(t.Context(), fault.Fault{Injector: returns{(*script)(nil)}})
	checkError(t, err, "Window panicked", true)
}

func TestHealedFaultLosesItsTarget(t *testing.T) {
	w, s := newWorld(t), &script{}
	w.heal(w.mustInject(s.fault()))
	checkError(t, send(1, syscall.SIGKILL)(s.target), "has ended", false)
	checkError(t, cutAndForget(s.target), "has ended", false)
}

func TestFaultDoesNotAnswerForTheStopsOfAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		pause := w.mustInject(w.builtin("pause(node=1)"))
		if partition := w.heal(w.mustInject(w.builtin("partition(nodes=1)"))); !partition.Effective || !w.heal(pause).Effective {
			t.Errorf("got %+v and %+v", partition, pause.Window())
		}
		outside := w.mustInject((&script{inject: func(fault.Target) error { return w.lab.Node(2).Process().Signal(syscall.SIGSTOP) }}).fault())
		checkError(t, outside.Heal(t.Context()), "nodes [2]: their processes are still stopped", true)
	})
}
