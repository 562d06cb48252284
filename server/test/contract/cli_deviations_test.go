//go:build integration

package contract

import "fmt"

// cliDeviations returns functions that turn a recorded step into the wanted one, for each step from which ai-memory
// deviates on purpose. server/docs/compatibility.md has the reasons.
func cliDeviations() map[string]func(s *cliStep) {
	unchanged := func(*cliStep) {} // a defect that ai-memory has as well
	stdout := func(s *cliStep) map[string]any { return s.Stdout.(map[string]any) }
	withField := func(key string, value any) func(*cliStep) {
		return func(s *cliStep) {
			m, ok := stdout(s)["memory"].(map[string]any)
			if !ok {
				m = stdout(s)
			}
			if m[key] = value; value == nil {
				delete(m, key)
			}
		}
	}
	weekExpiry := withField("expires_at", "<ts+168h>")
	firstHasWeekExpiry := func(s *cliStep) {
		stdout(s)["memories"].([]any)[0].(map[string]any)["expires_at"] = "<ts+168h>"
	}
	dropping := func(errors ...any) func(*cliStep) { // an import fails after it has dropped something
		return func(s *cliStep) {
			errors := append(stdout(s)["errors"].([]any), errors...)
			s.Exit, stdout(s)["errors"] = new(1), errors
			s.Stderr = fmt.Sprintf("Error: %d of the memories and links could not be stored; all others are stored", len(errors))
		}
	}
	return map[string]func(s *cliStep){
		"export-import/seed":              dropping("link from e1 to zz: there is no memory zz"),
		"export-import/invalid-rows":      dropping(),
		"export-import/id-reuse":          dropping(),
		"export-import/bad-links-dropped": dropping("link 1: it must be an object with the strings source_id, target_id and relation"),
		"globals/passphrase-ignored": func(s *cliStep) {
			s.Exit, s.Stdout, s.OneLine = new(1), []any{}, false
			s.Stderr = "Error: this program cannot encrypt a database: remove --db-passphrase-file, and keep the database on an encrypted file system"
		},
		"update/all-fields":             withField("expires_at", nil), // long memories do not expire
		"update/lower-tier-ignored":     withField("expires_at", nil), // long memories do not expire
		"recall/touched":                weekExpiry,                   // a touch does not shorten the expiry
		"recall/touched-short":          withField("expires_at", "<ts+6h>"),
		"recall/touch-0":                firstHasWeekExpiry,
		"recall/touch-1":                firstHasWeekExpiry,
		"recall/touch-2":                firstHasWeekExpiry,
		"recall/touch-3":                firstHasWeekExpiry,
		"links/winner":                  weekExpiry,
		"recall/budget":                 rankedByRelevance,  // access counts do not outweigh relevance
		"recall/text":                   recalledThreeTimes, // recalled once less
		"stats-gc-archive/archived":     archivedTagList,    // the archive keeps all fields
		"stats-gc-archive/restored":     restoredCompletely,
		"stats-gc-archive/expire-again": withField("tier", "mid"), // the archive keeps all fields
		"mine/chatgpt-rows": func(s *cliStep) { // times may have fractions
			stdout(s)["memories"].([]any)[1].(map[string]any)["created_at"] = "2023-11-14T22:13:20.250+00:00"
		},
		"sync-files/dry-bad-direction": func(s *cliStep) { // a dry run checks the direction too
			exit := 1
			s.Exit, s.Stdout, s.Stderr = &exit, []any{}, "Error: invalid direction: sideways (use pull, push, merge)"
		},
		"update/bad-tier-ignored": func(s *cliStep) {
			s.Exit, s.Stdout, s.OneLine = new(2), []any{}, false
			s.Stderr = "error: invalid value 'typo' for '--tier': use short, mid or long"
		},
		"curator/once-empty":          unchanged, // the default report without a model
		"curator/once":                unchanged,
		"curator/dry":                 unchanged,
		"curator/text":                unchanged,
		"curator/filters":             unchanged,
		"curator/nothing-written":     unchanged,
		"curator/global-json":         unchanged,
		"config-file/default-written": func(s *cliStep) { s.Files = nil }, // no default configuration file is written
		// Forget archives only if the configuration enables it.
		"config-file/forget-still-archives": unchanged,
		"config-file/archive-one": func(s *cliStep) {
			stdout(s)["archived_total"], stdout(s)["by_namespace"] = 0.0, []any{}
		},
		"config-file/mcp-archive-stats": func(s *cliStep) {
			firstContent(s.Response)["text"] = map[string]any{"json": map[string]any{"archived_total": 0.0, "by_namespace": []any{}}}
		},
		"mcp-protocol/positional-array": func(s *cliStep) { // an invalid line gets an error
			s.Response = map[string]any{
				"jsonrpc": "2.0", "id": nil, "error": map[string]any{"code": -32700.0, "message": "parse error: <free>"},
			}
		},
		"mcp-protocol/duplicate-key": unchanged,
		"mcp-store/long-over-mid":    unchanged, // long memories do not expire
		"mcp-store/get-long": func(s *cliStep) { // long memories do not expire
			delete(toolJSON(s), "expires_at")
		},
		"mcp-inbox/same-title": func(s *cliStep) { toolJSON(s)["id"] = "<again>" }, // a separate message
		"mcp-inbox/bob": func(s *cliStep) { // equal subjects do not overwrite each other
			page := toolJSON(s)
			messages := page["messages"].([]any)
			page["count"], page["messages"] = 3.0, []any{messages[0], inboxMessage("<again>", "replaced"), inboxMessage("<m>", "text")}
		},
		"mcp-inbox/unread":     unchanged,
		"mcp-inbox/stored-row": storedMessage, // equal subjects do not overwrite each other
		"mcp-model/capabilities": func(s *cliStep) { // reports the available features, not the requested ones
			capabilities := toolJSON(s)
			features, models := capabilities["features"].(map[string]any), capabilities["models"].(map[string]any)
			features["semantic_search"], features["hybrid_recall"] = false, false
			models["embedding"], models["embedding_dim"] = "none", 0.0
		},
	}
}

