package liveness

import (
	"maps"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// evidence collects the results of one check. It is safe for concurrent use.
type evidence struct {
	began time.Duration

	mu       sync.Mutex                  // guards the fields below
	servedBy map[string]int              // the last node that has served each operation
	problems map[string]history.Unserved // of required operations
	declined map[operationAt]bool        // true if the node has only declined it, and the description does not expect that
	waits    []history.LivenessWait
	servedAt []time.Duration
	servers  []int    // of each success
	relapsed []string // operations
}

type operationAt struct {
	operation string
	node      int
}

func newEvidence(began time.Duration) *evidence {
	return &evidence{began: began, servedBy: map[string]int{}, problems: map[string]history.Unserved{}, declined: map[operationAt]bool{}}
}

// addResult takes the last attempt of a step.
func (e *evidence) addResult(step load.Step, r result) {
	e.mu.Lock()
	defer e.mu.Unlock()
	at := operationAt{step.Operation, r.node}
	if r.outcome == served || r.outcome == declined {
		e.declined[at] = r.outcome == declined && !r.isListed
	}
	switch {
	case r.outcome == served:
		e.servedBy[step.Operation] = r.node
		e.servedAt = append(e.servedAt, r.ended)
		e.servers = append(e.servers, r.node)
	case r.outcome == skipped || !step.IsRequired:
	case r.outcome != redirected || e.problems[step.Operation].Error == "":
		e.problems[step.Operation] = history.Unserved{Operation: step.Operation, Error: r.problem, Listed: r.isListed}
	}
}

// hasDeclined reports whether the last result of an operation at a node was a refusal that the description does not expect.
func (e *evidence) hasDeclined(operation string, node int) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.declined[operationAt{operation, node}]
}

func (e *evidence) addWait(w history.LivenessWait) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.waits = append(e.waits, w)
}

// addRelapse notes a failure at a node that had served an earlier step.
func (e *evidence) addRelapse(operation string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.relapsed = append(e.relapsed, operation)
}

func (e *evidence) hasRelapse(operation string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Contains(e.relapsed, operation)
}

func (e *evidence) successes() []time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.servedAt)
}

// lastServer returns cluster.AnyNode if no node has served an operation.
func (e *evidence) lastServer(operation string) int {
	e.mu.Lock()
	defer e.mu.Unlock()
	if node, isServed := e.servedBy[operation]; isServed {
		return node
	}
	return cluster.AnyNode
}

func (e *evidence) hasServedAt(nodes []int) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(each.Intersect(e.servers, nodes)) > 0
}

func (e *evidence) hasOpenWait() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.ContainsFunc(e.waits, func(w history.LivenessWait) bool { return !w.Served })
}

func (e *evidence) isWaitingFor(operation string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.ContainsFunc(e.waits, func(w history.LivenessWait) bool { return !w.Served && w.Operation == operation })
}

func (e *evidence) finish(now time.Duration) history.LivenessCheck {
	e.mu.Lock()
	defer e.mu.Unlock()
	check := history.LivenessCheck{Began: e.began, Ended: now, Served: slices.Sorted(maps.Keys(e.servedBy)), Waits: e.waits}
	for _, operation := range slices.Sorted(maps.Keys(e.problems)) {
		if _, isServed := e.servedBy[operation]; !isServed {
			check.Unserved = append(check.Unserved, e.problems[operation])
		}
	}
	return check
}
