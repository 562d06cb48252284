// Package commit has the faults at the commits of SQLite, which pass no proxy.
package commit

import (
	"context"
	"errors"
	"syscall"
	"time"

	"chaosctl/cluster/hook/sqlitecalls"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/place"
	"chaosctl/faults/proxy"
	"chaosctl/internal/linux/seccomp"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// KillName is that of the fault which ends its node.
const KillName = "sqlite_kill"

const ioError proxy.Outcome = "I/O error"

// Kinds returns the faults.
func Kinds() []fault.Kind {
	failing := kind("sqlite_error", "let a commit of SQLite fail with an I/O error", false)
	failing.Spec.Params = append(failing.Spec.Params, fault.DurationParam("for", "10s", "the longest time of the fault"))
	killing := kind(KillName, "kill a node (SIGKILL) at a commit of SQLite", true)
	killing.Spec.Params = append(killing.Spec.Params, place.WhenParam(), fault.DownParam())
	killing.Spec.ConflictKey = "process"
	return []fault.Kind{failing, killing}
}

func kind(name, summary string, kills bool) fault.Kind {
	params := place.RequestParams("the commits that count, such as \"COMMIT shop.db\"", 5*time.Second)
	params[0].Default = "*"
	params[0].Range = "COMMIT and the name of a file in quotes, in which * matches any text"
	return fault.Kind{
		Spec: fault.Spec{
			Name: name, Summary: summary, Steps: kills, SteadyLoad: true,
			Params: append([]fault.Param{fault.NodesParam("node", "any", "the nodes whose commits count")}, params...),
			Needs:  fault.Needs{Lab: []lab.Capability{lab.Signals, lab.LocalProcesses}},
		},
		Tactics: []fault.Tactic{{Target: fault.OnCommit, Params: "request=*"}},
		New: func(p *fault.Params) fault.Injector {
			p.OmitDefault("nth")
			return injector{
				nodes: p.Nodes("node"), request: p.Text("request"), nth: p.Number("nth", 1, place.MaxCount), wait: p.Duration("wait"),
				kills: kills, isBefore: kills && place.IsBefore(p),
			}
		},
	}
}

type injector struct {
	nodes   fault.Nodes
	request string
	nth     int
	wait    time.Duration

	kills, isBefore bool
}

// Inject returns at once for an error, and after the hit for a kill.
func (in injector) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	watcher := sqlitecalls.Of(t.Server)
	if watcher == nil {
		return nil, errors.New("the system calls of the nodes are not filtered, as with --allow all")
	}
	nodes := place.Candidates(t, in.nodes)
	target := Target{Watcher: watcher, Nodes: nodes, Request: in.request, Nth: in.nth}
	if !in.kills {
		a := target.arm(sqlitecalls.Commit, ioError, func(sqlitecalls.Event) seccomp.Decision { return seccomp.Decision{Errno: syscall.EIO} })
		timer := time.AfterFunc(in.wait, a.end)
		return injection{t.Active(history.FaultWindow{Nodes: nodes}, func(_ context.Context, w *history.FaultWindow) error {
			timer.Stop()
			a.end()
			a.addEvidence(w)
			return nil
		}), a}, nil
	}
	killed := make(chan struct{})
	defer close(killed)
	step, outcome := sqlitecalls.End, proxy.ResponseHeld
	if in.isBefore {
		step, outcome = sqlitecalls.Commit, proxy.RequestLost
	}
	a := target.arm(step, outcome, func(sqlitecalls.Event) seccomp.Decision {
		<-killed // A node with a filter for its disk would ignore a hold at a write.
		return seccomp.Decision{}
	})
	t.Pacer.Release(1)
	limited, cancel := context.WithTimeout(ctx, in.wait)
	defer cancel()
	wait.For(limited, a.done)
	a.end()
	w := history.FaultWindow{Nodes: nodes}
	if hits := a.Hits(); len(hits) > 0 {
		var err error
		if w, err = t.Kill(ctx, hits[0].From); err != nil {
			return nil, err
		}
	}
	a.addEvidence(&w)
	return injection{t.Active(w, nil), a}, nil
}

type injection struct {
	fault.Injection
	*aim
}

// Done implements fault.Finisher.
func (i injection) Done() <-chan struct{} { return i.done }