// toolJSON returns the JSON in the recorded text of a tool result.
func toolJSON(s *cliStep) map[string]any {
	return firstContent(s.Response)["text"].(map[string]any)["json"].(map[string]any)
}

func inboxMessage(id, payload string) any {
	return map[string]any{
		"access_count": 0.0, "created_at": "<ts>", "from": "ai:sender", "id": id, "payload": payload, "priority": 5.0, "read": false,
		"tier": "mid", "title": "hi",
	}
}

// storedMessage has a unique title, so that messages with equal subjects do not overwrite each other.
func storedMessage(s *cliStep) {
	row := toolJSON(s)
	row["content"], row["title"] = "text", "hi [<free>"
	row["metadata"].(map[string]any)["subject"] = "hi"
}

// rankedByRelevance returns the better match within the token budget.
func rankedByRelevance(s *cliStep) {
	s.Stdout = map[string]any{
		"budget_tokens": 8.0, "count": 1.0, "mode": "keyword", "tokens_used": 6.0,
		"memories": []any{map[string]any{
			"access_count": 1.0, "confidence": 1.0, "content": "flour and water", "created_at": "<ts>", "expires_at": "<ts+6h>", "id": "<c>",
			"last_accessed_at": "<ts>", "metadata": map[string]any{"agent_id": "host:<host>:pid-<pid>-<hex>"}, "namespace": "ns", "priority": 10.0,
			"score": "<score>", "source": "cli", "tags": []any{}, "tier": "short", "title": "bake bread", "updated_at": "<ts>",
		}},
	}
}

func recalledThreeTimes(s *cliStep) {
	lines := s.Stdout.([]any)
	lines[0] = "[long/<a:8>] rotate keys █████░░░░░ score=<score> (ns=ns, 3x, just now)"
	s.Match = nil
}

// restoredCompletely keeps tier and links of a restored memory. Its expiry had passed, so it is renewed.
func restoredCompletely(s *cliStep) {
	stdout := s.Stdout.(map[string]any)
	m := stdout["memory"].(map[string]any)
	m["tier"], m["expires_at"] = "mid", "<ts+168h>"
	stdout["links"] = []any{map[string]any{"created_at": "<ts>", "relation": "related_to", "source_id": "<a>", "target_id": "<c>"}}
}

// archivedTagList returns the tags of an archived memory as a list.
func archivedTagList(s *cliStep) {
	rows := s.Stdout.(map[string]any)["archived"].([]any)
	rows[0].(map[string]any)["tags"] = []any{}
}
