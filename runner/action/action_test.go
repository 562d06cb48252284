package action_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/runner/action"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type process struct {
	lab.Process
	exited chan struct{}
}

func (p process) Exited() <-chan struct{} { return p.exited }

func TestWindows(t *testing.T) {
	var exited chan struct{}
	succeed := func(context.Context) error { return nil }
	for _, test := range []struct {
		text      string
		run       func(context.Context) error
		succeeded int64
		reason    string
	}{
		{"a", succeed, 1, ""},
		{"a(for=2500ms)", succeed, 3, ""},
		{"a", func(context.Context) error { close(exited); return errors.New("reset") }, 0, ""},
		{"a(for=1s)", func(context.Context) error { return errors.New("refused") }, 0, "refused"},
		{"a", func(context.Context) error { panic("bug") }, 0, "it panicked: bug"},
		{"a", func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }, 0, "it has not finished in time: give it more with its parameter for"},
	} {
		synctest.Test(t, func(t *testing.T) {
			exited = make(chan struct{})
			run := func(ctx context.Context, _ system.ActionTarget) error { return test.run(ctx) }
			f, err := fault.Parse([]fault.Kind{action.Kind(system.Action{Name: "a", Node: "0", Interval: time.Second, Run: run})}, test.text)
			if err != nil {
				t.Fatal(err)
			}
			active, err := f.Inject(t.Context(), fault.Target{
				Nodes: []lab.Process{process{exited: exited}}, Configs: make([]cluster.NodeConfig, 1), Elapsed: func() time.Duration { return 0 },
			})
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(f.Duration)
			err = active.Heal(t.Context())
			if w := active.Window(); err != nil || w.Effective != (test.reason == "") || w.Reason != test.reason || w.Facts["succeeded"] != test.succeeded {
				t.Errorf("%s: %+v, %v", test.text, w, err)
			}
		})
	}
}
