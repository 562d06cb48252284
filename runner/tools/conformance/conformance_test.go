//go:build integration

// The code under test runs in other processes.
//ci:race never

package conformance_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster/process/child"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/tools/conformance"
	"chaosctl/test/support/needs"
)

func TestMain(m *testing.M) {
	if status, isChild := child.Dispatch(catalog.Programs(registry()), os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		os.Exit(status)
	}
	goleak.VerifyTestMain(m)
}

func registry() runner.Registry {
	r := catalog.Builtin()
	var calls, parses atomic.Int64
	spec := fault.Spec{Name: "broken", Summary: "has a bug", Params: []fault.Param{
		{Name: "bug", Default: "none", Help: "the bug"}, fault.DurationParam("for", "10ms", "how long"),
	}}
	undocumented := spec
	undocumented.Name, undocumented.Summary = "undocumented", ""
	for _, spec := range []fault.Spec{spec, undocumented} {
		r.Faults = append(r.Faults, fault.Kind{Spec: spec, New: func(p *fault.Params) fault.Injector {
			if p.Text("bug") == "text" && parses.Add(1) == 2 {
				p.Reject("bug", "was read before")
			}
			return broken{p.Text("bug"), &calls}
		}})
	}
	return r
}

type broken struct {
	bug   string
	calls *atomic.Int64
}

func (b broken) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	w := history.FaultWindow{Effective: b.bug != "no_effect", Nodes: []int{1}, Facts: map[string]int64{"fact": 1}}
	var err error
	switch b.bug {
	case "no_facts":
		w.Facts = nil
	case "false_claim":
		w.Killed = true
	case "random":
		w.Nodes = []int{int(b.calls.Add(1) % 3)}
	case "stays_stopped":
		_, err = t.Node(1).Stop(ctx)
	case "stays_cut":
		err = t.Run(ctx, 1, exec.Command("iptables", "-A", "INPUT", "-s", t.Configs[0].Address(), "-j", "DROP"))
	case "stray":
		err = t.Run(ctx, 1, exec.Command("sh", "-c", "sleep 1000 &"))
	case "no_undo":
		if ctx.Err() != nil {
			_, err = t.Node(1).Stop(context.WithoutCancel(ctx))
			err = errors.Join(ctx.Err(), err)
		}
	case "exits":
		os.Exit(0)
	}
	if err != nil {
		return nil, err
	}
	return &brokenInjection{bug: b.bug, window: w, node: t.Node(1), isFirst: b.bug == "slow_start" && b.calls.Add(1) == 1}, nil
}

type brokenInjection struct {
	bug     string
	window  history.FaultWindow
	node    fault.Node
	isFirst bool
	heals   int
}

func (b *brokenInjection) Window() history.FaultWindow { return b.window }

func (b *brokenInjection) Heal(ctx context.Context) error {
	b.heals++
	switch {
	case b.bug == "heals_once" && b.heals > 1, b.bug == "slow_start" && !b.isFirst:
		return errors.New("nothing to heal")
	case b.bug == "obeys_context":
		return ctx.Err()
	case b.bug == "needs_node":
		return b.node.CheckAlive()
	}
	return nil
}

func check(t *testing.T, text string) []conformance.Result {
	t.Helper()
	executable, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return conformance.Fault(t.Context(), executable, registry(), runner.Campaign{}, text)
}

func TestCorrectFaultsPass(t *testing.T) {
	t.Parallel()
	needs.Namespaces(t)
	short := []string{"broken", "pause", "kill", "partition", "dns_error", "server_error", "upgrade(nodes=any,down=1ms,interval=1ms)"}
	long := []string{
		"lose_disk", "drop_acks", "disk_error", "bandwidth", "stop", "crash_loop(count=3,interval=1ms)", "cpu_pressure(for=1ms)", "memory_limit", "file_limit",
		"crash_at(hold=10ms)",
	}
	for _, text := range slices.Concat(short, long) {
		t.Run(text, func(t *testing.T) {
			if slices.Contains(long, text) {
				needs.Long(t)
			}
			t.Parallel()
			results := check(t, text)
			if len(results) != 11 || slices.ContainsFunc(results, func(r conformance.Result) bool { return r.Err != nil }) {
				t.Errorf("got %v, want 11 passed checks", results)
			}
		})
	}
}

func TestEachCheckHasAFaultThatFailsIt(t *testing.T) {
	t.Parallel()
	needs.Namespaces(t)
	for _, test := range []struct{ fault, check, message string }{
		{"unknown_name", "set-up", "unknown fault"},
		{"undocumented", "spec", "summary"},
		{"broken(bug=text)", "text", "cannot be read"},
		{"broken(bug=no_effect)", "effect", "no effect"},
		{"broken(bug=no_facts)", "effect", "no facts"},
		{"broken(bug=false_claim)", "effect", "refuted"},
		{"broken(bug=stays_stopped)", "heal", "still stopped"},
		{"broken(bug=heals_once)", "second heal", "nothing to heal"},
		{"broken(bug=stays_cut)", "nothing is left", "link from node 0 to node 1"},
		{"broken(bug=stray)", "nothing is left", "sleep 1000"},
		{"broken(bug=slow_start)", "heal at once", "nothing to heal"},
		{"broken(bug=obeys_context)", "heal with a cancelled context", "canceled"},
		{"broken(bug=needs_node)", "heal after the node died", "ended"},
		{"broken(bug=no_undo)", "cancelled injection", "still stopped"},
		{"broken(bug=random)", "same seed, same nodes", "one seed chose"},
		{"broken(bug=exits)", "completion", "ended early"},
	} {
		t.Run(test.fault, func(t *testing.T) {
			t.Parallel()
			results := check(t, test.fault)
			i := slices.IndexFunc(results, func(r conformance.Result) bool { return r.Err != nil })
			if i < 0 || results[i].Name != test.check || !strings.Contains(results[i].Err.Error(), test.message) {
				t.Errorf("got %v, want that %q fails first, with %q", results, test.check, test.message)
			}
		})
	}
}
