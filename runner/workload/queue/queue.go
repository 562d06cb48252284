// Package queue is the workload queue: clients enqueue unique messages, and dequeue and acknowledge them.
package queue

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/internal/input/clip"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// maxMessage bounds what the history keeps of a message that no client sent.
const maxMessage = 200

// Kind returns the workload for a registry.
func Kind() load.Kind {
	return load.Kind{
		Name: "queue", Summary: "producers and consumers of a queue, to check delivery and order", Family: history.Queues, New: newWorkload,
	}
}

type workload struct {
	load.Env
	plan
	queue     cluster.Queue
	markers   markerSender
	begun     atomic.Int64 // planned operations
	confirmed atomic.Int64 // acknowledgements of consumers

	mu       sync.Mutex      // guards the fields below
	enqueued map[string]bool // the messages that may be in the queue; true if the system acknowledged them
	consumed map[string]bool // or perhaps consumed
}

func newWorkload(env load.Env) (load.Workload, error) {
	if log, ok := env.Server.(cluster.Log); ok && log.LogSettings().Partitions > 0 {
		return newLogWorkload(env, log), nil
	}
	queue, ok := env.Server.(cluster.Queue)
	if !ok {
		return load.Workload{}, errors.New("it has no queues; a description needs a client and guarantees.delivery, or the section queue")
	}
	w := &workload{Env: env, queue: queue, plan: plan(env.Rand.Uint64()), enqueued: map[string]bool{}, consumed: map[string]bool{}}
	return load.Workload{
		Begin: w.begin, Probe: w.enqueue, IsRead: w.isDequeue, WarmUp: w.warmUp, Finish: w.drain, Digest: w.digest(),
		Liveness: func(check load.Check) load.Checklist { return queueChecklist(w, check) },
	}, nil
}

func (w *workload) begin(call load.Call) load.Request {
	w.begun.Add(1)
	if w.isDequeue(call.Index) {
		return w.dequeue(w.abandons(call.Index))
	}
	return w.enqueue(call)
}

// enqueue names the queue in the message, so that a message of another queue is unexpected.
func (w *workload) enqueue(call load.Call) load.Request {
	return w.enqueueMessage(fmt.Sprintf("%s/%d", w.Namespace, call.Index))
}

func (w *workload) enqueueMessage(message string) load.Request {
	return load.Request{
		Kind: history.Write, Data: history.QueueEvent{Type: history.Enqueue, Message: message}.String(),
		Send: func(ctx context.Context, n cluster.NodeConfig, sent func()) load.Result {
			return load.Result{WriteResult: w.queue.Enqueue(ctx, n, w.Namespace, message, sent)}
		},
		Done: func(op history.Operation) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.enqueued[message] = op.Outcome == history.OK
		},
	}
}

// dequeue is a read for the harness, because an answer to it does not show that the cluster accepts changes.
func (w *workload) dequeue(abandons bool) load.Request {
	return load.Request{
		Kind: history.Read, Data: history.QueueEvent{Type: history.DequeueUnknown}.String(),
		Send: func(ctx context.Context, n cluster.NodeConfig, _ func()) load.Result {
			d := w.consume(ctx, n, abandons)
			return load.Result{WriteResult: d.fetch, Data: d.event.String()}
		},
	}
}

// delivery is a dequeue with its acknowledgement, if there was one.
type delivery struct {
	event      history.QueueEvent
	fetch, ack cluster.WriteResult
}

// consume dequeues one message and acknowledges it.
func (w *workload) consume(ctx context.Context, n cluster.NodeConfig, abandons bool) delivery {
	got := w.queue.Dequeue(ctx, n, w.Namespace)
	d := delivery{fetch: got.WriteResult}
	switch {
	case got.Outcome == cluster.Refused:
		d.event.Type = history.DequeueRefused
	case got.Outcome != cluster.Acknowledged:
		d.event.Type = history.DequeueUnknown
	case !got.Found:
		d.event.Type = history.DequeueEmpty
	case abandons:
		got.Abandon()
		d.event = history.QueueEvent{Type: history.Abandoned, Message: clip.Head(got.Message, maxMessage)}
	default:
		d.ack = got.Ack(ctx)
		d.event = history.QueueEvent{Type: afterAck(d.ack), Message: clip.Head(got.Message, maxMessage)}
	}
	if d.event.Type == history.Consumed {
		w.confirmed.Add(1)
	}
	if d.event.Type == history.Consumed || d.event.Type == history.MaybeConsumed {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.consumed[d.event.Message] = true
	}
	return d
}

// afterAck returns the type of a delivery whose acknowledgement had a result.
func afterAck(r cluster.WriteResult) history.QueueEventType {
	switch r.Outcome {
	case cluster.Refused:
		return history.Abandoned
	case cluster.Acknowledged:
		return history.Consumed
	default:
		return history.MaybeConsumed
	}
}

// warmUp creates the queue of the cycle before any fault. It tries a consumer too, so that a broken one is not blamed on a fault.
func (w *workload) warmUp(ctx context.Context, n cluster.NodeConfig, namespace string, try int) cluster.WriteResult {
	for _, queue := range []string{w.Namespace, namespace} {
		if r := w.queue.Declare(ctx, n, queue); r.Outcome != cluster.Acknowledged {
			return r
		}
	}
	if r := w.queue.Enqueue(ctx, n, namespace, fmt.Sprintf("%s/%d", namespace, try), nil); r.Outcome != cluster.Acknowledged {
		return r
	}
	d := w.queue.Dequeue(ctx, n, namespace)
	if d.Outcome == cluster.Acknowledged && d.Found {
		return d.Ack(ctx)
	}
	return d.WriteResult
}
