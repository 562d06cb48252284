//go:build integration

package contract

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// runMCP runs an MCP server with the given input and returns its responses.
func (n *node) runMCP(t *testing.T, input string, args ...string) (responses []string, stderr string) {
	t.Helper()
	cmd := n.command(t.Context(), append([]string{"mcp"}, args...)...)
	cmd.Stdin = strings.NewReader(input)
	exitCode, stdout, stderr := runCommand(t, cmd)
	if exitCode != 0 {
		t.Fatalf("exit code %d\n%s", exitCode, stderr)
	}
	return strings.SplitAfter(strings.TrimSuffix(stdout, "\n"), "\n"), stderr
}

// TestMCPPipedInput checks input as in printf '…' | ai-memory mcp. Its last line has no newline.
func TestMCPPipedInput(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	responses, stderr := n.runMCP(t, initializeRequest+"\n"+`{"jsonrpc":"2.0","method":"notifications/initialized"}`+"\n\n"+
		`{"jsonrpc":"2.0","id":2,"method":"tools/list"}`)
	if len(responses) != 2 {
		t.Fatalf("%d responses, want 2: %q", len(responses), responses)
	}
	var initialized struct {
		Result struct{ ProtocolVersion string }
	}
	if err := json.Unmarshal([]byte(responses[0]), &initialized); err != nil || initialized.Result.ProtocolVersion != "2024-11-05" {
		t.Errorf("initialize: %s, %v", responses[0], err)
	}
	var list struct {
		Result struct {
			Tools []struct {
				Name        string
				Description string
				InputSchema map[string]any
			}
		}
	}
	if err := json.Unmarshal([]byte(responses[1]), &list); err != nil {
		t.Fatal(err)
	}
	if len(list.Result.Tools) != 36 {
		t.Errorf("%d tools, want 36", len(list.Result.Tools))
	}
	for _, tool := range list.Result.Tools {
		if tool.Description == "" || tool.InputSchema["type"] != "object" {
			t.Errorf("tool %+v: want a description and an object schema", tool)
		}
	}
	want := "ai-memory: requested tier = semantic\nai-memory MCP server started (stdio, tier=keyword)\nai-memory MCP server stopped\n"
	if stderr != want {
		t.Errorf("stderr %q, want %q", stderr, want)
	}
	n.checkWALCheckpoint(t)
}

// checkWALCheckpoint requires that the last process merged the write-ahead log into the database file.
func (n *node) checkWALCheckpoint(t *testing.T) {
	t.Helper()
	if files := listDir(t, filepath.Dir(n.db)); len(files) != 1 {
		t.Errorf("files %v, want only the database: the WAL checkpoint failed", files)
	}
}

func TestMCPTiers(t *testing.T) {
	t.Parallel()
	llm := "http://127.0.0.1:" + startFakeLLM(t)
	const unreachable = "http://127.0.0.1:1"
	for _, test := range []struct {
		config               string
		args                 []string
		requested, effective string
		warning              string // in stderr
	}{
		{"", nil, "semantic", "keyword", ""},
		{`tier = "keyword"`, nil, "keyword", "keyword", ""},
		{`tier = "keyword"`, []string{"--tier", "semantic"}, "semantic", "keyword", ""},
		{"", []string{"--tier", "typo"}, "semantic", "keyword", `unknown tier "typo" (use keyword, semantic, smart, autonomous); using semantic`},
		{fmt.Sprintf("tier = %q\nollama_url = %q", "smart", llm), nil, "smart", "smart", ""},
		{fmt.Sprintf("ollama_url = %q", llm), []string{"--tier", "autonomous"}, "autonomous", "autonomous", ""},
		{fmt.Sprintf("ollama_url = %q", unreachable), []string{"--tier", "smart"}, "smart", "keyword", "continuing without the language model"},
	} {
		n := newNode(t)
		writeConfig(t, n, test.config)
		call := `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"memory_capabilities"}}`
		responses, stderr := n.runMCP(t, call, test.args...)
		for _, want := range []string{"requested tier = " + test.requested + "\n", "tier=" + test.effective + ")\n", test.warning} {
			if !strings.Contains(stderr, want) {
				t.Errorf("%v, %q: stderr %q, want %q in it", test.args, test.config, stderr, want)
			}
		}
		hasLLM := test.effective != "keyword"
		for _, want := range []string{`\"tier\": \"` + test.requested + `\"`, fmt.Sprintf(`\"query_expansion\": %t`, hasLLM), `\"embedding\": \"none\"`} {
			if !strings.Contains(responses[0], want) {
				t.Errorf("%v, %q: %s, want %s in it", test.args, test.config, responses[0], want)
			}
		}
	}
}

// TestMCPInvalidLines checks that the server responds to invalid lines and continues.
func TestMCPInvalidLines(t *testing.T) {
	t.Parallel()
	p := startMCP(t, newNode(t).command(context.Background(), "mcp"))
	for _, line := range []string{
		"\xff\xfe", "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"pi\xc3ng\"}", "[" + pingRequest + "]", `["2.0",99,"ping"]`, "{", `{"a":`,
		strings.Repeat("x", 17<<20), `{"jsonrpc":"2.0","id":1,"method":"` + strings.Repeat("y", 17<<20) + `"}`, strings.Repeat("[", 1<<20),
	} {
		response := p.request(t, line)
		if !strings.HasPrefix(response, `{"id":null,"jsonrpc":"2.0","error":{"code":-32700,"message":"parse error: `) {
			t.Errorf("%.40q…: %.200s", line, response)
		}
		if response := p.request(t, pingRequest); response != pingResponse {
			t.Errorf("after %.40q…: %.200s, want %s", line, response, pingResponse)
		}
	}
	if exitCode := p.close(t); exitCode != 0 {
		t.Errorf("exit code %d at the end of the input, want 0", exitCode)
	}
}

