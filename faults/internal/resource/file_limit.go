package resource

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// FileLimit makes a node run out of file descriptors, so that it cannot open files and connections.
func FileLimit() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "file_limit",
			Summary: "let one node run out of file descriptors (EMFILE)",
			Params: []fault.Param{
				fault.NodeParam("node", "any", "the node to limit"),
				{
					Name: "limit", Default: "auto", Range: "auto, or a number from 3 to 1000000",
					Help: "descriptors per process, as with ulimit -n; auto leaves it none, one and two free ones in turn",
				},
				mayExitParam("false", "whether the node may exit for lack of descriptors; it is then restarted"),
				fault.DurationParam("for", "500ms", "how long the limit holds"),
			},
			ConflictKey: "files",
			Coverage:    fault.Coverage{Overlap: true},
			Needs:       fault.Needs{Lab: []lab.Capability{lab.LocalProcesses}},
		},
		Variants: []string{"may_exit=true"},
		New: func(p *fault.Params) fault.Injector {
			f := fileLimit{node: p.Node("node"), mayExit: p.Bool("may_exit")}
			if p.Text("limit") != "auto" {
				f.limit = uint64(p.Number("limit", 3, 1_000_000))
			}
			return f
		},
	}
}

type fileLimit struct {
	node    fault.NodeChoice
	limit   uint64 // 0 for auto
	mayExit bool
}

// With no free descriptor, a server cannot even accept a request. With one or two, it fails at a later step, which is where data is
// lost. So each number holds for a while.
const (
	maxFree       = 2
	freeInterval  = 80 * time.Millisecond
	checkInterval = 10 * time.Millisecond
)

// Inject returns once all processes of the node have the limit.
func (f fileLimit) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, err := f.node.Select(t)
	if err == nil {
		err = n.CheckAlive()
	}
	if err != nil {
		return nil, err
	}
	l := &limiter{process: n.Process, fixed: f.limit, known: map[int]*limitedProcess{}}
	// The first, harmless step shows that all processes can be changed, before one of them can fail.
	if err = cmp.Or(l.apply(l.almostAsBefore), context.Cause(ctx)); err == nil {
		err = l.apply(l.leaving(0))
	}
	if err != nil {
		return nil, t.Abort(ctx, []int{n.Number}, fmt.Errorf("limit the files of %v: %w", n, err), l.restore)
	}
	w := history.FaultWindow{Nodes: []int{n.Number}, Starved: f.mayExit, Facts: map[string]int64{}}
	l.describe(&w)
	began := t.Elapsed()
	stop := repeat(checkInterval, func() {
		_ = l.apply(l.leaving(uint64((t.Elapsed() - began) / freeInterval % (maxFree + 1)))) // the earlier limits hold
	})
	return t.Active(w, func(ctx context.Context, w *history.FaultWindow) error {
		stop()
		l.describe(w)
		return l.restore(ctx)
	}), nil
}
