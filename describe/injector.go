package describe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/textfile"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

const evidenceInterval = 50 * time.Millisecond

// injector is a described fault with its parameters.
type injector struct {
	steps    faultRequests
	service  *service
	node     fault.NodeChoice
	duration time.Duration
	values   map[string]string // of the parameters
}

func (i *injector) variables(n cluster.NodeConfig) expand.Variables {
	v := i.service.topology.variables(n)
	v.Params = i.values
	v.For = i.duration
	return v
}

// Preflight implements fault.Preflighter. A fault whose program for healing is missing must not be injected.
func (i *injector) Preflight(_ context.Context, host lab.Host) error {
	for _, r := range i.steps.all() {
		if r.Spec().Command == "" {
			continue
		}
		v := withExamples(i.variables(i.service.topology.exampleNode()), i.service.requests.clusterValueNames())
		words, err := i.service.launcher.wordsOn(r.Spec().Command, v)
		switch {
		case err != nil || strings.HasPrefix(words[0], exampleDir): // the folders of nodes do not exist yet
		case len(i.service.launcher.images()) > 0: // the program may be in an image
		case i.service.topology.isRemote(0):
			_, err = host.Program(words[0])
		default:
			err = checkProgram(host, words[0])
		}
		if err != nil {
			return &fault.UnsupportedError{Reason: fmt.Sprintf("%s: %v", r.Place(), err), Remedy: "correct the step, or install its program"}
		}
	}
	return nil
}

// Steps implements attach.Stepper.
func (i *injector) Steps(n cluster.NodeConfig) (texts []string) {
	if !i.node.CanBe(n.Index) {
		return nil
	}
	for _, r := range i.steps.all() {
		s := r.Spec()
		text, _ := expand.Text(s.Request+s.Command, i.variables(n)) // Parse has checked it
		texts = append(texts, string(r.Place())+": "+text)
	}
	return texts
}

func checkProgram(host lab.Host, program string) error {
	find := host.Program
	if strings.Contains(program, "/") {
		find = exec.LookPath
	}
	path, err := find(program)
	if err != nil {
		return err
	}
	return textfile.CheckScript(path)
}

// Inject implements fault.Injector.
func (i *injector) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	node, err := i.node.Select(t)
	if err != nil {
		return nil, err
	}
	if node.Number >= len(t.Configs) {
		return nil, errors.New("the target has no configurations of its nodes")
	}
	on := &nodeSteps{
		steps: i.steps, session: newSession(i.service, 0), node: node, variables: i.variables(t.Configs[node.Number]),
		run: func(ctx context.Context, cmd *exec.Cmd) error { return t.Run(ctx, node.Number, cmd) },
	}
	if adapter, ok := t.Server.(sessionSharer); ok {
		adapter.shareWith(on.session)
		on.variables = on.session.state.addValues(on.variables)
	}
	if on.hasExited() {
		return nil, fmt.Errorf("%s: %w", node.Label(), fault.ErrNodeExited)
	}
	if pids, _ := node.Process.PIDs(); len(pids) > 0 { // a lab may not know them
		on.variables.PID = slices.Min(pids)
	}
	w := history.FaultWindow{Nodes: []int{node.Number}}
	if t.Guard != nil && i.steps.heal.Spec().Command != "" {
		if on.forget, err = t.Guard(ctx, node.Number, i.service.launcher.nodeCommand(i.steps.heal.Spec().Command, on.variables)); err != nil {
			return nil, err
		}
	}
	if err := on.do(ctx, i.steps.inject); err != nil {
		if on.hasExited() {
			err = fmt.Errorf("%w: %w", err, fault.ErrNodeExited)
		}
		return nil, t.Abort(ctx, w.Nodes, err, func(ctx context.Context) error { return on.release(ctx, on.undo(ctx)) })
	}
	began := time.Now()
	heal := on.heal
	if err := on.awaitEvidence(ctx); err != nil {
		w.Reason = "no effect after inject: " + err.Error()
		heal = on.healUnproven
	} else {
		w.Effective = true
		w.Facts = map[string]int64{"evidence_after_ms": time.Since(began).Milliseconds()}
	}
	return t.Active(w, func(ctx context.Context, w *history.FaultWindow) error { return on.release(ctx, heal(ctx, w)) }), nil
}

