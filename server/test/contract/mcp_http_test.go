//go:build integration

package contract

import (
	"bytes"
	"context"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// syncBuffer is a buffer that can be read while a process writes to it.
type syncBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

type mcpHTTPServer struct {
	cmd *exec.Cmd
	url string
}

// serveMCPOverHTTP starts an MCP server on a free port.
func (n *node) serveMCPOverHTTP(t *testing.T, args ...string) *mcpHTTPServer {
	t.Helper()
	cmd := n.command(context.Background(), append([]string{"mcp", "--http", "127.0.0.1:0"}, args...)...)
	stderr := &syncBuffer{}
	cmd.Stderr = stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if cmd.ProcessState == nil {
			_ = cmd.Process.Kill()
			_ = cmd.Wait() // returns the kill as an error
		}
	})
	s := &mcpHTTPServer{cmd: cmd}
	waitFor(t, time.Minute, "the server prints its URL", func() bool {
		s.url = regexp.MustCompile(`http://127\.0\.0\.1:\d+/mcp`).FindString(stderr.String())
		return s.url != ""
	})
	return s
}

// connect opens a session whose requests have the given headers.
func (s *mcpHTTPServer) connect(t *testing.T, headers map[string]string) (*mcpClient, error) {
	t.Helper()
	transport := &http.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	return newMCPClient(t, &mcp.StreamableClientTransport{
		Endpoint: s.url, HTTPClient: &http.Client{Transport: headerTransport{transport, headers}}, MaxRetries: -1,
	})
}

// headerTransport adds headers to each request.
type headerTransport struct {
	http.RoundTripper
	headers map[string]string
}

func (h headerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	for name, value := range h.headers {
		r.Header.Set(name, value)
	}
	return h.RoundTripper.RoundTrip(r)
}

// TestMCPToolsOverHTTP calls every tool with the official client, without a language model.
func TestMCPToolsOverHTTP(t *testing.T) {
	t.Parallel()
	s := newNode(t).serveMCPOverHTTP(t, "--webhook-allow-loopback", "--agent-id", "ai:tester")
	c, err := s.connect(t, nil)
	if err != nil {
		t.Fatal(err)
	}
	c.testMemoryTools()
	c.testCollaborationTools()
	c.testSubscriptionTools("ai:tester")
	c.testLLMToolsWithoutLLM()
	c.testPrompts()
	c.wantAllToolsCalled()
	if err := c.Close(); err != nil {
		t.Error(err)
	}
	if err := s.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := s.cmd.Wait(); err != nil {
		t.Errorf("after SIGTERM: %v, want exit code 0", err)
	}
}

func TestMCPAPIKeys(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.env = []string{"AI_MEMORY_API_KEY=sesame"}
	s := n.serveMCPOverHTTP(t)
	for _, test := range []struct {
		headers  map[string]string
		accepted bool
	}{
		{nil, false},
		{map[string]string{"X-API-Key": "wrong"}, false},
		{map[string]string{"Authorization": "Bearer wrong"}, false},
		{map[string]string{"Authorization": "Basic sesame"}, false},
		{map[string]string{"X-API-Key": "sesame"}, true},
		{map[string]string{"Authorization": "Bearer sesame"}, true},
		{map[string]string{"Authorization": "bearer sesame"}, true},
	} {
		c, err := s.connect(t, test.headers)
		if (err == nil) != test.accepted {
			t.Errorf("headers %v: error %v, want accepted = %t", test.headers, err, test.accepted)
		}
		if err != nil {
			if !strings.Contains(err.Error(), http.StatusText(http.StatusUnauthorized)) {
				t.Errorf("headers %v: error %v, want the HTTP status in it", test.headers, err)
			}
			continue
		}
		c.wantField("memory_stats", nil, "total", "0")
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestMCPCrossSiteRequests sends requests that pages of other sites can make a browser send.
func TestMCPCrossSiteRequests(t *testing.T) {
	t.Parallel()
	s := newNode(t).serveMCPOverHTTP(t)
	const initialize = `{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-06-18","capabilities":{},` +
		`"clientInfo":{"name":"page","version":"1"}}}`
	for _, test := range []struct {
		host, origin string
		status       int
	}{
		{"", "", http.StatusOK},
		{"", strings.TrimSuffix(s.url, "/mcp"), http.StatusOK},
		{"", "http://evil.example", http.StatusForbidden},
		{"", "null", http.StatusForbidden},
		{"evil.example", "", http.StatusForbidden},
		{"evil.example", "http://evil.example", http.StatusForbidden}, // DNS rebinding: the name resolves to this host
	} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.url, strings.NewReader(initialize))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		req.Header.Set("Accept", "application/json, text/event-stream")
		if test.origin != "" {
			req.Header.Set("Origin", test.origin)
		}
		req.Host = test.host
		resp, err := httpClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		if err := resp.Body.Close(); err != nil {
			t.Fatal(err)
		}
		if resp.StatusCode != test.status {
			t.Errorf("host %q, origin %q: status %d, want %d", test.host, test.origin, resp.StatusCode, test.status)
		}
	}
}

func TestMCPInvalidHTTPFlags(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for _, test := range []struct {
		args     []string
		exitCode int
		stderr   string
	}{
		{[]string{"--http", "0.0.0.0:0"}, 1, "0.0.0.0:0 can be reached by other machines: set an API key, or use a loopback address"},
		{[]string{"--http", ":0"}, 1, ":0 can be reached by other machines"},
		{[]string{"--http", "127.0.0.1:0", "--api-key-file", filepath.Join(t.TempDir(), "none")}, 1, "no such file"},
		{[]string{"--http", "127.0.0.1:0", "--api-key-file", ""}, 2, "--api-key-file is empty"},
		{[]string{"--http", "127.0.0.1"}, 1, "missing port"},
		{[]string{"extra"}, 2, "extra"},
	} {
		exitCode, stderr := n.run(t, append([]string{"mcp"}, test.args...)...)
		if exitCode != test.exitCode || !strings.Contains(stderr, test.stderr) {
			t.Errorf("%v: exit code %d, %q; want %d, %q", test.args, exitCode, stderr, test.exitCode, test.stderr)
		}
	}
	if files := listDir(t, filepath.Dir(n.db)); slices.Contains(files, filepath.Base(n.db)) {
		t.Errorf("an invalid command created a database: %v", files)
	}
}
