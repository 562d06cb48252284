package client

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/stdlib/each"
)

// The operations of the workload families.
const (
	opPut    = "put"
	opGet    = "get"
	opList   = "list"
	opDelete = "delete"
	opSwap   = "swap"
	opTxn    = "txn"
)

// Put stores a value.
func (c *Client) Put(ctx context.Context, node int, key, value string, sent func()) cluster.WriteResult {
	return c.do(ctx, node, call{op: opPut, args: []any{key, value}, sent: sent})
}

// Delete removes a key.
func (c *Client) Delete(ctx context.Context, node int, key string, sent func()) cluster.WriteResult {
	return c.do(ctx, node, call{op: opDelete, args: []any{key}, sent: sent})
}

// Swap replaces a value if it is the expected one.
func (c *Client) Swap(ctx context.Context, node int, s cluster.Swap) cluster.WriteResult {
	r := c.do(ctx, node, call{op: opSwap, args: []any{s.ID, s.Expected, s.Value}, sent: s.Sent})
	r.Mismatch, r.NotFound = r.Mismatch || r.NotFound, false
	return r
}

// Get reads one key.
func (c *Client) Get(ctx context.Context, node int, key string) (value string, found bool, err error) {
	var got *string
	r := c.do(ctx, node, call{op: opGet, args: []any{key}, isRead: true, value: &got})
	if err := failure(r); err != nil && !r.NotFound {
		return "", false, err
	}
	if got == nil {
		return "", false, nil
	}
	return *got, true, nil
}

// List returns the values of a node whose keys begin with a prefix.
func (c *Client) List(ctx context.Context, node int, prefix string) (map[string]string, error) {
	var all map[string]*string
	if err := failure(c.do(ctx, node, call{op: opList, args: []any{prefix}, isRead: true, isLong: true, value: &all})); err != nil {
		return nil, err
	}
	if all == nil { // a forgotten return would otherwise look like the loss of all keys
		return nil, c.badValue(opList, nil)
	}
	if err := new(bounded.List).Add(0, len(all)); err != nil {
		return nil, err
	}
	values := map[string]string{}
	for key, value := range all {
		if value != nil && strings.HasPrefix(key, prefix) { // null is a key that was deleted during the listing
			values[key] = *value
		}
	}
	return values, nil
}

// Transact runs a transaction on lists. The key of a list is the prefix and its number.
func (c *Client) Transact(ctx context.Context, node int, prefix string, t cluster.Transaction) (r cluster.TransactionResult) {
	steps, reads := make([][2]any, len(t.Steps)), 0
	for i, s := range t.Steps {
		if steps[i][0] = fmt.Sprint(prefix, s.Key); s.Append == 0 {
			reads++
		} else {
			steps[i][1] = s.Append
		}
	}
	r.WriteResult = c.do(ctx, node, call{op: opTxn, args: []any{steps}, sent: t.Sent, isRead: t.Local, isLong: t.Local, value: &r.Lists})
	if r.Outcome == cluster.Acknowledged && len(r.Lists) != reads {
		return cluster.TransactionResult{WriteResult: cluster.WriteResult{Err: c.badValue(opTxn, r.Lists)}}
	}
	return r
}

// Ready returns an error unless a node serves, or the client cannot tell.
func (c *Client) Ready(ctx context.Context, node int) error {
	if !c.Offers(opReady) {
		return nil
	}
	return failure(c.do(ctx, node, call{op: opReady, isRead: true}))
}

// Leader asks a node for the leader. The answer is true, or the name, number or address of a node.
func (c *Client) Leader(ctx context.Context, node int) (string, error) {
	var leader any
	err := failure(c.do(ctx, node, call{op: opLeader, isRead: true, value: &leader}))
	return fmt.Sprint(leader), err
}

// Call calls a method that a description names, and returns its value as JSON.
func (c *Client) Call(ctx context.Context, node int, method string, args []string, sent func()) (value json.RawMessage, r cluster.WriteResult) {
	r = c.do(ctx, node, call{op: method, args: each.Map(args, func(text string) any { return text }), sent: sent, value: &value})
	return value, r
}
