package legacy_test

import (
	"context"
	"errors"
	"os/exec"
	"testing"

	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/runner/cycle/internal/legacy"
)

func parse(t *testing.T, text string) faults.Schedule {
	t.Helper()
	s, err := faults.ParseSchedule(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestBuiltinsLoseNothing(t *testing.T) {
	const text = "lose_disk(node=2) then at once drop_random_acks  with(writes=7)"
	released := parse(t, text)
	s := legacy.Schedule(released)
	if s.Text != text || s.Name != "lose_disk+drop_random_acks" || s.String() != released.String() || !s.Rounds[1].AtOnce {
		t.Errorf("got %#v", s)
	}
	if s.CheckNodes(2) == nil || s.CheckQuorum(1) == nil || len(s.Faults()[0].Spec.Needs.System) != 1 {
		t.Error("the checks or the needs of lose_disk are lost")
	}
	if _, ok := s.Faults()[1].Injector.(fault.Preparer); !ok {
		t.Error("drop_acks is not prepared")
	}
	released.Writes = 8
	if got := legacy.Schedule(released).Text; got != released.String() {
		t.Errorf("a changed schedule has the text %q", got)
	}
}

// own wraps a built-in fault, and must not be replaced by it.
type own struct{ faults.Injector }

var errOwn = errors.New("own preparation")

func (own) Prepare(context.Context, faults.Setup) (faults.Injector, error) { return nil, errOwn }

func TestHandWrittenInjectorIsKept(t *testing.T) {
	released := faults.Schedule{Rounds: []faults.Round{{Faults: []faults.Fault{{Injector: own{parse(t, "pause").Faults()[0].Injector}}}}}}
	s := legacy.Schedule(released)
	if s.Name != "pause" || s.Text != "pause(node=peer,for=500ms)" || s.LongestFault() != released.LongestFault() {
		t.Errorf("got %#v", s)
	}
	setup := fault.Setup{Nodes: []fault.NodeSetup{{WrapCommand: func(func(*exec.Cmd) error) {}}}}
	if _, err := s.Faults()[0].Prepare(t.Context(), setup); !errors.Is(err, errOwn) {
		t.Errorf("got %v, want %v", err, errOwn)
	}
}
