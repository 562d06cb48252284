//go:build integration

package contract

import (
	"cmp"
	"math"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// addedKeys lists the keys that ai-memory adds to the responses of 0.6.0, by method and path pattern. Clients
// of 0.6.0 ignore them.
func addedKeys() map[string][]string {
	memoryFields := []string{
		"access_count", "confidence", "content", "created_at", "expires_at", "last_accessed_at", "metadata", "namespace",
		"priority", "source", "tags", "title", "updated_at",
	}
	return map[string][]string{
		"POST /api/v1/sync/push":          {"have", "ids", "node"},
		"GET /api/v1/memories/*":          append([]string{"id", "tier"}, memoryFields...),
		"POST /api/v1/memories/*/promote": append([]string{"quorum_acks"}, memoryFields...),
		"POST /api/v1/memories/bulk":      {"count", "sent", "ids", "quorum_acks"},
		"GET /api/v1/search":              {"memories"},
		"POST /api/v1/links":              {"source_id", "target_id", "relation", "created_at", "quorum_acks"},
		"GET /api/v1/links/*":             {"count"},
		"DELETE /api/v1/memories/*":       {"quorum_acks"},
	}
}

// removeAddedKeys removes added keys that the recorded exchange lacks.
func removeAddedKeys(e httpExchange, body any) any {
	object, ok := body.(map[string]any)
	if !ok {
		return body
	}
	want, _ := e.Body.(map[string]any)
	requestPath, _, _ := strings.Cut(e.Request.Path, "?")
	for route, keys := range addedKeys() {
		method, pattern, _ := strings.Cut(route, " ")
		if matches, _ := path.Match(pattern, requestPath); !matches || method != e.Request.Method {
			continue
		}
		for _, key := range keys {
			if _, recorded := want[key]; !recorded || e.BodyMeans != "" {
				delete(object, key)
			}
		}
	}
	return object
}

var fieldPathPattern = regexp.MustCompile(`^[a-z_.]+$`)

// extractBody returns the part of a response body that the exchange recorded. BodyMeans describes the part in
// words or as a path of keys; without it, all of the body was recorded.
func (p *httpReplay) extractBody(t *testing.T, e httpExchange, r response) any {
	t.Helper()
	if r.mediaType() != "application/json" {
		if strings.HasPrefix(e.BodyMeans, "the families") || e.BodyMeans == "as above" {
			return metricFamilies(t, e, r.body)
		}
		return string(r.body)
	}
	if e.Request.Method == http.MethodHead {
		return string(r.body)
	}
	body := removeAddedKeys(e, r.decode(t))
	if e.BodyMeans == "" {
		return body
	}
	if extract := bodyExtractors()[e.BodyMeans]; extract != nil {
		return extract(body.(map[string]any))
	}
	if !fieldPathPattern.MatchString(e.BodyMeans) {
		t.Fatalf("unknown body_means %q", e.BodyMeans)
	}
	for key := range strings.SplitSeq(e.BodyMeans, ".") {
		object, ok := body.(map[string]any)
		if !ok {
			return body
		}
		body = object[key]
	}
	return body
}

// rowsOf returns the list of rows in a response.
func rowsOf(body map[string]any) []any {
	for _, key := range []string{"results", "memories", "archived", "pending"} {
		if rows, ok := body[key].([]any); ok {
			return rows
		}
	}
	return nil
}

// column returns one field of each row.
func column(body map[string]any, key string) []any {
	values := []any{}
	for _, row := range rowsOf(body) {
		values = append(values, row.(map[string]any)[key])
	}
	return values
}

// columns returns a list of fields for each row.
func columns(body map[string]any, keys ...string) []any {
	rows := []any{}
	for _, row := range rowsOf(body) {
		var values []any
		for _, key := range keys {
			values = append(values, row.(map[string]any)[key])
		}
		rows = append(rows, values)
	}
	return rows
}

func sortedKeys(object map[string]any) []any {
	keys := []any{}
	for key := range object {
		keys = append(keys, key)
	}
	return sortStrings(keys)
}

func sortStrings(values []any) []any {
	slices.SortFunc(values, func(a, b any) int { return cmp.Compare(a.(string), b.(string)) })
	return values
}

// unwrapSingle returns the only element of a list, or a longer list as it is.
func unwrapSingle(values []any) any {
	if len(values) == 1 {
		return values[0]
	}
	return values
}

// bodyExtractors returns the function for each value of BodyMeans that is not a path of keys.
func bodyExtractors() map[string]func(body map[string]any) any {
	return map[string]func(body map[string]any) any{
		"count, the keys of the answer, the titles in order": func(body map[string]any) any {
			return map[string]any{"count": body["count"], "keys": sortedKeys(body), "titles": column(body, "title")}
		},
		"count, limit, keys of the answer, ids in order": func(body map[string]any) any {
			return map[string]any{"count": body["count"], "limit": body["limit"], "keys": sortedKeys(body), "ids": column(body, "id")}
		},
		"count, query, ids in order, whether a score is given": func(body map[string]any) any {
			hasScore := slices.ContainsFunc(column(body, "score"), func(score any) bool { return score != nil })
			return map[string]any{"count": body["count"], "query": body["query"], "ids": column(body, "id"), "score": hasScore}
		},
		"count, query, ids in order": func(body map[string]any) any {
			return map[string]any{"count": body["count"], "query": body["query"], "ids": column(body, "id")}
		},
		"count, keys, ids in order, tokens_used, access counts": func(body map[string]any) any {
			return map[string]any{
				"count": body["count"], "keys": sortedKeys(body), "ids": column(body, "id"), "tokens_used": body["tokens_used"],
				"access_counts": column(body, "access_count"),
			}
		},
		"score to two places, and whether it has at most three decimals": func(body map[string]any) any {
			score, _ := unwrapSingle(column(body, "score")).(float64)
			thousandths := score * 1000
			return []any{math.Round(score*100) / 100, math.Abs(thousandths-math.Round(thousandths)) < 1e-6}
		},
		"count, budget_tokens, tokens_used": func(body map[string]any) any {
			return []any{body["count"], body["budget_tokens"], body["tokens_used"]}
		},
		"sorted titles (namespace and scope)": func(body map[string]any) any { return sortStrings(column(body, "title")) },
		"titles":                              func(body map[string]any) any { return column(body, "title") },
		"ids":                                 func(body map[string]any) any { return column(body, "id") },
		"title, metadata, source, tier": func(body map[string]any) any {
			rows := columns(body, "title", "metadata", "source", "tier")
			slices.SortFunc(rows, func(a, b any) int { return cmp.Compare(a.([]any)[0].(string), b.([]any)[0].(string)) })
			return rows
		},
		"title, metadata":                 func(body map[string]any) any { return unwrapSingle(columns(body, "title", "metadata")) },
		"action_type, status, decided_by": func(body map[string]any) any { return columns(body, "action_type", "status", "decided_by") },
		"number of links":                 func(body map[string]any) any { return float64(len(body["links"].([]any))) },
		"the answer, a reason given as <word>": func(body map[string]any) any {
			if body["error"] != nil {
				delete(body, "id") // 0.6.0 omits them
				delete(body, "cause")
			}
			return body
		},
		"the answer without potential_contradictions": func(body map[string]any) any {
			delete(body, "potential_contradictions")
			return body
		},
		"count and keys of the row": func(body map[string]any) any {
			return []any{body["count"], sortedKeys(rowsOf(body)[0].(map[string]any))}
		},
		"tier, priority, access_count, expires_at, last_accessed_at": func(body map[string]any) any {
			m := body["memory"].(map[string]any)
			fields := map[string]any{}
			for _, key := range []string{"tier", "priority", "access_count", "expires_at", "last_accessed_at"} {
				fields[key] = m[key]
			}
			return fields
		},
		"whether memory.created_at has no, 3, 6 or 9 fraction digits and ends in +00:00": func(body map[string]any) any {
			createdAt := body["memory"].(map[string]any)["created_at"].(string)
			return regexp.MustCompile(`T\d\d:\d\d:\d\d(\.(\d{3}|\d{6}|\d{9}))?\+00:00$`).MatchString(createdAt)
		},
	}
}

// metricFamilies returns the recorded metric families that are present, and the value of ai_memory_memories.
func metricFamilies(t *testing.T, e httpExchange, text []byte) any {
	t.Helper()
	recorded := e.Body.(map[string]any)["types"].([]any)
	types := []any{}
	result := map[string]any{}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		switch {
		case len(words) == 4 && words[1] == "TYPE" && slices.Contains(recorded, any(words[2]+" "+words[3])):
			types = append(types, words[2]+" "+words[3])
		case len(words) == 2 && words[0] == "ai_memory_memories":
			n, err := strconv.ParseFloat(words[1], 64)
			if err != nil {
				t.Fatal(err)
			}
			result["memories"] = n
		}
	}
	result["types"] = types
	return result
}
