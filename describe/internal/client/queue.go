package client

import (
	"context"
	"encoding/json"

	"chaosctl/cluster"
)

// The operations of the family of queues.
const (
	opDeclare = "declare"
	opEnqueue = "enqueue"
	opDequeue = "dequeue"
	opAck     = "ack"
)

// Declare creates a queue. A client without this operation needs none.
func (c *Client) Declare(ctx context.Context, node int, queue string) cluster.WriteResult {
	if !c.Offers(opDeclare) {
		return cluster.WriteResult{Outcome: cluster.Acknowledged}
	}
	return c.do(ctx, node, call{op: opDeclare, args: []any{queue}})
}

// Enqueue adds a message to a queue.
func (c *Client) Enqueue(ctx context.Context, node int, queue, message string, sent func()) cluster.WriteResult {
	return c.do(ctx, node, call{op: opEnqueue, args: []any{queue, message}, sent: sent})
}

// Dequeue takes a message. The delivery keeps its connection, because a receipt is often valid only there.
func (c *Client) Dequeue(ctx context.Context, node int, queue string) (d cluster.Delivery) {
	for _, op := range []string{opDequeue, opAck} {
		if !c.Offers(op) {
			return cluster.Delivery{WriteResult: notOffered(op)}
		}
	}
	k, err := c.connect(ctx, node)
	if err != nil {
		return cluster.Delivery{WriteResult: cluster.WriteResult{Outcome: cluster.Refused, Err: err}}
	}
	var value []json.RawMessage // the message and its receipt
	var message *string
	d.WriteResult = c.exchange(ctx, k, call{op: opDequeue, args: []any{queue}, value: &value})
	if d.Outcome == cluster.Acknowledged && value != nil && (len(value) != 2 || json.Unmarshal(value[0], &message) != nil || message == nil) {
		d.WriteResult = cluster.WriteResult{Err: c.badValue(opDequeue, value)}
	}
	if d.Outcome != cluster.Acknowledged || value == nil {
		c.finish(k, d.Outcome != cluster.Unknown)
		return d
	}
	d.Found, d.Message, d.Abandon = true, *message, k.close
	d.Ack = func(ctx context.Context) cluster.WriteResult {
		r := c.exchange(ctx, k, call{op: opAck, args: []any{value[1]}})
		c.finish(k, r.Outcome == cluster.Acknowledged) // an open connection might hold the message forever
		return r
	}
	return d
}
