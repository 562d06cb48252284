//go:build integration

package contract

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// mcpClient is a session of the official MCP client. It records which tools were called.
type mcpClient struct {
	*mcp.ClientSession
	t      *testing.T
	called map[string]bool
}

func newMCPClient(t *testing.T, transport mcp.Transport) (*mcpClient, error) {
	t.Helper()
	client := mcp.NewClient(&mcp.Implementation{Name: "Contract Test!", Version: "1"}, nil)
	session, err := client.Connect(t.Context(), transport, nil)
	if err != nil {
		return nil, err
	}
	return &mcpClient{ClientSession: session, t: t, called: map[string]bool{}}, nil
}

// connectMCP starts an MCP server and connects to it over standard input and output.
func (n *node) connectMCP(t *testing.T, args ...string) *mcpClient {
	t.Helper()
	c, err := newMCPClient(t, &mcp.CommandTransport{Command: n.command(context.Background(), append([]string{"mcp"}, args...)...)})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *mcpClient) call(tool string, arguments map[string]any) (text string, failed bool) {
	c.t.Helper()
	c.called[tool] = true
	result, err := c.CallTool(c.t.Context(), &mcp.CallToolParams{Name: tool, Arguments: arguments})
	if err != nil {
		c.t.Fatalf("%s: %v", tool, err)
	}
	if len(result.Content) != 1 {
		c.t.Fatalf("%s: %d contents, want 1", tool, len(result.Content))
	}
	content, ok := result.Content[0].(*mcp.TextContent)
	if !ok {
		c.t.Fatalf("%s: content of type %T, want text", tool, result.Content[0])
	}
	return content.Text, result.IsError
}

// mustCall calls a tool that must succeed and returns its JSON result.
func (c *mcpClient) mustCall(tool string, arguments map[string]any) map[string]any {
	c.t.Helper()
	text, failed := c.call(tool, arguments)
	var result map[string]any
	if err := json.Unmarshal([]byte(text), &result); failed || err != nil {
		c.t.Fatalf("%s %v: %s", tool, arguments, text)
	}
	return result
}

// wantField calls a tool and compares a field of the result with a JSON text.
func (c *mcpClient) wantField(tool string, arguments map[string]any, field, want string) map[string]any {
	c.t.Helper()
	result := c.mustCall(tool, arguments)
	if got, err := json.Marshal(result[field]); err != nil || string(got) != want {
		c.t.Errorf("%s %v: %s is %s, want %s", tool, arguments, field, got, want)
	}
	return result
}

// wantError calls a tool that must fail with the given message.
func (c *mcpClient) wantError(tool string, arguments map[string]any, want string) {
	c.t.Helper()
	if text, failed := c.call(tool, arguments); !failed || text != want {
		c.t.Errorf("%s %v: %q (failed: %t), want the error %q", tool, arguments, text, failed, want)
	}
}

func (c *mcpClient) toolNames() []string {
	c.t.Helper()
	var names []string
	for tool, err := range c.Tools(c.t.Context(), nil) {
		if err != nil {
			c.t.Fatal(err)
		}
		names = append(names, tool.Name)
	}
	return names
}

// storeMemory stores a memory in the namespace kitchen and returns its id.
func (c *mcpClient) storeMemory(title, content string) string {
	c.t.Helper()
	id, _ := c.mustCall("memory_store", map[string]any{"title": title, "content": content, "namespace": "kitchen"})["id"].(string)
	return id
}

type args = map[string]any

