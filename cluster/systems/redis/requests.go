package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
)

// The fields of one hash are the rows of a namespace.

func rowID(namespace, key string) string { return namespace + "/" + key }

// Write implements cluster.System. It sends the command once.
func (a *Adapter) Write(ctx context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	result, _ := a.change(ctx, n, w.Sent, "HSET", w.Namespace, w.Key, w.Value)
	result.ID = rowID(w.Namespace, w.Key)
	return result
}

// Delete implements cluster.System. It sends the command once.
func (a *Adapter) Delete(ctx context.Context, n cluster.NodeConfig, d cluster.Deletion) cluster.WriteResult {
	namespace, key, _ := strings.Cut(d.ID, "/")
	result, answer := a.change(ctx, n, d.Sent, "HDEL", namespace, key)
	if result.Outcome == cluster.Acknowledged && answer == "0" {
		result.Outcome, result.NotFound = cluster.Refused, true
	}
	return result
}

// Read implements cluster.RowReader. A replica answers from its own data.
func (a *Adapter) Read(ctx context.Context, n cluster.NodeConfig, id string) (row cluster.Row, found bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, a.options.Timeout)
	defer cancel()
	namespace, key, _ := strings.Cut(id, "/")
	answer, err := ask(ctx, server(n.Address()), "HGET", namespace, key)
	if errors.Is(err, errNil) {
		return cluster.Row{}, false, nil
	}
	if err != nil {
		return cluster.Row{}, false, err
	}
	return cluster.Row{Key: key, ID: id, Value: answer[0]}, true, nil
}

// ReadAll implements cluster.System.
func (a *Adapter) ReadAll(ctx context.Context, n cluster.NodeConfig, namespace string) (cluster.NodeContents, error) {
	answer, err := ask(ctx, server(n.Address()), "HGETALL", namespace)
	if err = cmp.Or(err, new(bounded.List).Add(0, len(answer)/2)); err != nil {
		return cluster.NodeContents{}, fmt.Errorf("read node %d: %w", n.Index, err)
	}
	contents := cluster.NodeContents{Pages: 1, Rows: []cluster.Row{}}
	for i := 0; i+1 < len(answer); i += 2 {
		contents.Rows = append(contents.Rows, cluster.Row{Key: answer[i], ID: rowID(namespace, answer[i]), Value: answer[i+1]})
	}
	return contents, nil
}

// change sends a command once, and WAIT after it if other nodes must have it. Redis has no status codes; the results have those that
// an HTTP server would use.
func (a *Adapter) change(ctx context.Context, n cluster.NodeConfig, sent func(), words ...string) (result cluster.WriteResult, answer string) {
	ctx, cancel := context.WithTimeout(ctx, a.options.Timeout)
	defer cancel()
	conn, err := dial(ctx, server(n.Address()))
	if err != nil {
		return cluster.WriteResult{Outcome: cluster.Refused, Err: err}, ""
	}
	defer conn.Close()
	commands := [][]string{words}
	if a.options.Synchronous && n.Quorum > 1 {
		commands = append(commands, []string{"WAIT", strconv.Itoa(n.Quorum - 1), strconv.FormatInt(n.QuorumTimeout.Milliseconds(), 10)})
	}
	if err := conn.send(commands...); err != nil {
		return cluster.WriteResult{Err: err}, ""
	}
	if sent != nil {
		sent()
	}
	texts, err := conn.receive()
	var refusal serverError
	switch {
	case errors.As(err, &refusal):
		isReplica := strings.HasPrefix(string(refusal), "READONLY") || strings.HasPrefix(string(refusal), "LOADING")
		return cluster.WriteResult{Outcome: cluster.Refused, Code: http.StatusConflict, Body: string(refusal), NotLeader: isReplica}, ""
	case err != nil:
		return cluster.WriteResult{Err: err}, ""
	}
	result = cluster.WriteResult{Outcome: cluster.Acknowledged, Code: http.StatusOK, Acks: 1}
	if len(commands) == 1 {
		return result, texts[0]
	}
	copies, err := conn.receive()
	if err != nil {
		return cluster.WriteResult{Err: err}, ""
	}
	if replicas, _ := strconv.Atoi(copies[0]); replicas+1 < n.Quorum {
		return cluster.WriteResult{Code: http.StatusServiceUnavailable, QuorumNotMet: true, Acks: replicas + 1, Body: "too few replicas have the write"}, ""
	}
	result.Acks = n.Quorum
	return result, texts[0]
}
