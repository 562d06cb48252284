//go:build integration

package contract

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func (r *cliReplay) playMCPLine(t *testing.T, s cliStep) {
	t.Helper()
	request := r.expand(t, s.Request)
	if s.NoReply { // the next response must belong to the ping
		r.mcp.probes++
		ping := fmt.Sprintf(`{"jsonrpc":"2.0","id":"probe-%d","method":"ping"}`, r.mcp.probes)
		want := fmt.Sprintf(`{"id":"probe-%d","jsonrpc":"2.0","result":{}}`, r.mcp.probes)
		if response := r.mcp.request(t, request+"\n"+ping); response != want {
			t.Errorf("response %s, want none", response)
		}
		return
	}
	response := r.mcp.request(t, request)
	for _, difference := range r.diffMCPResponse(t, s, response) {
		t.Error(difference)
	}
	if t.Failed() {
		t.Logf("request:  %s\nresponse: %s", s.Request, response)
	}
}

// diffMCPResponse returns the differences between a response and the recorded one.
func (r *cliReplay) diffMCPResponse(t *testing.T, s cliStep, response string) []string {
	t.Helper()
	var got any
	if err := json.Unmarshal([]byte(response), &got); err != nil {
		return []string{fmt.Sprintf("response %q: %v", response, err)}
	}
	summarizeResult(s.Response, got)
	content := firstContent(got)
	text, _ := content["text"].(string)
	if text != "" {
		r.capture(t, s.Capture, text)
	}
	if _, recordedAsJSON := firstContent(s.Response)["text"].(map[string]any); recordedAsJSON {
		var value any
		if json.Unmarshal([]byte(text), &value) == nil {
			content["text"] = map[string]any{"json": value}
		}
	}
	return diffValue("", r.substituteDirs(s.Response), got, r.ids)
}

// firstContent returns the first content of a tool result.
func firstContent(response any) map[string]any {
	object, _ := response.(map[string]any)
	result, _ := object["result"].(map[string]any)
	contents, _ := result["content"].([]any)
	if len(contents) == 0 {
		return nil
	}
	content, _ := contents[0].(map[string]any)
	return content
}

// summarizeResult shortens lists of tools, lists of prompts and texts of prompts as the recording does, because
// their wording may differ.
func summarizeResult(recorded, response any) {
	recordedObject, _ := recorded.(map[string]any)
	recordedResult, _ := recordedObject["result"].(map[string]any)
	object, _ := response.(map[string]any)
	result, _ := object["result"].(map[string]any)
	switch {
	case recordedResult["all_described"] != nil:
		schemas, allDescribed := map[string]any{}, true
		tools, _ := result["tools"].([]any)
		for _, entry := range tools {
			tool, _ := entry.(map[string]any)
			description, _ := tool["description"].(string)
			allDescribed = allDescribed && description != ""
			name, _ := tool["name"].(string)
			schemas[name] = removeDescriptions(tool["inputSchema"])
		}
		object["result"] = map[string]any{"all_described": allDescribed, "count": float64(len(tools)), "tools": schemas}
	case recordedResult["prompts"] != nil:
		summarizeDescriptions(result["prompts"])
	case recordedResult["messages"] != nil:
		messages, _ := result["messages"].([]any)
		for _, entry := range messages {
			message, _ := entry.(map[string]any)
			content, _ := message["content"].(map[string]any)
			text, _ := content["text"].(string)
			content["names_tools"] = strings.Contains(text, "memory_")
			content["names_namespace"] = strings.Contains(text, "zebra-ns")
			content["text"] = "text"
		}
	}
}

// summarizeDescriptions replaces each description with true if it has text.
func summarizeDescriptions(v any) {
	switch v := v.(type) {
	case map[string]any:
		if text, ok := v["description"].(string); ok {
			v["description"] = text != ""
		}
		for _, value := range v {
			summarizeDescriptions(value)
		}
	case []any:
		for _, value := range v {
			summarizeDescriptions(value)
		}
	}
}

// removeDescriptions removes the descriptions of a schema. A property named description stays, as it is an object.
func removeDescriptions(v any) any {
	switch v := v.(type) {
	case map[string]any:
		if _, ok := v["description"].(string); ok {
			delete(v, "description")
		}
		for key, value := range v {
			v[key] = removeDescriptions(value)
		}
	case []any:
		for i, value := range v {
			v[i] = removeDescriptions(value)
		}
	}
	return v
}
