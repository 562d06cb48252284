//go:build e2e

package compat_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"chaosctl/test/support/freeport"
)

// server is a process that answers HTTP requests.
type server struct {
	*process
	url string
}

func loopbackURL(port int) string { return "http://127.0.0.1:" + strconv.Itoa(port) }

// serve starts the memory server, and waits until it answers.
func (p programs) serve(t *testing.T, database string, port int, flags ...string) server {
	t.Helper()
	args := append([]string{"--db", database, "serve", "--port", strconv.Itoa(port), "--webhook-allow-loopback"}, flags...)
	s := server{p.start(t, t.TempDir(), "ai-memory", args...), loopbackURL(port)}
	s.waitUntilReady(t, "/api/v1/health")
	return s
}

func (s server) waitUntilReady(t *testing.T, path string) {
	t.Helper()
	waitFor(t, s.url+path, func() bool {
		if s.hasEnded() {
			t.Fatalf("%s ended: %s", s.cmd, s.cmd.ProcessState)
		}
		status, _, _ := send(t.Context(), http.MethodGet, s.url+path, "")
		return status == http.StatusOK
	})
}

// clusterFlags returns the flags of a node whose writes need two copies.
func clusterFlags(ports []int, node int) []string {
	var peers []string
	for i, port := range ports {
		if i != node {
			peers = append(peers, loopbackURL(port))
		}
	}
	return []string{"--quorum-writes", "2", "--quorum-peers", strings.Join(peers, ","), "--quorum-timeout-ms", "5000"}
}

// send makes a request as the agent ann. It uses a new connection, so that the client never repeats it.
func send(ctx context.Context, method, url, body string) (status int, answer string, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	request.Close = true
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("X-Agent-Id", "ann")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	if response.Header.Get("Content-Type") == "text/event-stream" { // it never ends
		return response.StatusCode, "", nil
	}
	text, err := io.ReadAll(response.Body)
	return response.StatusCode, string(text), err
}

// text returns the answer to a request that must succeed.
func (s server) text(t *testing.T, method, path, body string) string {
	t.Helper()
	status, answer, err := send(t.Context(), method, s.url+path, body)
	if err != nil || status/100 != 2 {
		t.Fatalf("%s %s %s: status %d, error %v: %s", method, path, body, status, err, answer)
	}
	return answer
}

func (s server) call(t *testing.T, method, path, body string) any {
	t.Helper()
	return decode(t, s.text(t, method, "/api/v1"+path, body))
}

// populate stores every kind of item. It returns the answers by the names of the steps.
func (s server) populate(t *testing.T) map[string]any {
	t.Helper()
	answers := map[string]any{}
	step := func(name, method, path, body string, args ...any) string {
		answers[name] = s.call(t, method, path, fmt.Sprintf(body, args...))
		id, _ := at(answers[name], "id").(string)
		return id
	}
	create := func(title, namespace string) string {
		return step("create", "POST", "/memories", `{"title": %q, "namespace": %q, "content": "Grüße, 世界 🙂\n\"quoted\" walrus",
			"tier": "long", "tags": ["a", "b c"], "priority": 7, "confidence": 0.25, "metadata": {"nested": {"list": [1, "x", null]}}}`, title, namespace)
	}
	first, second, third := create("first", "team/a"), create("second", "team/a"), create("third", "team/b")
	step("update", "PUT", "/memories/"+second, `{"title": "renamed", "content": "changed narwhal", "priority": 9}`)
	step("link", "POST", "/links", `{"source_id": %q, "target_id": %q, "relation": "supersedes"}`, first, second)
	step("grant", "POST", "/memories/"+first+"/grant", `{"agent_id": "bob", "permission": "read"}`)
	step("delete", "DELETE", "/memories/"+create("deleted", "team/b"), "")
	step("bulk", "POST", "/memories/bulk", `[{"title": "short", "content": "expires", "tier": "short", "priority": 2}, {"title": "large", "content": %q, "priority": 1}]`,
		strings.Repeat("large text ", 5000))
	step("consolidate", "POST", "/consolidate", `{"ids": [%q, %q], "title": "sum", "summary": "both", "namespace": "parts"}`, create("x", "parts"), create("y", "parts"))
	create("forgotten", "past")
	step("forget", "POST", "/forget", `{"namespace": "past"}`)
	step("agent", "POST", "/agents", `{"agent_id": "ann", "agent_type": "human", "capabilities": ["review"]}`)
	step("notify", "POST", "/notify", `{"target_agent_id": "ann", "title": "note", "content": "hello"}`)
	step("subscribe", "POST", "/subscriptions", `{"url": %q, "secret": "s", "namespace_filter": "unused"}`, loopbackURL(freeport.New(t)))
	step("standard", "POST", "/namespaces/guarded/standard",
		`{"id": %q, "governance": {"write": "approve", "promote": "any", "delete": "owner", "approver": "human"}}`, third)
	step("pending", "POST", "/memories", `{"title": "waits", "content": "for approval", "namespace": "guarded"}`)
	return answers
}

// contents returns everything that populate stores, by the paths that show it. Reading changes nothing.
func (s server) contents(t *testing.T) map[string]any {
	t.Helper()
	answers := map[string]any{}
	for _, path := range []string{
		"/export", "/archive", "/archive/stats", "/agents", "/pending", "/subscriptions", "/inbox?agent_id=ann", "/namespaces",
		"/namespaces/guarded/standard", "/memories?namespace=team/a", "/search?q=narwhal", "/stats",
	} {
		answers[path] = s.call(t, "GET", path, "")
	}
	return answers
}
