package server_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/modelcontextprotocol/go-sdk/mcp"

	"chaosctl/server"
	"chaosctl/server/internal/access"
)

// startMCPOverHTTP returns the URL of the server and a function that stops it.
func startMCPOverHTTP(t *testing.T, c server.Config) (url string, shutDown func()) {
	t.Helper()
	c.DB = filepath.Join(t.TempDir(), "m.db")
	ctx, stop := context.WithCancel(t.Context())
	bound, done := make(chan string, 1), make(chan error, 1)
	m := server.MCPConfig{Tier: "keyword", Ready: func(at net.Addr, _ string) { bound <- "http://" + at.String() + "/mcp" }}
	go func() { done <- server.ListenMCP(ctx, c, m, "127.0.0.1:0") }()
	shutDown = sync.OnceFunc(func() {
		stop()
		if err := <-done; err != nil {
			t.Errorf("serve: %v", err)
		}
	})
	t.Cleanup(shutDown)
	select {
	case url = <-bound:
	case err := <-done:
		done <- err
		t.Fatal("the server does not start")
	}
	return url, shutDown
}

// bearerTransport adds a bearer token to each request.
type bearerTransport struct {
	token string
	next  *http.Transport
}

func (w bearerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "bearer "+w.token)
	return w.next.RoundTrip(r)
}

// connectMCP connects the official client library.
func connectMCP(t *testing.T, url, token string) (*mcp.ClientSession, error) {
	t.Helper()
	transport := &http.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	client := mcp.NewClient(&mcp.Implementation{Name: "library", Version: "1"}, nil)
	return client.Connect(t.Context(), &mcp.StreamableClientTransport{
		Endpoint: url, HTTPClient: &http.Client{Transport: bearerTransport{token, transport}}, MaxRetries: -1,
	}, nil)
}

// TestMCPOverHTTP calls every tool and prompt with the official client library.
func TestMCPOverHTTP(t *testing.T) {
	t.Parallel()
	url, _ := startMCPOverHTTP(t, server.Config{Access: access.Config{APIKeys: []string{"one", "two"}}})
	if _, err := connectMCP(t, url, "none"); err == nil {
		t.Error("a wrong key is accepted")
	}
	session, err := connectMCP(t, url, "two")
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close() //nolint:errcheck // the test is over
	listed, err := session.ListTools(t.Context(), nil)
	if err != nil || len(listed.Tools) != 36 {
		t.Fatalf("tools: %v %v", listed, err)
	}
	for _, tool := range listed.Tools {
		got, err := session.CallTool(t.Context(), &mcp.CallToolParams{Name: tool.Name, Arguments: object{}})
		if err != nil || len(got.Content) != 1 {
			t.Errorf("%s: %v %v", tool.Name, got, err)
		}
	}
	stored, err := session.CallTool(t.Context(), &mcp.CallToolParams{Name: "memory_store", Arguments: object{"title": "a<b", "content": "c"}})
	if err != nil || stored.IsError {
		t.Fatalf("store: %v %v", stored, err)
	}
	if text := stored.Content[0].(*mcp.TextContent).Text; !strings.Contains(text, `"title": "a<b"`) || !strings.Contains(text, `"agent_id": "ai:library@`) {
		t.Errorf("stored %s", text)
	}
	prompts, err := session.ListPrompts(t.Context(), nil)
	if err != nil || len(prompts.Prompts) != 2 {
		t.Fatalf("prompts: %v %v", prompts, err)
	}
	prompt, err := session.GetPrompt(t.Context(), &mcp.GetPromptParams{Name: "recall-first", Arguments: map[string]string{"namespace": "ops"}})
	if err != nil || len(prompt.Messages) != 1 || !strings.Contains(prompt.Messages[0].Content.(*mcp.TextContent).Text, "namespace ops") {
		t.Errorf("prompt: %v %v", prompt, err)
	} else if text := prompt.Messages[0].Content.(*mcp.TextContent).Text; !strings.Contains(text, "RECALL FIRST") { // agents look for it
		t.Errorf("the prompt lacks RECALL FIRST: %s", text)
	}
}

type mcpResponse struct {
	status  int
	session string
	body    string
}

func postMCP(t *testing.T, url, body string, headers map[string]string) mcpResponse {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept", "application/json, text/event-stream")
	for name, value := range headers {
		if name == "Host" {
			r.Host = value
		}
		r.Header.Set(name, value)
	}
	transport := &http.Transport{}
	defer transport.CloseIdleConnections()
	resp, err := (&http.Client{Transport: transport, Timeout: time.Minute}).Do(r)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(resp.Body)
	if cerr := resp.Body.Close(); err != nil || cerr != nil {
		t.Fatal(err, cerr)
	}
	return mcpResponse{resp.StatusCode, resp.Header.Get("Mcp-Session-Id"), string(text)}
}

const initializeRequest = `{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-06-18","capabilities":{},` +
	`"clientInfo":{"name":"x","version":"1"}}}`

