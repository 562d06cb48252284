package plugin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

const (
	// healBudget bounds heal, observe and the rollback together. The harness abandons a fault soon after.
	healBudget = 2 * fault.HealTimeout
	// signalTimeout is how long a signal of a plug-in may take to stop or end a node.
	signalTimeout = 2 * time.Second
	pollInterval  = time.Millisecond
)

// evidence is the answer to inject, observe and heal.
type evidence struct {
	envelope
	Effective *bool            `json:"effective"`
	Facts     map[string]int64 `json:"facts"`
	Reason    string           `json:"reason"`
	NoTarget  bool             `json:"no_target"`
	Killed    bool             `json:"killed"`
	Stopped   bool             `json:"stopped"`
	Isolated  bool             `json:"isolated"`
}

func (e evidence) isEffective() bool { return e.Effective != nil && *e.Effective }

// with adds a later answer, which has the last word on the effect.
func (e evidence) with(later evidence) evidence {
	facts := map[string]int64{}
	maps.Copy(facts, e.Facts)
	maps.Copy(facts, later.Facts)
	return evidence{
		Effective: cmp.Or(later.Effective, e.Effective), Facts: facts, Reason: cmp.Or(later.Reason, e.Reason), NoTarget: e.NoTarget || later.NoTarget,
		Killed: e.Killed || later.Killed, Stopped: e.Stopped || later.Stopped, Isolated: e.Isolated || later.Isolated,
	}
}

// injection is one use of a plug-in, from plan to heal.
type injection struct {
	injector
	target   fault.Target
	selected fault.Node
	seed     int32
	state    string   // a folder
	undo     []string // from plan; may be empty

	healErr error // why heal has failed
	isGone  bool  // the fault was healed or rolled back
}

// endCampaign marks the error of a broken plug-in, with which further cycles would fail too.
func endCampaign(err error) error {
	if err == nil {
		return nil
	}
	return &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
}

// Inject implements fault.Injector.
func (i injector) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	selected, err := i.node.Select(t)
	if err == nil {
		err = selected.CheckAlive()
	}
	if err != nil {
		return nil, err
	}
	n := &injection{injector: i, target: t, selected: selected, seed: t.Rand.Int32()}
	if n.state, err = os.MkdirTemp(filepath.Dir(selected.Dir), "plugin-"); err != nil { // it goes with the nodes' data in any case
		return nil, err
	}
	if err := n.plan(ctx); err != nil {
		return nil, errors.Join(cmp.Or(context.Cause(ctx), endCampaign(err)), n.cleanUp())
	}
	w, err := n.inject(ctx)
	if err == nil {
		return t.Active(w, n.heal), nil
	}
	if _, isMiss := errors.AsType[*fault.NoTargetError](err); !isMiss {
		err = cmp.Or(context.Cause(ctx), endCampaign(err))
	}
	return nil, t.Abort(ctx, []int{selected.Number}, err, func(short context.Context) error {
		if ctx.Err() != nil { // the harness waits only briefly now
			return n.rollBack(short)
		}
		return n.rollBack(context.WithoutCancel(ctx))
	})
}

func (n *injection) request(verb string) request {
	c := &topology{Primary: n.target.Primary, Quorum: n.target.Quorum, Seed: n.seed, State: n.state}
	for number, process := range n.target.Nodes {
		pids, _ := process.PIDs() // a node that has ended has none
		c.Nodes = append(c.Nodes, node{number, n.target.Configs[number].Address(), n.target.Dirs[number], append([]int{}, pids...)})
	}
	c.Node = c.Nodes[n.selected.Number]
	return request{Verb: verb, Params: n.params, topology: c}
}

func (n *injection) run(ctx context.Context, cmd *exec.Cmd) error {
	return n.target.Run(ctx, n.selected.Number, cmd)
}

// call runs a verb beside the node. A simulated crash comes at the worst moment: after the change, or before the repair.
func (n *injection) call(ctx context.Context, verb string, answer any) error {
	crashes := n.plugin.CrashAt == verb
	if !crashes || verb != verbHeal {
		if err := n.plugin.call(ctx, n.run, n.request(verb), answer); err != nil || !crashes {
			return err
		}
	}
	n.plugin.CrashAt = ""
	return n.plugin.errorf("%s %s", verb, simulatedCrash)
}

func (n *injection) plan(ctx context.Context) error {
	var answer struct {
		envelope
		Undo []string `json:"undo"`
	}
	err := n.call(ctx, verbPlan, &answer)
	n.undo = answer.Undo
	return err
}

