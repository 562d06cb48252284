//go:build integration

package contract

import "net/http"

// httpDeviations returns functions that turn a recorded exchange into the wanted one, for each exchange from which
// ai-memory deviates on purpose. server/docs/compatibility.md has the reasons.
func httpDeviations() map[string]func(e *httpExchange) {
	countIsOne := func(e *httpExchange) { e.Body = 1.0 }
	return map[string]func(e *httpExchange){
		"routes/no subscriptions over http": respondWith(http.StatusOK, map[string]any{"count": 0.0, "subscriptions": []any{}}), // 14.4
		"routes/no capabilities over http": func(e *httpExchange) { // 14.4
			e.Status, e.ContentType, e.BodyMeans, e.Body = http.StatusOK, "application/json", "version", "0.6.0"
		},
		"extractors/no content type": respondWith(http.StatusCreated, map[string]any{ // 14.4
			"id": "<id:no content type>", "agent_id": "x", "namespace": "global", "tier": "mid", "title": "e1",
		}),
		"extractors/forget without body": respondWith(http.StatusBadRequest, map[string]any{ // 14.4
			"error": "at least one of namespace, pattern, or tier is required",
		}),
		"extractors/null tier":       respondUnprocessable, // a wrong type is 422
		"extractors/array as struct": respondUnprocessable, // a wrong type is 422
		"upsert_public/second with the same title and namespace": func(e *httpExchange) { // a memory does not contradict itself
			delete(e.Body.(map[string]any), "potential_contradictions")
		},
		"bulk_public/wrapped in an object": respondWith(http.StatusOK, map[string]any{"created": 0.0, "errors": []any{}}), // 14.4
		"search_public/hyphen is deleted": func(e *httpExchange) { // a hyphen separates words
			body := e.Body.(map[string]any)
			body["count"], body["ids"] = 1.0, []any{"m-3"}
		},
		"touch_public/after one touch the week became a day": keepWeekExpiry, // a touch does not shorten the expiry
		"touch_public/after four":                            keepWeekExpiry, // a touch does not shorten the expiry
		"forget_public/archive":                              completeArchive,
		"consolidate_public/unknown id":                      respondWith(http.StatusNotFound, map[string]any{"error": "memory not found: nope"}),        // 404 instead of 500
		"links_public/unknown target":                        respondWith(http.StatusNotFound, map[string]any{"error": "target memory not found: nope"}), // 404 instead of 500
		"gc_public/restored": func(e *httpExchange) { // keeps the tier; renews an expiry that has passed
			m := e.Body.(map[string]any)["memory"].(map[string]any)
			m["tier"], m["expires_at"] = "mid", "<now+604800s>"
		},
		"transfer_public/a source that the server itself writes": func(e *httpExchange) { // internal sources are valid
			e.Body = map[string]any{"errors": []any{}, "imported": 1.0}
		},
		// The id of the older memory wins, which is the local one here.
		"push_public/local id and author kept": unchanged,
		// API keys and certificates control access; this server has neither.
		"since_public/are given to anyone": unchanged,
		"quorum_mesh/peer has the old content": func(e *httpExchange) { // all changes are replicated
			e.Body, e.BodyMeans = "changed", "memory.content"
		},
		"quorum_mesh/peer still has it":                   respondWith(http.StatusNotFound, map[string]any{"error": "not found"}), // all changes are replicated
		"quorum_mesh/peer has no bulk row":                countIsOne,                                                             // all changes are replicated
		"quorum_one_dead/the row it missed never arrives": countIsOne,                                                             // a peer gets what it missed
		"quorum_both_dead/reason of a fast failure": func(e *httpExchange) { // a 503 has the id and the cause
			body := e.Body.(map[string]any)
			body["reason"], body["id"], body["cause"] = "unreachable", "<id:other>", "<text>"
		},
		"quorum_wire/headers that it did not get": func(e *httpExchange) { // a push has the host's agent id
			e.Body = map[string]any{"idempotency-key": nil, "x-agent-id": "host:<hostname>", "x-api-key": nil}
		},
		// Peers receive the stored row instead of the request's values, so that all replicas are equal.
		"quorum_wire/the peer gets the request's values, with the stored id": func(e *httpExchange) {
			m := e.Body.(map[string]any)["memories"].([]any)[0].(map[string]any)
			m["tier"], m["priority"], m["metadata"] = "long", 9.0, map[string]any{"agent_id": "ann"}
			delete(m, "expires_at")
		},
		"quorum_wire/only create is sent to peers": func(e *httpExchange) { e.Body = "any" }, // all changes are replicated
		"quorum_answers/peer answers 200 plain text": func(e *httpExchange) { // only a confirmation counts
			e.Status, e.Headers["retry-after"] = http.StatusServiceUnavailable, new("2")
			e.Body = map[string]any{"error": "quorum_not_met", "got": 1.0, "needed": 2.0, "reason": "<word>"}
		},
		"quorum_partial/one acks, one hangs":                   addIDAndCause, // a 503 has the id and the cause
		"quorum_coordinator_killed/and never reaches the peer": countIsOne,    // a peer gets what it missed
	}
}

// unchanged marks a recorded defect that ai-memory has as well.
func unchanged(*httpExchange) {}

func respondWith(status int, body any) func(e *httpExchange) {
	return func(e *httpExchange) {
		e.Status, e.ContentType, e.BodyMeans, e.Body = status, "application/json", "", body
	}
}

func respondUnprocessable(e *httpExchange) {
	e.Status, e.ContentType = http.StatusUnprocessableEntity, "text/plain"
	e.Body = "Failed to deserialize the JSON body into the target type: <detail>"
}

func keepWeekExpiry(e *httpExchange) { e.Body.(map[string]any)["expires_at"] = "<now+604800s>" }

func addIDAndCause(e *httpExchange) {
	body := e.Body.(map[string]any)
	body["id"], body["cause"] = "<id:kept>", "<text>"
}

// completeArchive keeps the metadata of archived memories, and their tags as a list.
func completeArchive(e *httpExchange) {
	for _, row := range e.Body.(map[string]any)["archived"].([]any) {
		m := row.(map[string]any)
		m["tags"] = []any{}
		if m["id"] == "m-1" {
			m["metadata"], m["tags"] = map[string]any{"agent_id": "ann", "k": 1.0}, []any{"x"}
		}
	}
}
