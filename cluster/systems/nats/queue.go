package nats

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"time"

	"chaosctl/cluster"
)

// A queue is a durable pull consumer of the one stream, so that faults of the primary hit the leader of its messages. Each message has
// a subject of its own, because the stream keeps one per subject.
const (
	ackWait = time.Second
	// redeliveryTimeout leaves time for the timer of ackWait on a busy host.
	redeliveryTimeout = 3 * ackWait
	// pullWait is how long a dequeue waits. With no_wait, the server would answer from a cached count instead of looking.
	pullWait = 50 * time.Millisecond
)

var _ cluster.Queue = (*Adapter)(nil)

// RedeliveryTimeout implements cluster.Queue.
func (a *Adapter) RedeliveryTimeout() time.Duration { return redeliveryTimeout }

// Declare implements cluster.Queue.
func (a *Adapter) Declare(ctx context.Context, n cluster.NodeConfig, queue string) cluster.WriteResult {
	settings := fmt.Sprintf(`{"stream_name":%q,"config":{"durable_name":%q,"filter_subject":%q,"ack_policy":"explicit","ack_wait":%d}}`,
		stream, queue, subject(queue, ">"), ackWait)
	return a.change(ctx, n, "$JS.API.CONSUMER.DURABLE.CREATE."+stream+"."+queue, settings, nil)
}

// Enqueue implements cluster.Queue.
func (a *Adapter) Enqueue(ctx context.Context, n cluster.NodeConfig, queue, message string, sent func()) cluster.WriteResult {
	return a.change(ctx, n, subject(queue, rand.Text()), message, sent)
}

// Dequeue implements cluster.Queue.
func (a *Adapter) Dequeue(ctx context.Context, n cluster.NodeConfig, queue string) (d cluster.Delivery) {
	ctx, cancel := context.WithTimeout(ctx, a.options.Timeout)
	defer cancel()
	conn, err := dial(ctx, client(n))
	if err != nil {
		d.Outcome, d.Err = cluster.Refused, err
		return d
	}
	defer conn.Close()
	m, err := conn.ask("$JS.API.CONSUMER.MSG.NEXT."+stream+"."+queue, fmt.Appendf(nil, `{"batch":1,"expires":%d}`, pullWait))
	switch {
	case err != nil:
		d.Err = err
	case m.status == http.StatusRequestTimeout:
		d.Outcome, d.Code = cluster.Acknowledged, m.status
	case m.status == http.StatusServiceUnavailable: // not NotLeader: every node passes requests on to the leader
		d.Outcome, d.Code, d.Body = cluster.Refused, m.status, "no responders"
	case m.status != 0 || m.reply == "":
		d.Code, d.Body = m.status, fmt.Sprintf("status %d", m.status)
	default:
		d.Outcome, d.Code, d.Found, d.Message = cluster.Acknowledged, http.StatusOK, true, string(m.payload)
		d.Ack, d.Abandon = func(ctx context.Context) cluster.WriteResult { return a.ack(ctx, n, m.reply) }, func() {}
	}
	return d
}

// ack asks for a confirmation, which NATS calls a double acknowledgement.
func (a *Adapter) ack(ctx context.Context, n cluster.NodeConfig, subject string) cluster.WriteResult {
	ctx, cancel := context.WithTimeout(ctx, a.options.Timeout)
	defer cancel()
	conn, err := dial(ctx, client(n))
	if err != nil {
		return cluster.WriteResult{Outcome: cluster.Refused, Err: err}
	}
	defer conn.Close()
	answer, err := conn.ask(subject, []byte("+ACK"))
	if err != nil || answer.status != 0 {
		return cluster.WriteResult{Code: answer.status, Err: err}
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: http.StatusOK}
}