func (n *injection) inject(ctx context.Context) (w history.FaultWindow, err error) {
	var injected, observed evidence
	if err := n.call(ctx, verbInject, &injected); err != nil {
		return w, err
	}
	if !injected.NoTarget {
		if err := n.awaitSignals(ctx, injected); err != nil { // else observe may look before a signal has arrived
			return w, err
		}
		if err := n.call(ctx, verbObserve, &observed); err != nil {
			return w, err
		}
	}
	e := injected.with(observed)
	switch {
	case e.NoTarget:
		return w, &fault.NoTargetError{Reason: cmp.Or(shorten(e.Reason, maxQuote), "it gave no reason")}
	case !e.isEffective():
		return w, n.plugin.errorf("it reports no effect: %s", cmp.Or(shorten(e.Reason, maxQuote), `neither inject nor observe printed "effective": true`))
	case len(e.Facts) == 0:
		e.Facts["observed"] = 1
	}
	nodes := []int{n.selected.Number}
	w = history.FaultWindow{Nodes: nodes, Effective: true, Facts: e.Facts, Killed: e.Killed}
	if e.Stopped {
		w.Stopped = nodes
	}
	if e.Isolated {
		w.Isolated = nodes
	}
	return w, n.awaitSignals(ctx, e)
}

// awaitSignals waits until a claimed signal has arrived, because kill returns before. The harness verifies the claim afterwards.
func (n *injection) awaitSignals(ctx context.Context, e evidence) error {
	ctx, cancel := context.WithTimeout(ctx, signalTimeout)
	defer cancel()
	for {
		claim := ""
		if e.Killed && n.selected.CheckAlive() == nil {
			claim = "killed"
		} else if e.Stopped {
			if _, err := n.selected.CheckStopped(); err != nil && !errors.Is(err, fault.ErrNodeExited) {
				claim = "stopped"
			}
		}
		if claim == "" {
			return nil
		}
		if !wait.Sleep(ctx, pollInterval) {
			return n.plugin.errorf("the claim %q is refuted: node %d still runs", claim, n.selected.Number)
		}
	}
}

// heal fails the first time even if the rollback works, because a cycle with a broken plug-in must not pass.
func (n *injection) heal(ctx context.Context, w *history.FaultWindow) error {
	if n.isGone {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), healBudget, fmt.Errorf("%w in time", errTimeout))
	defer cancel()
	if n.healErr == nil {
		var healed evidence
		if n.healErr = n.call(ctx, verbHeal, &healed); n.healErr == nil {
			_, n.healErr = n.confirm(ctx, verbHeal)
		}
		if n.healErr == nil {
			maps.Copy(w.Facts, healed.Facts)
			return n.cleanUp()
		}
	}
	switch err := n.rollBack(ctx); {
	case err == nil:
		return endCampaign(fmt.Errorf("%w; %s", n.healErr, rolledBack))
	case len(n.undo) > 0:
		return endCampaign(fmt.Errorf("%w; %w", n.healErr, errors.Unwrap(err)))
	}
	return endCampaign(n.healErr)
}

// confirm kills what the plug-in has left running, and asks it whether the fault is gone.
func (n *injection) confirm(ctx context.Context, step string) (remains bool, err error) {
	if !killMarked(stateVariable + "=" + n.state) {
		return true, n.plugin.errorf("a process that it has started does not end after SIGKILL")
	}
	if n.selected.CheckAlive() != nil {
		return false, nil //nolint:nilerr // the end of a node stays observable until the campaign restarts it
	}
	var observed evidence
	if err := n.call(ctx, verbObserve, &observed); err != nil || !observed.isEffective() {
		return false, err
	}
	return true, n.plugin.errorf("observe still reports the effect after %s: %s", step, cmp.Or(shorten(observed.Reason, maxQuote), `"effective": true`))
}

// rollBack removes the fault after a failure: with the undo command, or else with heal. It returns an *Error.
func (n *injection) rollBack(ctx context.Context) error {
	step, args := "its undo command", n.undo
	if len(args) == 0 {
		step, args = verbHeal, []string{n.plugin.Path, verbHeal}
	}
	stdout, err := n.plugin.execute(ctx, n.run, n.request(verbHeal), args)
	if err == nil && len(n.undo) == 0 {
		err = decode(stdout, &evidence{})
	}
	if err != nil {
		killMarked(stateVariable + "=" + n.state)
		return n.plugin.errorf("%s %w", step, err)
	}
	if remains, err := n.confirm(ctx, step); remains { // observe itself may be the broken verb
		return err
	}
	return n.cleanUp()
}

func (n *injection) cleanUp() error {
	killMarked(stateVariable + "=" + n.state)
	if err := os.RemoveAll(n.state); err != nil {
		return n.plugin.errorf("remove its state: %w", err)
	}
	n.isGone = true
	return nil
}
