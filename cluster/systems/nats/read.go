package nats

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"chaosctl/cluster"
)

// directGet is the subject of questions that a replica answers from its own copy; see replicaConfig.
const directGet = "$JS.API.DIRECT.GET." + stream

// batchSize is the number of questions per round trip. NATS has batches of its own only since version 2.11.
const batchSize = 256

// question selects a message of the stream.
type question struct {
	Last string `json:"last_by_subj,omitempty"`
	Seq  uint64 `json:"seq,omitempty"`
	Next string `json:"next_by_subj,omitempty"`
}

// storedMessage is a message of the stream.
type storedMessage struct {
	seq              uint64
	subject, content string
}

// row returns false for a deletion.
func (m storedMessage) row() (cluster.Row, bool) {
	value, exists := strings.CutPrefix(m.content, mark)
	return cluster.Row{Key: m.subject[strings.LastIndexByte(m.subject, '.')+1:], ID: m.subject, Value: value, Version: int64(m.seq)}, exists
}

// get sends all questions at once and returns the messages that exist. The timeout applies to this round trip.
func (c *connection) get(ctx context.Context, timeout time.Duration, questions ...question) ([]storedMessage, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	deadline, _ := ctx.Deadline()
	if err := c.SetDeadline(deadline); err != nil {
		return nil, err
	}
	batch := bufio.NewWriter(c)
	for _, q := range questions {
		payload, err := json.Marshal(q)
		if err != nil {
			return nil, err
		}
		_, _ = batch.Write(c.publication(directGet, payload)) // Flush returns the error
	}
	if err := batch.Flush(); err != nil {
		return nil, err
	}
	var found []storedMessage
	for range questions {
		answer, err := c.receive()
		switch {
		case err != nil:
			return nil, err
		case answer.status == http.StatusNotFound:
			continue
		case answer.status != 0:
			return nil, fmt.Errorf("status %d: the node does not serve its copy of the stream", answer.status)
		}
		seq, err := strconv.ParseUint(answer.headers["Nats-Sequence"], 10, 64)
		if err != nil {
			return nil, fmt.Errorf("a message has no sequence number: %w", err)
		}
		if err := c.stored.Add(len(answer.headers["Nats-Subject"])+len(answer.payload), 1); err != nil {
			return nil, err
		}
		found = append(found, storedMessage{seq, answer.headers["Nats-Subject"], string(answer.payload)})
	}
	return found, nil
}

func (a *Adapter) dial(ctx context.Context, n cluster.NodeConfig) (*connection, error) {
	ctx, cancel := context.WithTimeout(ctx, a.options.Timeout)
	defer cancel()
	return dial(ctx, client(n))
}

// Read implements cluster.RowReader. A replica answers from its own copy.
func (a *Adapter) Read(ctx context.Context, n cluster.NodeConfig, id string) (row cluster.Row, found bool, err error) {
	conn, err := a.dial(ctx, n)
	if err != nil {
		return row, false, err
	}
	defer conn.Close()
	messages, err := conn.get(ctx, a.options.Timeout, question{Last: id})
	if len(messages) == 0 {
		return row, false, err
	}
	row, found = messages[0].row()
	return row, found, nil
}

// ReadAll implements cluster.System. It returns what the node itself has.
func (a *Adapter) ReadAll(ctx context.Context, n cluster.NodeConfig, namespace string) (cluster.NodeContents, error) {
	conn, err := a.dial(ctx, n)
	if err != nil {
		return cluster.NodeContents{}, fmt.Errorf("read node %d: %w", n.Index, err)
	}
	defer conn.Close()
	messages, err := conn.scan(ctx, a.options.Timeout, namespace)
	if err != nil {
		return cluster.NodeContents{}, fmt.Errorf("read node %d: %w", n.Index, err)
	}
	newest := map[string]uint64{} // a key that is written during the scan is found twice
	for _, m := range messages {
		newest[m.subject] = max(newest[m.subject], m.seq)
	}
	contents := cluster.NodeContents{Pages: 1, Rows: []cluster.Row{}}
	for _, m := range messages {
		if row, exists := m.row(); exists && m.seq == newest[m.subject] && strings.HasPrefix(m.subject, subject(namespace, "")) {
			contents.Rows = append(contents.Rows, row)
		}
	}
	return contents, nil
}

// scan returns the messages of a namespace, and others between them. A search by subject is slow, so it only finds the start of
// each batch. The rest is read by number.
func (c *connection) scan(ctx context.Context, timeout time.Duration, namespace string) ([]storedMessage, error) {
	var all []storedMessage
	for next := uint64(1); ; {
		first, err := c.get(ctx, timeout, question{Seq: next, Next: subject(namespace, ">")})
		if len(first) == 0 {
			return all, err
		}
		questions := make([]question, batchSize)
		for i := range questions {
			questions[i].Seq = first[0].seq + 1 + uint64(i)
		}
		rest, err := c.get(ctx, timeout, questions...)
		if err != nil {
			return nil, err
		}
		all = append(append(all, first...), rest...)
		next = first[0].seq + 1
		for _, m := range rest { // later numbers may have been unused when they were asked for
			next = max(next, m.seq+1)
		}
	}
}
