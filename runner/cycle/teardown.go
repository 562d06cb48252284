package cycle

import (
	"context"
	"fmt"
	"os"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/files/keepdata"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/growth"
	"chaosctl/metrics/history"
	"chaosctl/runner/injection"
)

// undoFaults ends everything that belongs to this cycle alone. It runs on every way out.
func (c *cycle) undoFaults(ctx context.Context) {
	c.usage.record()
	c.rec.beginTeardown()
	c.tearDown(ctx, c.cleanup)
}

// stopCluster stops the nodes, and collects the evidence that they leave. Call it after undoFaults.
func (c *cycle) stopCluster(ctx context.Context) {
	c.stopNodes(ctx)
	c.tearDown(ctx, &c.deployment.cleanup)
}

// stopNodes is the first part of stopCluster. It leaves the disks of the nodes in place.
func (c *cycle) stopNodes(ctx context.Context) {
	var steps cleanupStack
	if c.nodes.exists() {
		steps.push(c.inspector.stopNodes)
	}
	c.tearDown(ctx, &steps)
}

// stopAndJudge stops the cluster like stopCluster, and returns the result of the cycle. For a failure, it also keeps the unusual output,
// the requests, and the nodes' data. The data goes to dataDir, unless that is "". explain starts another cluster, so it is called
// only once this one is gone.
func (c *cycle) stopAndJudge(ctx context.Context, dataDir string, explain func(context.Context, *cycle, metrics.Verdict)) Result {
	c.requests.end(ctx)
	c.stopNodes(ctx)
	checkLab(c.plan.Lab, c.rec)
	h := &c.rec.history
	h.Refusals = metrics.LastingRefusals(h)
	judged := c.rec.judge()
	var dataErr error
	if judged.verdict == metrics.Fail || len(h.Refusals) > 0 {
		h.Output = unusualOutput(c.plan, c.rec, c.logs.logState)
		h.Requests = c.requests.requests()
		dataErr = c.keepData(dataDir)
	}
	c.rec.extendTeardown(c.deployment.cleanup.run(ctx))
	checkLab(c.plan.Lab, c.rec)
	ended := c.rec.elapsed()
	explain(ctx, c, judged.verdict)
	c.rec.controlTime = c.rec.elapsed() - ended
	if judged.problems != c.rec.countProblems() || len(h.Refusals) > 0 {
		judged = c.rec.judge()
	}
	if judged.verdict != metrics.Fail && len(h.Refusals) > 0 {
		h.Output = nil
		h.Requests = nil
		dataErr = os.RemoveAll(dataDir) // does nothing without a name
	}
	result := c.rec.resultOf(judged)
	if dataErr != nil {
		result.Record.Notes = append(result.Record.Notes, fmt.Sprintf("the data of a failed cycle was not kept: %v", dataErr))
	}
	return result
}

// keepData saves the data of the nodes in a folder. It keeps nothing of nodes on other hosts. Files cannot be redacted, so if there
// are secrets, it keeps them only if the user has asked for that.
func (c *cycle) keepData(to string) error {
	isLocal := c.attached == nil && c.nodes.exists() && !slices.ContainsFunc(c.nodes.all(), isMirror)
	mayLeakSecrets := c.plan.Redactor.HasSecrets() && !c.plan.KeepsSecretData
	if to == "" || !isLocal || mayLeakSecrets {
		return nil
	}
	return keepdata.Copy(each.Map(c.nodes.configs(), func(n cluster.NodeConfig) string { return n.Dir }), to)
}

func isMirror(n lab.Node) bool {
	_, is := n.(lab.Mirror)
	return is
}

// tearDown runs cleanup steps as a part of the last stage.
func (c *cycle) tearDown(ctx context.Context, steps *cleanupStack) {
	if c.nodes.wasReady { // a node that was never ready broke no guarantee
		c.nodes.recordExits()
	}
	err := steps.run(ctx)
	c.rec.extendTeardown(err)
}

// isReusable reports whether the cycle has left its cluster as the next one needs it: complete, in agreement, and without a node
// that may still exit because of an error of its disk.
func (c *cycle) isReusable() bool {
	if c.plan.Reuse < 2 || c.plan.runsSuite() || !c.nodes.wasReady || c.rec.hasProblem() || len(metrics.LastingRefusals(&c.rec.history)) > 0 {
		return false
	}
	if slices.ContainsFunc(c.plan.Schedule.Faults(), injection.IsUpgrade) { // the next cycle needs the first program again
		return false
	}
	for i, n := range c.nodes.all() {
		if !n.Running() || c.rec.history.MayExit(i, c.rec.elapsed()) {
			return false
		}
		err := c.logs.scan(i, n)
		if err != nil || c.logs.isTooLong(i) {
			return false // the teardown reports a log that cannot be read
		}
	}
	isSettled := c.settler.hasAgreed || c.load.workload.Read == nil
	return isSettled && c.audit.allowsReuse() && !c.chain.isSpent && !hasBrokenUser(c.rec.history.Liveness)
}

// handOver returns the cluster for the next attempt or cycle.
func (c *cycle) handOver(record metrics.Record) *deployment {
	c.deployment.attempts = append(c.deployment.attempts, history.Attempt{Cycle: c.plan.number, Attempt: c.plan.attempt})
	c.deployment.life = lifeOf(c)
	c.deployment.peaks = growth.Peaks(&c.rec.history)
	c.rereader.keepRows(record, c.load.workload.Read, c.liveness.retried)
	return c.deployment
}
