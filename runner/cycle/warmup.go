package cycle

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/message"
	"chaosctl/internal/input/unreadable"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

// Limits of the warm-up.
const (
	warmupWriteTimeout = 5 * time.Second // of one write, unless the system allows more
	maxWarmupTries     = 100_000         // more than fit into its time, so that the writes of all nodes have different numbers
	slowWarmUp         = 2 * time.Second // then the progress shows its response, because the limit may be minutes away
	visibilityTimeout  = time.Second     // until every node shows it

	// A node is read-only once it has promptly refused writes for refusalTimeout, or promptly failed them for errorTimeout.
	refusalTimeout = time.Second
	errorTimeout   = 3 * time.Second
	promptResponse = 500 * time.Millisecond
)

// warmer proves that the service works before the load begins, and finds the nodes that accept changes.
type warmer struct {
	scope
	load     *loadDriver
	observer *observer
	usage    *usageSampler
	past     *pastCycles

	firstID string // the ID of the first write that was acknowledged
}

// limits returns the time for one write, which may have to connect first, and for all attempts on a node.
func (w *warmer) limits() (write, total time.Duration) {
	write = max(warmupWriteTimeout, 2*w.plan.System.Defaults.RequestTimeout)
	return write, max(2*write, w.plan.Settings.ReadyTimeout, w.plan.Settings.MaxRecovery)
}

// skip replaces run for a workload without a warm-up write.
func (w *warmer) skip(ctx context.Context) {
	w.usage.sample(ctx)
	w.findWriters(ctx, "")
	w.past.hasWarmedUp = true
}

// run writes to a separate namespace until one write is acknowledged, and waits until the nodes
// show it. A system that refuses the write would refuse the whole workload, so the campaign ends
// with the system's own message.
func (w *warmer) run(ctx context.Context, space string) error {
	writeTimeout, timeout := w.limits()
	began := time.Now()
	last := w.firstWrite(ctx, space, writeTimeout, timeout)
	switch {
	case unreadable.Is(last.Err):
		return &event.StopReason{Code: event.HarnessFailed, Message: "the warm-up write: " + last.Err.Error()}
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case isRefusal(last):
		return &event.StopReason{Code: event.WriteRefused, Message: fmt.Sprintf(
			"the system refused the warm-up write (status %d): %s%s", last.Code, reasonOf(last), w.loggedProblems())}
	case last.Outcome != cluster.Acknowledged && time.Since(began) < timeout:
		return w.past.clusterFailed(fmt.Errorf("no warm-up write was acknowledged before its node exited: %s%s", describe(last), w.loggedProblems()))
	case last.Outcome != cluster.Acknowledged:
		return w.past.clusterFailed(fmt.Errorf("no warm-up write was acknowledged within %v: %s%s", timeout, describe(last), w.loggedProblems()))
	}
	w.firstID = last.ID
	w.usage.sample(ctx)
	var visible sync.WaitGroup
	visible.Go(func() { w.awaitVisible(ctx, space) })
	w.findWriters(ctx, space)
	visible.Wait()
	w.usage.await()
	w.past.hasWarmedUp = true
	return nil
}

// firstWrite repeats a write until it is acknowledged or cannot be, and returns the last result.
func (w *warmer) firstWrite(ctx context.Context, space string, writeTimeout, timeout time.Duration) (last cluster.WriteResult) {
	began := time.Now()
	deadline := began.Add(timeout)
	limited, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	isReported := w.past.hasWarmedUp
	wait.Poll(limited, func(try int) bool {
		writeCtx, cancel := context.WithTimeout(limited, writeTimeout)
		defer cancel()
		node := w.nodes.leader(writeCtx, w.nodes.readable()[0])
		result := w.load.workload.WarmUp(writeCtx, w.nodes.node(node).Config(), space, try)
		if try > 1 && result.Outcome != cluster.Acknowledged && !time.Now().Before(deadline) {
			return true // the limit has interrupted it, so the attempt before says more about the system
		}
		last = result
		keepsRefusing := isRefusal(last) && !last.NotLeader && try > 1 && time.Since(began) >= refusalTimeout
		isHopeless := keepsRefusing || !w.nodes.isRunning(node) || unreadable.Is(last.Err)
		isOver := last.Outcome == cluster.Acknowledged || isHopeless
		if !isOver && !isReported && time.Since(began) >= slowWarmUp {
			isReported = true
			w.rec.emit(event.Event{Type: event.StartDelayed, Message: "the warm-up fails: " + describe(last) + w.loggedProblems()})
		}
		return isOver
	})
	return last
}