func (c *mcpClient) testMemoryTools() {
	c.t.Helper()
	bread, tea := c.storeMemory("bake bread", "flour and water"), c.storeMemory("brew tea", "four minutes")
	if text, failed := c.call("memory_recall", args{"context": "bread"}); failed || !strings.HasPrefix(text, "count:1|mode:keyword|tokens_used:") {
		c.t.Errorf("recall in the default format: %q", text)
	}
	c.wantField("memory_search", args{"query": "tea", "format": "json"}, "count", "1")
	c.wantField("memory_list", args{"namespace": "kitchen", "format": "json"}, "count", "2")
	c.wantField("memory_session_start", args{"namespace": "kitchen", "format": "json"}, "mode", `"session_start"`)
	c.wantField("memory_stats", nil, "total", "2")
	c.wantField("memory_update", args{"id": tea, "priority": 9}, "updated", "true")
	c.wantField("memory_get", args{"id": tea[:8]}, "priority", "9")
	c.wantField("memory_promote", args{"id": bread}, "tier", `"long"`)
	c.wantField("memory_link", args{"source_id": bread, "target_id": tea}, "relation", `"related_to"`)
	c.wantField("memory_get_links", args{"id": bread}, "count", "1")
	third := c.storeMemory("wash up", "with hot water")
	c.wantField("memory_consolidate", args{"ids": []string{bread, third}, "title": "chores", "summary": "bake, wash"}, "consolidated", "2")
	c.wantField("memory_delete", args{"id": tea}, "deleted", "true")
	c.wantError("memory_get", args{"id": tea}, "memory not found")
	gone := c.storeMemory("old news", "of yesterday")
	c.wantField("memory_forget", args{"namespace": "kitchen", "dry_run": true}, "would_delete", "1")
	c.wantField("memory_forget", args{"namespace": "kitchen"}, "deleted", "1")
	c.wantField("memory_archive_list", args{"namespace": "kitchen"}, "count", "1")
	c.wantField("memory_archive_stats", nil, "archived_total", "1")
	c.wantField("memory_archive_restore", args{"id": gone}, "restored", "true")
	c.wantField("memory_archive_purge", args{"older_than_days": 1}, "purged", "0")
	c.wantField("memory_gc", args{"dry_run": true}, "collected", "0")
	c.wantField("memory_capabilities", nil, "version", `"0.6.0"`)
}

// testCollaborationTools calls the tools for agents, messages, policies and approvals.
func (c *mcpClient) testCollaborationTools() {
	c.t.Helper()
	c.wantField("memory_agent_register", args{"agent_id": "ai:keeper", "agent_type": "ai:claude-opus-4.7"}, "registered", "true")
	c.wantField("memory_agent_list", nil, "count", "1")
	c.wantField("memory_notify", args{"target_agent_id": "ai:keeper", "title": "hello", "payload": "come"}, "to", `"ai:keeper"`)
	c.wantField("memory_inbox", args{"agent_id": "ai:keeper", "unread_only": true}, "count", "1")

	rules := c.storeMemory("rules", "ask first")
	policy := args{"write": "any", "promote": "any", "delete": "approve", "approver": "human"}
	c.wantField("memory_namespace_set_standard", args{"namespace": "kitchen", "id": rules, "governance": policy}, "set", "true")
	c.wantField("memory_namespace_get_standard", args{"namespace": "kitchen", "inherit": true}, "count", "1")
	protected := c.storeMemory("sharp knife", "second drawer")
	first := c.wantField("memory_delete", args{"id": protected}, "status", `"pending"`)
	c.wantField("memory_pending_list", args{"status": "pending"}, "count", "1")
	c.wantField("memory_pending_reject", args{"id": first["pending_id"]}, "rejected", "true")
	second := c.mustCall("memory_delete", args{"id": protected})
	c.wantField("memory_pending_approve", args{"id": second["pending_id"]}, "executed", "true")
	c.wantError("memory_get", args{"id": protected}, "memory not found")
	c.wantField("memory_namespace_clear_standard", args{"namespace": "kitchen"}, "cleared", "true")

	c.wantField("memory_list_subscriptions", nil, "count", "0")
	c.wantField("memory_unsubscribe", args{"id": "unknown"}, "removed", "false")
}

// testSubscriptionTools calls the tools that require a registered agent.
func (c *mcpClient) testSubscriptionTools(caller string) {
	c.t.Helper()
	const hook = "http://127.0.0.1:1/hook" // unreachable
	c.wantError("memory_subscribe", args{"url": hook},
		fmt.Sprintf("agent %q is not registered; call memory_agent_register before memory_subscribe", caller))
	c.mustCall("memory_agent_register", args{"agent_id": caller, "agent_type": "ai:claude-opus-4.7"})
	subscription := c.wantField("memory_subscribe", args{"url": hook, "secret": "s"}, "created_by", fmt.Sprintf("%q", caller))
	c.wantField("memory_list_subscriptions", nil, "count", "1")
	c.wantField("memory_unsubscribe", args{"id": subscription["id"]}, "removed", "true")
}