// release takes the heal command from the node's host, unless healing has failed.
func (n *nodeSteps) release(ctx context.Context, healErr error) error {
	if n.forget == nil || healErr != nil && !errors.Is(healErr, fault.ErrNodeExited) {
		return healErr
	}
	return cmp.Or(n.forget(ctx), healErr)
}

// nodeSteps runs the steps of a fault on one node.
type nodeSteps struct {
	steps     faultRequests
	session   *session
	node      fault.Node
	variables expand.Variables
	run       cluster.RunFunc
	forget    func(context.Context) error // nil unless the host holds the heal command
}

func (n *nodeSteps) hasExited() bool {
	return wait.IsClosed(n.node.Process.Exited())
}

func (n *nodeSteps) do(ctx context.Context, r *request.Request) error {
	defer n.session.CloseIdle()
	if err := n.session.do(ctx, r, request.Call{Variables: n.variables, Run: n.run}).Err(); err != nil {
		return fmt.Errorf("%s on %s: %w", r.Place(), n.node.Label(), err)
	}
	return nil
}

// repeat is cluster.Await, but it also returns the error of a first attempt that was interrupted, which has the words of the step.
func repeat(ctx context.Context, attempt func(context.Context) error) (last error) {
	_ = cluster.Await(ctx, evidenceInterval, func(ctx context.Context) error {
		err := attempt(ctx)
		if err == nil || last == nil || ctx.Err() == nil {
			last = err
		}
		return err
	})
	return last
}

// awaitEvidence repeats the evidence until it holds, because a service may need a moment to react.
func (n *nodeSteps) awaitEvidence(ctx context.Context) error {
	ctx, cancel := wait.ResponseTimeout(ctx, n.steps.evidence.Timeout())
	defer cancel()
	return repeat(ctx, func(ctx context.Context) error { return n.do(ctx, n.steps.evidence) })
}

// awaitNoEvidence repeats the evidence until it fails. Evidence that gives no answer proves nothing, unless it is a request to a
// node that has ended.
func (n *nodeSteps) awaitNoEvidence(ctx context.Context) error {
	return repeat(ctx, func(ctx context.Context) error {
		err := n.do(ctx, n.steps.evidence)
		isUnanswered := err != nil && n.steps.evidence.Spec().Request != ""
		if request.IsFailure(err) || isUnanswered && n.hasExited() {
			return nil
		}
		if err == nil {
			return fmt.Errorf("the evidence on %s still holds after heal", n.node.Label())
		}
		return err
	})
}

func (n *nodeSteps) heal(ctx context.Context, _ *history.FaultWindow) error {
	err := n.do(ctx, n.steps.heal)
	if err == nil {
		return n.awaitNoEvidence(ctx)
	}
	if n.hasExited() && n.awaitNoEvidence(ctx) == nil {
		return fault.ErrNodeExited
	}
	return err
}

// healUnproven heals a fault whose evidence never held. The step may fail because there is nothing to heal.
func (n *nodeSteps) healUnproven(ctx context.Context, _ *history.FaultWindow) error {
	if n.do(ctx, n.steps.heal) != nil {
		return n.awaitNoEvidence(ctx)
	}
	return nil
}

// undo heals what a failed inject may have begun. Only the evidence decides, because heal may find nothing to do.
func (n *nodeSteps) undo(ctx context.Context) error {
	healErr := n.do(ctx, n.steps.heal)
	if err := n.awaitNoEvidence(ctx); err != nil {
		return cmp.Or(healErr, err)
	}
	return nil
}

// sessionSharer is the adapter of a description, whose values and clients a fault file uses too.
type sessionSharer interface{ shareWith(other *session) }
