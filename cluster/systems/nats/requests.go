package nats

import (
	"context"
	"encoding/json"
	"net/http"

	"chaosctl/cluster"
)

// A message is a value after a mark. An empty message means that the key was deleted.
const mark = "="

func subject(namespace, key string) string { return stream + "." + namespace + "." + key }

// Write implements cluster.System. It sends the message once.
func (a *Adapter) Write(ctx context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	id := subject(w.Namespace, w.Key)
	result := a.change(ctx, n, id, mark+w.Value, w.Sent)
	result.ID = id
	return result
}

// Delete implements cluster.System. It sends the message once.
func (a *Adapter) Delete(ctx context.Context, n cluster.NodeConfig, d cluster.Deletion) cluster.WriteResult {
	return a.change(ctx, n, d.ID, "", d.Sent)
}

// change publishes a message. JetStream acknowledges it when most replicas have it.
func (a *Adapter) change(ctx context.Context, n cluster.NodeConfig, id, content string, sent func()) cluster.WriteResult {
	ctx, cancel := context.WithTimeout(ctx, a.options.Timeout)
	defer cancel()
	conn, err := dial(ctx, client(n))
	if err != nil {
		return cluster.WriteResult{Outcome: cluster.Refused, Err: err}
	}
	defer conn.Close()
	if err := conn.publish(id, []byte(content)); err != nil {
		return cluster.WriteResult{Err: err}
	}
	if sent != nil {
		sent()
	}
	answer, err := conn.receive()
	if err != nil {
		return cluster.WriteResult{Err: err}
	}
	var ack struct {
		Error *apiError `json:"error"`
		Seq   int64     `json:"seq"`
	}
	switch {
	case answer.status == http.StatusServiceUnavailable: // no node leads the stream
		return cluster.WriteResult{Outcome: cluster.Refused, NotLeader: true, Code: answer.status, Body: "no responders"}
	case json.Unmarshal(answer.payload, &ack) != nil:
		return cluster.WriteResult{Code: answer.status, Body: string(answer.payload)}
	case ack.Error != nil: // it may already be on some replicas
		return cluster.WriteResult{Code: ack.Error.Code, Body: ack.Error.Description}
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: http.StatusOK, Acks: n.Quorum, Version: ack.Seq}
}