func (c *mcpClient) testLLMTools() {
	c.t.Helper()
	sky, grass := c.storeMemory("sky", "the sky is blue"), c.storeMemory("sky too", "the sky is green")
	c.wantField("memory_expand_query", args{"query": "colours"}, "expanded_terms", `["first term","second term"]`)
	c.wantField("memory_auto_tag", args{"id": sky}, "all_tags", `["alpha","beta"]`)
	c.wantField("memory_detect_contradiction", args{"id_a": sky, "id_b": grass}, "contradicts", "true")
}

func (c *mcpClient) testLLMToolsWithoutLLM() {
	c.t.Helper()
	for tool, feature := range map[string]string{
		"memory_expand_query": "query expansion", "memory_auto_tag": "auto-tagging", "memory_detect_contradiction": "contradiction detection",
	} {
		c.wantError(tool, nil, feature+" requires smart or autonomous tier (Ollama LLM)")
	}
}

// wantAllToolsCalled checks that the server has 36 tools and that the test called each of them.
func (c *mcpClient) wantAllToolsCalled() {
	c.t.Helper()
	names := c.toolNames()
	if len(names) != 36 {
		c.t.Errorf("%d tools, want 36", len(names))
	}
	for _, name := range names {
		if !c.called[name] {
			c.t.Errorf("%s was not called", name)
		}
	}
	if len(c.called) != len(names) {
		c.t.Errorf("%d tools were called, but the server lists %d", len(c.called), len(names))
	}
}

func (c *mcpClient) testPrompts() {
	c.t.Helper()
	list, err := c.ListPrompts(c.t.Context(), nil)
	if err != nil || len(list.Prompts) != 2 {
		c.t.Fatalf("prompts: %v, %v, want 2", list, err)
	}
	for name, want := range map[string]string{"recall-first": "kitchen", "memory-workflow": "memory_recall"} {
		got, err := c.GetPrompt(c.t.Context(), &mcp.GetPromptParams{Name: name, Arguments: map[string]string{"namespace": "kitchen"}})
		if err != nil {
			c.t.Fatal(err)
		}
		if text, ok := got.Messages[0].Content.(*mcp.TextContent); !ok || !strings.Contains(text.Text, want) {
			c.t.Errorf("%s: %v, want %q in it", name, got.Messages[0].Content, want)
		}
	}
	if _, err := c.GetPrompt(c.t.Context(), &mcp.GetPromptParams{Name: "unknown"}); err == nil {
		c.t.Error("the server returned an unknown prompt")
	}
}

// TestMCPToolsOverStdio calls every tool with the official client and a fake language model.
func TestMCPToolsOverStdio(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.env = []string{"AI_MEMORY_AGENT_ID=ai:tester"}
	c := n.connectMCP(t, "--webhook-allow-loopback", "--llm-url", "http://127.0.0.1:"+startFakeLLM(t), "--llm-model", "fixed")
	c.testMemoryTools()
	c.testCollaborationTools()
	c.testSubscriptionTools("ai:tester")
	c.testLLMTools()
	c.testPrompts()
	c.wantAllToolsCalled()
	if err := c.Close(); err != nil {
		t.Error(err)
	}
}

// TestMCPEventsBeforeExit checks that the server delivers pending events to a slow subscriber before it exits.
func TestMCPEventsBeforeExit(t *testing.T) {
	t.Parallel()
	events := make(chan string, 8)
	subscriber := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		text, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		<-time.After(200 * time.Millisecond)
		events <- string(text)
	}))
	defer subscriber.Close()
	c := newNode(t).connectMCP(t, "--webhook-allow-loopback", "--agent-id", "ai:tester")
	c.mustCall("memory_agent_register", args{"agent_id": "ai:tester", "agent_type": "ai:claude-opus-4.7"})
	c.mustCall("memory_subscribe", args{"url": subscriber.URL, "events": "memory_store"})
	id := c.storeMemory("news", "event test")
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	select {
	case event := <-events:
		if !strings.Contains(event, id) {
			t.Errorf("event %s, want %s in it", event, id)
		}
	default:
		t.Error("the server exited without delivering the event")
	}
}
