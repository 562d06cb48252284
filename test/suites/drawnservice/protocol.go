package main

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

type operation string

const (
	opWrite   operation = "write"
	opRead    operation = "read"
	opDelete  operation = "delete"
	opList    operation = "list"
	opProduce operation = "produce"
	opPoll    operation = "poll"
	opCommit  operation = "commit"
	opOrder   operation = "order"
	opReview  operation = "review"
	opBrowse  operation = "browse"
	opAudit   operation = "audit"
	opJob     operation = "job"
	opBacklog operation = "backlog"
	opReady   operation = "ready"
	opLeader  operation = "leader"

	// Only nodes send these.
	opWork     operation = "work"
	opPing     operation = "ping"
	opPull     operation = "pull"
	opPush     operation = "push"
	opRemember operation = "remember"
)

func changes() []operation { return []operation{opWrite, opDelete, opProduce, opOrder, opReview} }

func (op operation) isChange() bool { return slices.Contains(changes(), op) }

func (s shape) operations() []operation {
	switch {
	case s.kind == store:
		return []operation{opReady, opWrite, opRead, opDelete, opList}
	case s.kind == queue:
		return []operation{opReady, opProduce, opPoll, opCommit}
	case s.hasInvariants:
		return []operation{opReady, opOrder, opReview, opBrowse, opAudit, opList}
	default:
		return []operation{opReady, opOrder, opReview, opBrowse}
	}
}

// request is an HTTP request for the path /OPERATION/KEY, with any method.
type request struct {
	operation operation
	key       string
	body      string
}

type response struct {
	status int
	body   string
}

func success(body string) response       { return response{http.StatusOK, body} }
func unavailable(reason string) response { return response{http.StatusServiceUnavailable, reason} }
func badRequest(reason string) response  { return response{http.StatusBadRequest, reason} }

func (r response) isSuccess() bool { return r.status == http.StatusOK }

func encode(value any) string {
	text, err := json.Marshal(value)
	check(err)
	return string(text)
}

// call sends a request to another node. A network error becomes a response that leaves the outcome unknown.
func (m *member) call(ctx context.Context, r request) response {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	target := url.URL{Scheme: "http", Host: m.host + port, Path: "/" + string(r.operation) + "/" + r.key}
	sent, err := http.NewRequestWithContext(ctx, http.MethodPost, target.String(), strings.NewReader(r.body))
	if err != nil {
		return unavailable(err.Error())
	}
	received, err := m.client.Do(sent)
	if err != nil {
		return unavailable(err.Error())
	}
	defer received.Body.Close()
	body, err := io.ReadAll(received.Body)
	if err != nil {
		return unavailable(err.Error())
	}
	return response{received.StatusCode, string(body)}
}
