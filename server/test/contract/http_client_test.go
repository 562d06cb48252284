//go:build integration

package contract

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

// httpClient opens a connection per request, so that no idle connection outlives a test.
var httpClient = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}

type response struct {
	status  int
	header  http.Header
	body    []byte
	elapsed time.Duration
}

// mediaType returns the Content-Type without its parameters.
func (r response) mediaType() string {
	mediaType, _, _ := strings.Cut(r.header.Get("Content-Type"), ";")
	return mediaType
}

// decode returns the body as a JSON value.
func (r response) decode(t testing.TB) any {
	t.Helper()
	var v any
	if err := json.Unmarshal(r.body, &v); err != nil {
		t.Fatalf("response %d %q is not JSON: %v", r.status, r.body, err)
	}
	return v
}

// object returns the body as a JSON object.
func (r response) object(t testing.TB) map[string]any {
	t.Helper()
	object, ok := r.decode(t).(map[string]any)
	if !ok {
		t.Fatalf("response %d %q is not a JSON object", r.status, r.body)
	}
	return object
}

// call sends a request and checks the response against the OpenAPI document.
func (n *node) call(t testing.TB, method, path string, body []byte, headers map[string]string) response {
	t.Helper()
	r, err := n.do(t.Context(), method, path, body, headers)
	if err != nil {
		t.Fatal(err)
	}
	openapi.check(t, method, path, r)
	return r
}

// do sends a request. A body is sent as JSON unless the headers have a Content-Type; an empty one is omitted.
func (n *node) do(ctx context.Context, method, path string, body []byte, headers map[string]string) (response, error) {
	start := time.Now()
	req, err := http.NewRequestWithContext(ctx, method, n.url()+path, bytes.NewReader(body))
	if err != nil {
		return response{}, err
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	for name, value := range headers {
		if value == "" {
			req.Header.Del(name)
		} else {
			req.Header.Set(name, value)
		}
	}
	resp, err := httpClient.Do(req)
	if err != nil {
		return response{}, err
	}
	text, err := io.ReadAll(resp.Body)
	return response{resp.StatusCode, resp.Header, text, time.Since(start)}, errors.Join(err, resp.Body.Close())
}

func (n *node) get(t testing.TB, path string) response {
	t.Helper()
	return n.call(t, http.MethodGet, path, nil, nil)
}

// sendJSON sends a JSON body. An empty agentID sends no X-Agent-Id.
func (n *node) sendJSON(t testing.TB, method, path, agentID string, value any) response {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return n.call(t, method, path, text, map[string]string{"X-Agent-Id": agentID})
}

// postJSON sends a POST request that must succeed and returns the response body.
func (n *node) postJSON(t testing.TB, path string, value any) map[string]any {
	t.Helper()
	r := n.sendJSON(t, http.MethodPost, path, "", value)
	if r.status/100 != 2 {
		t.Fatalf("POST %s: %d %s", path, r.status, r.body)
	}
	return r.object(t)
}

// createMemory creates a memory and returns its id. The default content is "c".
func (n *node) createMemory(t testing.TB, fields map[string]any) string {
	t.Helper()
	if fields["content"] == nil {
		fields["content"] = "c"
	}
	return n.postJSON(t, "/api/v1/memories", fields)["id"].(string)
}

func (n *node) getMemory(t testing.TB, id string) map[string]any {
	t.Helper()
	r := n.get(t, "/api/v1/memories/"+id)
	if r.status != http.StatusOK {
		t.Fatalf("GET %s: %d %s", id, r.status, r.body)
	}
	return r.object(t)["memory"].(map[string]any)
}
