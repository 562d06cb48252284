package client

import (
	"context"
	"encoding/json"

	"chaosctl/cluster"
)

// The operations on a log, besides opDeclare.
const (
	opProduce = "produce"
	opPoll    = "poll"
	opCommit  = "commit"
)

// LogOperations returns the operations that the client of a log must have.
func LogOperations() []string { return []string{opProduce, opPoll, opCommit} }

// DeclareLog creates a log. A client without this operation needs none.
func (c *Client) DeclareLog(ctx context.Context, node int, log string, partitions int) cluster.WriteResult {
	if !c.Offers(opDeclare) {
		return cluster.WriteResult{Outcome: cluster.Acknowledged}
	}
	return c.do(ctx, node, call{op: opDeclare, args: []any{log, partitions}})
}

// Produce appends a message to a partition.
func (c *Client) Produce(ctx context.Context, node int, log string, partition int, message string, sent func()) (int64, cluster.WriteResult) {
	offset := int64(cluster.NoOffset) // null leaves it unchanged
	result := c.do(ctx, node, call{op: opProduce, args: []any{log, partition, message}, sent: sent, value: &offset})
	return offset, result
}

// Consumer implements cluster.Consumer on a connection of its own, because drivers tie a membership to one.
type Consumer struct {
	Client     *Client
	Log, Group string
	IsRouted   bool // the driver chooses the node, so one connection serves all
	Decode     func(json.RawMessage) ([]cluster.Record, error)

	current *connection
}

// Poll implements cluster.Consumer.
func (m *Consumer) Poll(ctx context.Context, n cluster.NodeConfig) ([]cluster.Record, cluster.WriteResult) {
	if m.current == nil || m.current.node != n.Index && !m.IsRouted {
		m.Close()
		k, err := m.Client.unopened(ctx, n.Index)
		if err == nil {
			k, err = m.Client.open(ctx, k)
		}
		if err != nil {
			return nil, cluster.WriteResult{Outcome: cluster.Refused, Err: err}
		}
		m.current = &k
	}
	var value json.RawMessage
	result := m.Client.exchange(ctx, *m.current, call{op: opPoll, args: []any{m.Log, m.Group}, value: &value})
	if result.Outcome != cluster.Acknowledged || value == nil {
		return nil, result
	}
	records, err := m.Decode(value)
	if err != nil {
		return nil, cluster.WriteResult{Err: m.Client.blame(err)}
	}
	return records, result
}

// Commit implements cluster.Consumer.
func (m *Consumer) Commit(ctx context.Context, _ cluster.NodeConfig, partition int, offset int64) cluster.WriteResult {
	return m.Client.exchange(ctx, *m.current, call{op: opCommit, args: []any{m.Log, m.Group, partition, offset}})
}

// Close implements cluster.Consumer.
func (m *Consumer) Close() {
	if m.current != nil {
		m.current.close()
		m.current = nil
	}
}