func TestMCPSignals(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		n := newNode(t)
		p := startMCP(t, n.command(context.Background(), "mcp"))
		if response := p.request(t, pingRequest); response != pingResponse {
			t.Fatalf("%s, want %s", response, pingResponse)
		}
		if err := p.cmd.Process.Signal(sig); err != nil {
			t.Fatal(err)
		}
		select {
		case response, ok := <-p.responses:
			if ok {
				t.Errorf("response to %v: %s", sig, response)
			}
		case <-time.After(time.Minute):
			t.Fatalf("the server still runs a minute after %v", sig)
		}
		if exitCode := p.close(t); exitCode != 0 {
			t.Errorf("exit code %d after %v, want 0\n%s", exitCode, sig, p.stderr.String())
		}
		if !strings.HasSuffix(p.stderr.String(), "ai-memory MCP server stopped\n") {
			t.Errorf("after %v stderr is %q", sig, p.stderr.String())
		}
		n.checkWALCheckpoint(t)
	}
}

// TestMCPClientDisconnects checks that a request is executed although the client has closed stdout and stderr.
func TestMCPClientDisconnects(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	cmd := n.command(context.Background(), "mcp")
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	stderr, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Process.Kill() //nolint:errcheck // fails unless the test has failed
	if err := errors.Join(stdout.Close(), stderr.Close()); err != nil {
		t.Fatal(err)
	}
	const store = `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"memory_store","arguments":{"title":"last","content":"c","namespace":"ns"}}}`
	if _, err := io.WriteString(stdin, store+"\n"); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	if cmd.ProcessState.ExitCode() != 1 {
		t.Errorf("%v, want exit status 1", cmd.ProcessState)
	}
	n.checkWALCheckpoint(t)
	if got := n.runJSON(t, "list", "-n", "ns")["count"]; got != 1.0 {
		t.Errorf("%v memories, want 1", got)
	}
}

// TestMCPAgentID checks the precedence of argument, flag, environment and client name.
func TestMCPAgentID(t *testing.T) {
	t.Parallel()
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	const store = `{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"memory_store","arguments":{"title":"t","content":"c"%s}}}`
	for _, test := range []struct {
		env                   []string
		globalFlags, mcpFlags []string
		initialize, toolArgs  string
		want                  string // a pattern
	}{
		{initialize: initializeRequest, want: `ai:My-Client@[^"\\]+:pid-\d+`},
		{want: `host:[^"\\]+:pid-\d+-[0-9a-f]{8}`},
		{initialize: initializeRequest, env: []string{"AI_MEMORY_AGENT_ID=ai:env"}, want: `ai:env`},
		{initialize: initializeRequest, env: []string{"AI_MEMORY_AGENT_ID=ai:env"}, mcpFlags: []string{"--agent-id", "ai:flag"}, want: `ai:flag`},
		{initialize: initializeRequest, globalFlags: []string{"--agent-id", "ai:flag"}, want: `ai:flag`},
		{initialize: initializeRequest, globalFlags: []string{"--agent-id", "ai:flag"}, toolArgs: `,"agent_id":"ai:argument"`, want: `ai:argument`},
		{initialize: initializeRequest, globalFlags: []string{"--agent-id", "ai:flag"}, toolArgs: `,"agent_id":""`, want: `ai:flag`},
		{initialize: initializeRequest, env: []string{"AI_MEMORY_ANONYMIZE=1"}, want: `ai:My-Client@anonymous:pid-\d+`},
		{env: []string{"AI_MEMORY_ANONYMIZE=1"}, want: `anonymous:pid-\d+-[0-9a-f]{8}`},
	} {
		n := newNode(t)
		n.env = test.env
		cmd := n.command(t.Context(), append(append(test.globalFlags, "mcp"), test.mcpFlags...)...)
		cmd.Stdin = strings.NewReader(test.initialize + "\n" + fmt.Sprintf(store, test.toolArgs) + "\n")
		stdout, err := cmd.Output()
		if err != nil {
			t.Fatal(err)
		}
		if !regexp.MustCompile(`\\"agent_id\\": \\"` + test.want + `\\"`).Match(stdout) {
			t.Errorf("%+v: %s", test, stdout)
		}
		anonymous := len(test.env) > 0 && strings.HasPrefix(test.env[0], "AI_MEMORY_ANONYMIZE")
		if anonymous && bytes.Contains(stdout, []byte(host)) {
			t.Errorf("%+v: the response has the host name: %s", test, stdout)
		}
	}
}

// TestMCPWritesReplicate stores through MCP on the database of a running server, which must replicate the write.
func TestMCPWritesReplicate(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 2, "--quorum-writes", "2", "--quorum-timeout-ms", "20000")
	c := nodes[0].connectMCP(t)
	id := c.storeMemory("shared", "over MCP")
	waitFor(t, time.Minute, "the other node has the memory", func() bool {
		return nodes[1].get(t, "/api/v1/memories/"+id).status == http.StatusOK
	})
	if err := c.Close(); err != nil {
		t.Error(err)
	}
}
