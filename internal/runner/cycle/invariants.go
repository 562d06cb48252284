package cycle

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/sys/wait"
	"chaosctl/metrics/history"
)

// Auditor is an adapter with invariants. It remembers what clients have sent to a cluster.
type Auditor interface {
	// Invariants returns them without evaluations.
	Invariants() []history.Invariant
	// Evaluate checks one at a node. The caller adds the node and the times.
	Evaluate(ctx context.Context, n cluster.NodeConfig, invariant string) history.Evaluation
	// Remembered returns the number of operations that invariants get.
	Remembered() int
	// Forget prepares for a cluster without data of the campaign.
	Forget()
}

const (
	auditInterval = 100 * time.Millisecond
	maxAuditPause = 2 * time.Second
	// maxRemembered is the number of operations at which a cluster is replaced, because each evaluation reads them all.
	maxRemembered = 3000
)

// beginAudit evaluates all invariants before the first operation. Those that hold always are then watched until the end of the cycle.
func (c *cycle) beginAudit(ctx context.Context) {
	auditor, ok := c.Server.(Auditor)
	if !ok {
		return
	}
	if c.history.Invariants = auditor.Invariants(); len(c.history.PrecededBy) == 0 {
		auditor.Forget()
	}
	c.audit(ctx, nil, func(evaluate func() history.Evaluation) { evaluate() })()
	watching, stop := context.WithCancel(ctx)
	await := c.audit(watching, holdsAlways, func(evaluate func() history.Evaluation) {
		for e := (history.Evaluation{Holds: true}); !e.IsBroken() && wait.Sleep(watching, pauseAfter(e)); {
			e = evaluate()
		}
	})
	c.stopAudit = func() { stop(); await() }
}

func holdsAlways(v history.Invariant) bool { return !v.Eventually }

// pauseAfter keeps a costly invariant from becoming the main load of a node.
func pauseAfter(e history.Evaluation) time.Duration {
	if e.Error != "" {
		return auditInterval
	}
	return min(max(auditInterval, 5*(e.Ended-e.Began)), maxAuditPause)
}

// finishAudit waits for the invariants that hold eventually. Then it evaluates the others on the final state.
func (c *cycle) finishAudit(ctx context.Context) error {
	if len(c.history.Invariants) == 0 {
		return nil
	}
	until := func(isDecided func(history.Evaluation) bool) func(func() history.Evaluation) {
		return func(evaluate func() history.Evaluation) {
			e := evaluate()
			deadline := e.Began + c.Settings.recoveryLimit()
			for !isDecided(e) && e.Problem == "" && e.Began < deadline && c.checkExits() == nil && wait.Sleep(ctx, pauseAfter(e)) {
				e = evaluate()
			}
		}
	}
	c.mu.Lock()
	for _, v := range c.history.Invariants { // the stage runs again after a late exit
		for i := range v.Evaluations {
			v.Evaluations[i].Final = false
		}
	}
	c.mu.Unlock()
	c.isAuditFinal.Store(true)
	c.audit(ctx, func(v history.Invariant) bool { return v.Eventually }, until(func(e history.Evaluation) bool { return e.Holds }))()
	c.stopAudit()
	c.audit(ctx, holdsAlways, until(func(e history.Evaluation) bool { return e.Error == "" }))()
	return c.checkExits()
}

// audit starts a function for each serving node and each selected invariant; nil selects all.
func (c *cycle) audit(ctx context.Context, selects func(history.Invariant) bool, do func(evaluate func() history.Evaluation)) (await func()) {
	var running sync.WaitGroup
	for i, v := range c.Server.(Auditor).Invariants() {
		for _, node := range c.allNodes() {
			if (selects == nil || selects(v)) && c.isRunning(node) {
				running.Go(func() { do(func() history.Evaluation { return c.evaluate(ctx, i, v.Name, node) }) })
			}
		}
	}
	return running.Wait
}

func (c *cycle) evaluate(ctx context.Context, index int, name string, node int) history.Evaluation {
	began, isFinal := c.elapsed(), c.isAuditFinal.Load()
	e := history.Evaluation{Error: "the node does not run"}
	if n := c.nodes.Nodes()[node]; n.Running() {
		e = c.Server.(Auditor).Evaluate(ctx, n.Config(), name)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	e.Node, e.Began, e.Ended, e.Final = node, began, c.elapsed(), isFinal
	if v := &c.history.Invariants[index]; e.Error == "" || isFinal && ctx.Err() == nil {
		v.Evaluations = append(v.Evaluations, e)
		dropResponse(v.Evaluations)
	}
	return e
}

// dropResponse keeps only the first and the last response of a node's series of equal results.
func dropResponse(all []history.Evaluation) {
	last, series := all[len(all)-1], []int{}
	for i := len(all) - 2; i >= 0 && len(series) < 2; i-- {
		if e := all[i]; e.Node == last.Node {
			if e.Holds != last.Holds || e.IsBroken() != last.IsBroken() {
				return
			}
			series = append(series, i)
		}
	}
	if len(series) == 2 {
		all[series[0]].Detail = ""
	}
}

// keepsInvariants reports whether the next cycle can be judged on this cluster. An excused violation would count against it.
func (c *cycle) keepsInvariants() bool {
	auditor, ok := c.Server.(Auditor)
	return !ok || auditor.Remembered() < maxRemembered && !slices.ContainsFunc(c.history.Invariants, func(v history.Invariant) bool {
		broken, _ := v.Violation()
		return broken != nil || len(v.Evaluations) == 0 || !v.Evaluations[len(v.Evaluations)-1].Holds
	})
}
