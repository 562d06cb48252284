package aimemory

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"chaosctl/cluster"
	"chaosctl/cluster/httpclient"
	"chaosctl/internal/stdlib/wait"
)

// maxAnswer is the number of bytes that are read of the answer to a change. It may contain the memory.
const maxAnswer = 1 << 20

// answer holds the fields that matter of the answers to a write and to a deletion.
type answer struct {
	ID      string `json:"id"`
	Deleted bool   `json:"deleted"`
	Acks    int    `json:"quorum_acks"` // missing if the node has no peers
}

// Write implements cluster.System. It sends the request once.
func (a *Adapter) Write(ctx context.Context, n cluster.NodeConfig, w cluster.Write) cluster.WriteResult {
	request := map[string]any{"title": w.Key, "content": w.Value, "namespace": w.Namespace, "source": source, "tier": "long"}
	if w.Fields != nil {
		request["agent_id"] = agentID
	}
	for name, value := range w.Fields {
		request[name] = json.RawMessage(value)
	}
	body, err := json.Marshal(request)
	if err != nil {
		return cluster.WriteResult{Outcome: cluster.Refused, Err: fmt.Errorf("write %s: %w", w.Key, err)}
	}
	result, content := a.send(ctx, "write "+w.Key, http.MethodPost, memoriesURL(n), body, w.Sent)
	if result.Code != http.StatusCreated || result.Err != nil {
		return result
	}
	return readAcknowledgement(result.Code, content, func(a answer) bool { return a.ID != "" })
}

// Delete implements cluster.System. It sends the request once.
func (a *Adapter) Delete(ctx context.Context, n cluster.NodeConfig, d cluster.Deletion) cluster.WriteResult {
	return a.change(ctx, "delete "+d.ID, http.MethodDelete, memoryURL(n, d.ID), nil, d.Sent, func(a answer) bool { return a.Deleted })
}

// Update implements cluster.FieldStore. It sends the request once.
func (a *Adapter) Update(ctx context.Context, n cluster.NodeConfig, u cluster.Update) cluster.WriteResult {
	name, value := u.Field, any(json.RawMessage(u.Value))
	if name == cluster.ValueField {
		name, value = "content", u.Value
	}
	body, err := json.Marshal(map[string]any{name: value})
	if err != nil {
		return cluster.WriteResult{Outcome: cluster.Refused, Err: fmt.Errorf("update %s of %s: %w", u.Field, u.ID, err)}
	}
	return a.change(ctx, "update "+u.ID, http.MethodPut, memoryURL(n, u.ID), body, u.Sent, func(a answer) bool { return a.ID != "" })
}

// change sends a request that changes or deletes an existing memory.
func (a *Adapter) change(
	ctx context.Context, what, method, url string, body []byte, sent func(), isValid func(answer) bool,
) cluster.WriteResult {
	result, content := a.send(ctx, what, method, url, body, sent)
	switch {
	case result.Code == http.StatusNotFound, result.Code == http.StatusMethodNotAllowed:
		result.Outcome, result.NotFound = cluster.Refused, isNotFound(result.Code, content)
	case result.Code == http.StatusOK && result.Err == nil:
		return readAcknowledgement(result.Code, content, isValid)
	}
	return result
}

// isNotFound reports whether an answer means that there is no such memory. A server without the route sends no JSON.
func isNotFound(code int, content []byte) bool {
	return code == http.StatusNotFound && json.Valid(content)
}

func readAcknowledgement(code int, content []byte, isValid func(answer) bool) cluster.WriteResult {
	var a answer
	err := json.Unmarshal(content, &a)
	if err == nil && !isValid(a) {
		err = fmt.Errorf("it does not confirm the change: %s", httpclient.Message(content))
	}
	if err != nil {
		return cluster.WriteResult{Code: code, Err: fmt.Errorf("read the response %d: %w", code, err)}
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: code, ID: a.ID, Acks: a.Acks}
}

// send sends a request once and returns the answer. The outcome is Refused if the server did not
// see the request or its status means that nothing was changed, and otherwise Unknown.
func (a *Adapter) send(
	ctx context.Context, what, method, url string, body []byte, sent func(),
) (result cluster.WriteResult, content []byte) {
	ctx, cancel := wait.ResponseTimeout(ctx, a.timeout)
	defer cancel()
	answer, err := a.client.Do(ctx, httpclient.Request{
		Method: method, URL: url, Header: a.header(), Body: body, Sent: sent, MaxAnswer: maxAnswer,
	})
	result.Code, result.Body = answer.Code, httpclient.Message(answer.Body)
	switch {
	case answer.Code == 0:
		result.Err = fmt.Errorf("%s: %w", what, err)
	case err != nil && answer.Code < http.StatusMultipleChoices:
		result.Err = fmt.Errorf("read the response %d: %w", answer.Code, err)
	}
	if answer.Unseen {
		result.Outcome = cluster.Refused
	}
	switch result.Code {
	case http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusConflict,
		http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity:
		result.Outcome = cluster.Refused
	case http.StatusServiceUnavailable:
		result.QuorumNotMet = true
	}
	return result, answer.Body
}
