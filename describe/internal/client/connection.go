package client

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strconv"

	"chaosctl/cluster"
	"chaosctl/runner/load"
)

// harnessSession is the session of requests that no client of the workload sends, such as readings.
const harnessSession = -1

// maxIdle bounds the unused connections to a node. At a fixed rate, every operation has a new client.
const maxIdle = 100

// connection is the driver's connection of one session to one node. It carries one request at a time.
type connection struct {
	process           *process
	id, node, session int
}

func (k connection) close() {
	_ = k.process.send(request{Op: opClose, Connection: k.id, Node: k.node}) // it also ends with the process
}

// call is a request of any workload family.
type call struct {
	op     string
	args   []any
	sent   func() // may be nil
	isRead bool   // it has no effect, so that it can be repeated
	isLong bool   // only the context limits its time
	value  any    // a pointer that gets the value of an acknowledged answer; may be nil
}

// do sends a request to a node, in the session of the context's client. It repeats only a read that the end of the client cut off.
func (c *Client) do(ctx context.Context, node int, r call) cluster.WriteResult {
	if !c.Offers(r.op) {
		return notOffered(r.op)
	}
	result, k := c.doOnce(ctx, node, r)
	if r.isRead && result.Err != nil && ctx.Err() == nil && k.process != nil && k.process.alive.Err() != nil {
		result, _ = c.doOnce(ctx, node, r)
	}
	return result
}

func (c *Client) doOnce(ctx context.Context, node int, r call) (cluster.WriteResult, connection) {
	k, err := c.connect(ctx, node)
	if err != nil {
		return cluster.WriteResult{Outcome: cluster.Refused, Err: err}, k
	}
	result := c.exchange(ctx, k, r)
	c.finish(k, result.Outcome != cluster.Unknown) // else the driver may be in any state
	return result, k
}

func notOffered(op string) cluster.WriteResult {
	return cluster.WriteResult{Outcome: cluster.Refused, Code: codeNotOffered, Body: "the client has no operation " + op}
}

// exchange sends a request on a connection and reads its answer.
func (c *Client) exchange(ctx context.Context, k connection, r call) (result cluster.WriteResult) {
	var a answer
	defer func(ctx context.Context) { observe(ctx, r, a.Value, result) }(ctx)
	if !r.isLong {
		var cancel context.CancelFunc
		ctx, cancel = c.withTimeout(ctx)
		defer cancel()
	}
	a, err := k.process.exchange(ctx, request{Op: r.op, Connection: k.id, Node: k.node, Args: r.args}, r.sent)
	if err != nil {
		return cluster.WriteResult{Err: err}
	}
	if a.AnsweredBy != nil {
		name := fmt.Sprint(a.AnsweredBy)
		node, found := c.config.Node(name)
		if !found {
			return cluster.WriteResult{Err: c.blame(fmt.Errorf("the client reported that %.100q answered %s, which is no node: "+
				"answered_by must be a number from 0 to %d, or an address such as %s", name, r.op, len(c.config.Addresses)-1, c.config.Addresses[0]))}
		}
		load.AnsweredBy(ctx, node)
	}
	if a.Outcome == acknowledged && r.value != nil && a.Value != nil {
		if err := json.Unmarshal(a.Value, r.value); err != nil {
			return cluster.WriteResult{Err: c.badValue(r.op, a.Value)}
		}
	}
	return a.result()
}

// finish ends the use of a connection.
func (c *Client) finish(k connection, isReusable bool) {
	if isReusable {
		c.release(k)
	} else {
		k.close()
	}
}

func (c *Client) badValue(op string, value any) error {
	want := map[string]string{
		opGet: "a string or null", opList: "an object with a string for each key", opTxn: "one list of numbers for each read",
		opDequeue: "null, or a list of the message as a string and its receipt", opProduce: "the offset as a whole number, or null",
	}
	text, _ := json.Marshal(value) // it was JSON before
	return c.blame(fmt.Errorf("the client answered %s with %.200q: want %s", op, text, want[op]))
}

func (c *Client) withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, c.config.Timeout, timeoutError{c})
}

// timeoutError is formatted only when a request needs it.
type timeoutError struct{ client *Client }

func (e timeoutError) Error() string {
	return fmt.Sprintf("no response within %v", e.client.config.Timeout)
}

// connect returns a connection of the context's session that nobody else uses.
func (c *Client) connect(ctx context.Context, node int) (connection, error) {
	k, err := c.unopened(ctx, node)
	if err != nil {
		return k, err
	}
	if idle, ok := c.take(k); ok {
		return idle, nil
	}
	return c.open(ctx, k)
}

// unopened returns the process, node and session of a connection.
func (c *Client) unopened(ctx context.Context, node int) (k connection, err error) {
	k = connection{node: node, session: harnessSession}
	if client, ok := load.ClientOf(ctx); ok {
		k.session = client
	}
	k.process, err = c.running(ctx)
	return k, err
}

func (c *Client) open(ctx context.Context, k connection) (connection, error) {
	host, port, err := net.SplitHostPort(c.config.Addresses[k.node])
	if err != nil {
		return k, err
	}
	to := endpoint{Host: host, Session: k.session}
	if to.Port, err = strconv.Atoi(port); err != nil {
		return k, err
	}
	ctx, cancel := c.withTimeout(ctx)
	defer cancel()
	k.id = k.process.newID()
	a, err := k.process.exchange(ctx, request{Op: opOpen, Connection: k.id, Node: k.node, Args: []any{to}}, nil)
	if err == nil {
		err = failure(a.result())
	}
	if err != nil {
		k.close()
		return k, fmt.Errorf("connect to node %d: %w", k.node, err)
	}
	return k, nil
}

// take removes an idle connection with the process, node and session of the given one.
func (c *Client) take(like connection) (connection, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, k := range slices.Backward(c.idle[like.node]) {
		if k.session == like.session && k.process == like.process {
			c.idle[k.node] = slices.Delete(c.idle[k.node], i, i+1)
			return k, true
		}
	}
	return connection{}, false
}

func (c *Client) release(k connection) {
	c.mu.Lock()
	c.idle[k.node] = append(c.idle[k.node], k)
	c.mu.Unlock()
	c.closeIdle(k.node, maxIdle)
}

// CloseIdle closes the unused connections to a node, for example because they lead to an earlier process of it.
func (c *Client) CloseIdle(node int) { c.closeIdle(node, 0) }

// CloseAllIdle closes the unused connections to all nodes.
func (c *Client) CloseAllIdle() {
	for node := range c.config.Addresses {
		c.CloseIdle(node)
	}
}

func (c *Client) closeIdle(node, keep int) {
	c.mu.Lock()
	surplus := max(0, len(c.idle[node])-keep)
	oldest := c.idle[node][:surplus]
	c.idle[node] = c.idle[node][surplus:]
	c.mu.Unlock()
	for _, k := range oldest {
		k.close()
	}
}
