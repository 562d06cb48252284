//go:build integration

package contract

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

// startFakeLLM serves the APIs of Ollama and OpenAI with fixed answers and returns its port.
func startFakeLLM(t *testing.T) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		answer := fakeLLMAnswer(string(text))
		message := map[string]any{"role": "assistant", "content": answer}
		switch r.URL.Path {
		case "/api/tags":
			writeJSON(w, map[string]any{"models": []any{map[string]any{"name": "gemma4:e2b"}}})
		case "/api/chat":
			writeJSON(w, map[string]any{"model": "gemma4:e2b", "message": message, "done": true})
		case "/api/generate":
			writeJSON(w, map[string]any{"model": "gemma4:e2b", "response": answer, "done": true})
		case "/v1/models":
			writeJSON(w, map[string]any{"object": "list", "data": []any{map[string]any{"id": "gemma4:e2b"}}})
		case "/v1/chat/completions":
			writeJSON(w, map[string]any{"choices": []any{map[string]any{"message": message}}})
		default:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(server.Close)
	address, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	return address.Port()
}

// fakeLLMAnswer selects the answer by keywords of the prompt.
func fakeLLMAnswer(prompt string) string {
	prompt = strings.ToLower(prompt)
	switch {
	case strings.Contains(prompt, "contradict"):
		if strings.Contains(prompt, "blue") && strings.Contains(prompt, "green") {
			return "yes"
		}
		return "no"
	case strings.Contains(prompt, "expand"), strings.Contains(prompt, "search quer"):
		return "first term\nsecond term"
	case strings.Contains(prompt, "tags"):
		return "alpha\nbeta"
	default:
		return "one summary of all"
	}
}

func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // fails only if the client disconnected
}