// TestMCPOverHTTPAccess rejects cross-origin requests, DNS rebinding and invalid keys.
func TestMCPOverHTTPAccess(t *testing.T) {
	t.Parallel()
	open, _ := startMCPOverHTTP(t, server.Config{})
	protected, _ := startMCPOverHTTP(t, server.Config{Access: access.Config{APIKeys: []string{"key"}}})
	host := strings.TrimSuffix(strings.TrimPrefix(open, "http://"), "/mcp")
	for name, test := range map[string]struct {
		url     string
		headers map[string]string
		want    int
	}{
		"no origin":            {open, nil, http.StatusOK},
		"same origin":          {open, map[string]string{"Origin": "http://" + host}, http.StatusOK},
		"other origin":         {open, map[string]string{"Origin": "https://evil.example"}, http.StatusForbidden},
		"cross-site fetch":     {open, map[string]string{"Sec-Fetch-Site": "cross-site"}, http.StatusForbidden},
		"rebound host name":    {open, map[string]string{"Host": "evil.example", "Origin": "http://evil.example"}, http.StatusForbidden},
		"other path":           {strings.TrimSuffix(open, "/mcp") + "/", nil, http.StatusNotFound},
		"no key":               {protected, nil, http.StatusUnauthorized},
		"wrong key":            {protected, map[string]string{"X-Api-Key": "kez"}, http.StatusUnauthorized},
		"key":                  {protected, map[string]string{"X-Api-Key": "key"}, http.StatusOK},
		"bearer token":         {protected, map[string]string{"Authorization": "Bearer key"}, http.StatusOK},
		"wrong bearer token":   {protected, map[string]string{"Authorization": "Bearer ke"}, http.StatusUnauthorized},
		"basic authentication": {protected, map[string]string{"Authorization": "Basic key"}, http.StatusUnauthorized},
	} {
		if got := postMCP(t, test.url, initializeRequest, test.headers); got.status != test.want {
			t.Errorf("%s: %d, want %d: %s", name, got.status, test.want, got.body)
		}
	}
}

// TestMCPOverHTTPArguments sends invalid JSON that the protocol library would accept or repair.
func TestMCPOverHTTPArguments(t *testing.T) {
	t.Parallel()
	url, _ := startMCPOverHTTP(t, server.Config{})
	in := map[string]string{"Mcp-Session-Id": postMCP(t, url, initializeRequest, nil).session}
	for metadata, want := range map[string]string{
		`{"x":1e308}`: "duplicate", `{"x":"\ud83d\ude00"}`: "duplicate",
		`{"x":1e309}`: "arguments: json: cannot unmarshal number 1e309", `{"x":"\ud800"}`: "arguments: lone surrogate at byte",
		"{\"x\":\"\xff\"}": "arguments: invalid UTF-8",
	} {
		got := postMCP(t, url, `{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"memory_store","arguments":`+
			`{"title":"t","content":"c","metadata":`+metadata+`}}}`, in)
		if strings.Contains(got.body, "isError") != (want != "duplicate") || want != "duplicate" && !strings.Contains(got.body, want) {
			t.Errorf("%s: %d %s, want %q", metadata, got.status, got.body, want)
		}
	}
	if got := postMCP(t, url, strings.Repeat(" ", 16<<20)+initializeRequest, nil); got.status != http.StatusBadRequest {
		t.Errorf("request above the size limit: %d %s", got.status, got.body)
	}
}

// TestMCPOverHTTPShutdown stops the server while a client has an open event stream.
func TestMCPOverHTTPShutdown(t *testing.T) {
	t.Parallel()
	url, shutDown := startMCPOverHTTP(t, server.Config{})
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Accept", "text/event-stream")
	r.Header.Set("Mcp-Session-Id", postMCP(t, url, initializeRequest, nil).session)
	transport := &http.Transport{}
	defer transport.CloseIdleConnections()
	resp, err := transport.RoundTrip(r)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatal(resp, err)
	}
	defer resp.Body.Close() //nolint:errcheck // the stream sends nothing
	from := time.Now()
	shutDown()
	if took := time.Since(from); took > 3*time.Second {
		t.Errorf("the server stopped after %v", took)
	}
}

// TestMCPOverHTTPRequiresKey listens on all interfaces without a key.
func TestMCPOverHTTPRequiresKey(t *testing.T) {
	t.Parallel()
	err := server.ListenMCP(t.Context(), server.Config{DB: filepath.Join(t.TempDir(), "m.db")}, server.MCPConfig{}, "0.0.0.0:0")
	if err == nil || !strings.Contains(err.Error(), "can be reached by other machines: set an API key") {
		t.Errorf("got %v, want an error that asks for a key", err)
	}
	if diff := cmp.Diff([]string{"keyword", "semantic", "smart", "autonomous"}, server.FeatureTiers()); diff != "" {
		t.Errorf("tiers (-want +got):\n%s", diff)
	}
}

// TestMCPCurrentRevision checks that the newest clients need no session, and still act under their name.
func TestMCPCurrentRevision(t *testing.T) {
	t.Parallel()
	url, _ := startMCPOverHTTP(t, server.Config{})
	session, err := connectMCP(t, url, "")
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	if got := session.InitializeResult().ProtocolVersion; got != "2026-07-28" || session.ID() != "" {
		t.Errorf("revision %s, session %q", got, session.ID())
	}
	result, err := session.CallTool(t.Context(), &mcp.CallToolParams{Name: "memory_store", Arguments: map[string]any{"title": "t", "content": "c", "tag": "x"}})
	if err != nil || len(result.Content) != 2 {
		t.Fatalf("%+v, %v", result, err)
	}
	for i, want := range []string{`"ai:library`, `ignored the unknown arguments ["tag"]`} {
		if got := result.Content[i].(*mcp.TextContent).Text; !strings.Contains(got, want) {
			t.Errorf("got %s, want %s in it", got, want)
		}
	}
}