// loggedProblems returns the last error or message of each node that has exited or serves, because a status 500 seldom names its cause. It is empty
// once the service has worked: the result of a cycle then has the logs.
func (w *warmer) loggedProblems() (text string) {
	const searchedLines = 200
	if w.past.hasWarmedUp {
		return ""
	}
	for _, node := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(w.nodes.down(), w.nodes.readable())))) {
		log, err := w.nodes.node(node).Log()
		if err != nil {
			continue
		}
		tail := cluster.NewTail(searchedLines)
		_, _ = io.Copy(tail, log) // a part is enough
		_ = log.Close()
		last := message.Last(tail.Lines()).Message
		if last != "" && !strings.Contains(text, last) {
			text += fmt.Sprintf("; the log of %s says: %s", w.nodes.label(node), last)
		}
	}
	return text
}

// findWriters finds the nodes that accept changes, if clients use no leader. Others may be read-only replicas.
func (w *warmer) findWriters(ctx context.Context, space string) {
	leader, err := w.plan.Server.Leader(ctx, w.nodes.configs())
	if err != nil {
		return
	}
	if leader != cluster.AnyNode && w.plan.System.Roles.Of(leader).Serves {
		return
	}
	accepts := make([]bool, w.plan.Settings.Nodes)
	var nodes sync.WaitGroup
	serving := w.nodes.readable()
	for _, i := range serving {
		n := w.nodes.node(i).Config()
		hadFirstWrite := i == serving[0]
		if hadFirstWrite || w.load.workload.WarmUp == nil {
			accepts[i] = true
			continue
		}
		nodes.Go(func() { accepts[i] = w.acceptsWrites(ctx, n, space) })
	}
	nodes.Wait()
	for node, ok := range accepts {
		if ok {
			w.rec.history.Writers = append(w.rec.history.Writers, node)
		}
	}
	w.past.writers = w.rec.history.Writers
}

// acceptsWrites writes to a node until it acknowledges or proves to be read-only. A slow failure proves nothing: the node may still
// be connecting to its peers.
func (w *warmer) acceptsWrites(ctx context.Context, n cluster.NodeConfig, space string) (accepts bool) {
	writeTimeout, timeout := w.limits()
	if w.past.writers != nil && !slices.Contains(w.past.writers, n.Index) { // an earlier cycle has waited in vain
		timeout = refusalTimeout
	}
	retrying, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	promptSince := time.Now()
	wait.Poll(retrying, func(try int) bool {
		limited, cancel := context.WithTimeout(ctx, writeTimeout)
		defer cancel()
		began := time.Now()
		result := w.load.workload.WarmUp(limited, n, space, n.Index*maxWarmupTries+try)
		isLaterRefusal := try != 1 && isRefusal(result)
		if time.Since(began) > promptResponse && !isLaterRefusal {
			promptSince = time.Now()
		}
		accepts = result.Outcome == cluster.Acknowledged
		failingFor := time.Since(promptSince)
		keepsRefusing := isRefusal(result) && failingFor >= refusalTimeout
		isReadOnly := failingFor >= errorTimeout || keepsRefusing
		return accepts || isReadOnly
	})
	return accepts
}

// isRefusal reports whether a node was reached and refused a write, or a later step of an operation.
func isRefusal(r cluster.WriteResult) bool {
	isRejected := r.Outcome == cluster.Refused || r.Mismatch
	return isRejected && r.Code != 0
}

// awaitVisible waits until every node shows the warm-up write. A node that never does is
// no error yet: the checkers judge it after the workload.
func (w *warmer) awaitVisible(ctx context.Context, space string) {
	if w.load.workload.Read == nil {
		return
	}
	limited, cancel := context.WithTimeout(ctx, visibilityTimeout)
	defer cancel()
	var nodes sync.WaitGroup
	for _, i := range w.nodes.readable() {
		n := w.nodes.node(i)
		nodes.Go(func() {
			wait.Poll(limited, func(int) bool {
				contents, err := w.observer.readWithinLimits(limited, w.load.workload.Read, n.Config(), space)
				isVisible := err == nil && len(contents.Rows) > 0
				if isVisible {
					w.rec.withHistory(func(h *history.History) { h.ShowedWarmUp = true })
				}
				return isVisible || errors.Is(err, cluster.ErrNotLeader)
			})
			if w.plan.System.Traits().Sharded { // most nodes never get the key
				cancel()
			}
		})
	}
	nodes.Wait()
}

func reasonOf(refusal cluster.WriteResult) string {
	if refusal.Body == "" && refusal.Err != nil {
		return refusal.Err.Error()
	}
	return refusal.Body
}

func describe(r cluster.WriteResult) string {
	if r.Err != nil {
		return r.Err.Error()
	}
	if r.Body != "" {
		return fmt.Sprintf("status %d: %s", r.Code, r.Body)
	}
	return fmt.Sprintf("status %d", r.Code)
}
