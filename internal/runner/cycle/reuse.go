package cycle

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"chaosctl/internal/runner/assertions"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// maxReusedLog is the size of a node's log at which a cluster is replaced. A log that becomes much longer loses its middle, and then
// the lines of the next cycle cannot be found.
const maxReusedLog = 8 << 20

// deployment is the state that lasts as long as a cluster. With Runner.Reuse, that is several cycles.
type deployment struct {
	attempts []history.Attempt // that have ended on the cluster, in order
	exits    map[int]int       // by node: how many are in the history of a cycle
	logs     map[int]int64     // by node: how many bytes a cycle has scanned
	marks    logMarks
	faults   map[string][][]scheduledFault // by schedule and round
	files    map[int][]string              // by node: see reachFiles
	settled  []settledRows                 // of earlier cycles; the first one is read next
	keptRows int                           // of those

	assertions assertions.Collector

	mu      sync.Mutex   // guards cleanup
	cleanup cleanupStack // runs once all nodes have ended
}

func newDeployment() *deployment {
	return &deployment{exits: map[int]int{}, logs: map[int]int64{}, faults: map[string][][]scheduledFault{}, files: map[int][]string{}}
}

func (d *deployment) pushCleanup(step func(context.Context) error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cleanup.push(step)
}

// HasCluster reports whether a cycle has left its cluster to the next one. That cycle must run, even if its context has ended,
// because the last cycle of a cluster stops and inspects it.
func (r *Runner) HasCluster() bool { return r.previous != nil }

// takeOver continues on the cluster of an earlier cycle, with the faults that were prepared before its start.
func (c *cycle) takeOver(previous *cycle) {
	c.deployment, c.nodes, c.harness, c.allReady = previous.deployment, previous.nodes, previous.harness, true
	c.history.PrecededBy = slices.Clone(c.deployment.attempts)
	c.history.Namespace = c.ownName(c.history.Namespace)
	if previous.number == c.number { // that attempt leaves no record, and a process reports each result only once
		c.history.Assertions = previous.history.Assertions
	}
}

// ownName returns a name of a namespace that no earlier attempt of the cycle has used on this cluster.
func (c *cycle) ownName(name string) string {
	if c.attached != nil {
		return c.attached.namespace(name)
	}
	if slices.ContainsFunc(c.history.PrecededBy, func(a history.Attempt) bool { return a.Cycle == c.number }) {
		return fmt.Sprintf("%s-a%d", name, c.attempt)
	}
	return name
}

// resumeNodes replaces the start of the nodes on a cluster that runs already.
func (c *cycle) resumeNodes(ctx context.Context) {
	c.usedCPU = map[int]float64{}
	for _, n := range c.nodes.Nodes() {
		c.usedCPU[n.Process().PID()] = n.Usage(ctx).CPUSeconds
	}
	ready, cancel := c.Settings.ReadyContext(ctx)
	defer cancel()
	c.observeStart(ctx, ready)
}

// isReusable reports whether the cycle has left its cluster as the next one needs it: complete, in agreement, and without a node
// that may still exit because of an error of its disk.
func (c *cycle) isReusable() bool {
	if c.Reuse < 2 || !c.allReady || c.stopReason != nil || c.history.Interrupted || len(c.history.Errors)+len(c.history.HostErrors) > 0 {
		return false
	}
	if slices.ContainsFunc(c.Schedule.Faults(), isUpgrade) { // the next cycle needs the first program again
		return false
	}
	for i, n := range c.nodes.Nodes() {
		if !n.Running() || c.history.MayExit(i, c.elapsed()) || c.scanLog(i, n) != nil || c.deployment.logs[i] > maxReusedLog {
			return false // the teardown reports a log that cannot be read
		}
	}
	return (c.hasAgreed || c.workload.Read == nil) && c.keepsInvariants()
}

// hasSuccessor reports whether another cycle may follow on the cluster.
func (c *cycle) hasSuccessor() bool {
	cycles := 1
	if earlier := c.deployment.attempts; len(earlier) > 0 {
		cycles += c.number - earlier[0].Cycle
	}
	return cycles < c.Reuse && c.Continues(c.number)
}

// isSound reports whether a cycle has passed. In a timed cycle, some of the faults may have had no effect.
func (c *cycle) isSound(record metrics.Record) bool {
	return record.Verdict == metrics.Pass || c.Schedule.IsTimed() && !slices.ContainsFunc(record.Findings, func(f metrics.Finding) bool {
		return f.Gating && f.Verdict != metrics.Pass && f.Checker != metrics.FaultEffectCheck
	})
}

// handOver leaves the cluster to the next attempt or cycle, if the result of this one allows that.
func (c *cycle) handOver(record metrics.Record, repeat bool) bool {
	if !repeat && (!c.isSound(record) || !c.hasSuccessor()) {
		return false
	}
	c.deployment.attempts = append(c.deployment.attempts, history.Attempt{Cycle: c.number, Attempt: c.attempt})
	c.keepRows(record)
	c.previous = c
	return true
}

// firstAttempt returns the attempt with which a cycle begins.
func (r *Runner) firstAttempt(number, byDefault int) int {
	if i := slices.IndexFunc(r.Replayed, func(a history.Attempt) bool { return a.Cycle == number }); i >= 0 {
		return r.Replayed[i].Attempt
	}
	return byDefault
}

// wasRepeated reports whether another attempt followed this one in the run that is replayed.
func (c *cycle) wasRepeated() bool {
	return slices.Contains(c.Replayed, history.Attempt{Cycle: c.number, Attempt: c.attempt + 1})
}
