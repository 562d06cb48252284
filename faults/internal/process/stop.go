package process

import (
	"cmp"
	"context"
	"strings"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// Stop asks a node to end, as systemd and Kubernetes do.
func Stop() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "stop",
			Summary: "shut one node down with a signal, and SIGKILL after a grace period; it is restarted on its own data",
			Params: []fault.Param{
				fault.NodeParam("node", "any", "the node to shut down"), signalParam(), graceParam(),
				fault.DurationParam("for", "200ms", "how long the node stays down at least"), fault.DownParam(),
			},
			ConflictKey: "process",
			Coverage:    fault.Coverage{Overlap: true},
			Needs:       fault.Needs{Lab: []lab.Capability{lab.Signals}},
		},
		Tactics: []fault.Tactic{{Target: fault.OnRole}},
		New:     func(p *fault.Params) fault.Injector { return stop{p.Node("node"), readShutdown(p)} },
	}
}

type stop struct {
	node fault.NodeChoice
	shutdown
}

// Inject returns once the node has ended.
func (s stop) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, err := s.node.Select(t)
	if err != nil {
		return nil, err
	}
	w := history.FaultWindow{Killed: true, Facts: map[string]int64{"pid": int64(n.Process.PID())}}
	if err := s.end(ctx, t, n, &w); err != nil {
		return nil, err
	}
	return t.Active(w, nil), nil
}

// shutdown is a way to end a node.
type shutdown struct {
	signal syscall.Signal
	grace  time.Duration
}

func signalParam() fault.Param {
	return fault.Param{Name: "signal", Default: "TERM", Range: "TERM, INT, QUIT, HUP, USR1, USR2 or KILL", Help: "the signal for all processes of a node, or for PID 1 of a container"}
}

const defaultGrace = 10 * time.Second

func graceParam() fault.Param {
	return fault.DurationParam("grace", defaultGrace.String(), "how long a node may take to end before it gets SIGKILL")
}

func readShutdown(p *fault.Params) shutdown {
	signal, ok := map[string]syscall.Signal{
		"TERM": syscall.SIGTERM, "INT": syscall.SIGINT, "QUIT": syscall.SIGQUIT, "HUP": syscall.SIGHUP,
		"USR1": syscall.SIGUSR1, "USR2": syscall.SIGUSR2, "KILL": syscall.SIGKILL,
	}[strings.TrimPrefix(strings.ToUpper(p.Text("signal")), "SIG")]
	if !ok {
		p.Reject("signal", "is not accepted")
	}
	return shutdown{signal, p.Duration("grace")}
}

// end ends a node, and adds it to the evidence.
func (s shutdown) end(ctx context.Context, t fault.Target, n fault.Node, w *history.FaultWindow) error {
	if s.grace == defaultGrace {
		s.grace = cmp.Or(cluster.FactsOf(t.Server).StopGrace[n.Number], s.grace)
	}
	began := t.Elapsed()
	forced, err := n.Shutdown(ctx, s.signal, s.grace)
	if err != nil {
		return err
	}
	w.Effective, w.Nodes = true, append(w.Nodes, n.Number)
	w.Facts["signal"], w.Facts["shutdown_ms"] = int64(s.signal), max(w.Facts["shutdown_ms"], (t.Elapsed()-began).Milliseconds())
	if forced && ctx.Err() == nil {
		w.Facts["killed_after_grace"]++
		w.Limit = "a node did not end within the grace period and got SIGKILL, so its own shutdown was not tested to the end"
	}
	return nil
}
