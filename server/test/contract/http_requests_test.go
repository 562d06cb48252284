//go:build integration

package contract

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// wantError checks the status of an error response and the start of its message. As in 0.6.0, errors are plain text
// if the request could not be parsed, else JSON.
func wantError(t *testing.T, name string, r response, status int, isPlainText bool, message string) {
	t.Helper()
	got := string(r.body)
	if !isPlainText && r.mediaType() == "application/json" {
		got, _ = r.object(t)["error"].(string)
	}
	if r.status != status || !strings.HasPrefix(got, message) || isPlainText != (r.mediaType() == "text/plain") {
		t.Errorf("%s: %d %s %q, want %d %q", name, r.status, r.mediaType(), r.body, status, message)
	}
}

// TestAPIKeyPerRoute checks that all requests except health and OPTIONS need the key.
func TestAPIKeyPerRoute(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.env = []string{"AI_MEMORY_API_KEY=s3cret"}
	n.start(t)
	for path, want := range map[string]int{
		"/api/v1/health": 200, "/api/v1/health/": 401, "/metrics": 401, "/api/v1/metrics": 401, "/api/v1/nope": 401,
		"/api/v1/memories?api_key=s3cret": 200, "/api/v1/memories?api_key=s3cre": 401,
		"/api/v1/memories?api_key=s3cre%74": 401, "/api/v1/nope?api_key=s3cret": 404,
	} {
		r := n.get(t, path)
		if r.status != want {
			t.Errorf("GET %s: %d, want %d", path, r.status, want)
		}
		if want == 401 {
			wantError(t, path, r, 401, false, "missing or invalid API key")
		}
	}
	header := func(key string) map[string]string { return map[string]string{"X-API-Key": key} }
	for name, test := range map[string]struct {
		method, path string
		headers      map[string]string
		want         int
	}{
		"header":                    {"GET", "/metrics", header("s3cret"), 200},
		"wrong header, right query": {"GET", "/metrics?api_key=s3cret", header("no"), 200},
		"wrong header":              {"GET", "/metrics", header("s3creT"), 401},
		"wrong method":              {"PATCH", "/api/v1/memories", nil, 401},
		"wrong method for health":   {"POST", "/api/v1/health", nil, 405},
		"bearer token":              {"GET", "/metrics", map[string]string{"Authorization": "Bearer s3cret"}, 401},
		"OPTIONS":                   {"OPTIONS", "/api/v1/memories", nil, 200},
		"create":                    {"POST", "/api/v1/memories", nil, 401},
		"push":                      {"POST", "/api/v1/sync/push", nil, 401},
		"OpenAPI document":          {"GET", "/api/v1/openapi.json", nil, 401},
	} {
		r := n.call(t, test.method, test.path, nil, test.headers)
		if r.status != test.want {
			t.Errorf("%s: %d %s, want %d", name, r.status, r.body, test.want)
		}
	}
}

func TestInvalidCreateRequests(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	longTitle := strings.Repeat("x", 513)
	padded := append([]byte(`{"title":"t","content":"c"}`), bytes.Repeat([]byte(" "), 2<<20)...)
	for name, test := range map[string]struct {
		body        string
		headers     map[string]string
		status      int
		isPlainText bool
		message     string
	}{
		"another content type": {`{"title":"t","content":"c"}`, map[string]string{"Content-Type": "text/plain"}, 415, true, "Expected request with `Content-Type: application/json`"},
		"broken JSON":          {`{"title":`, nil, 400, true, "Failed to parse the request body as JSON: "},
		"no title":             {`{"content":"c"}`, nil, 422, true, "Failed to deserialize the JSON body into the target type: missing field `title`"},
		"unknown tier":         {`{"title":"t","content":"c","tier":"epic"}`, nil, 422, true, "Failed to deserialize the JSON body into the target type: tier: unknown variant `epic`"},
		"blank title":          {`{"title":" ","content":"c"}`, nil, 400, false, "title cannot be empty"},
		"long title":           {`{"title":"` + longTitle + `","content":"c"}`, nil, 400, false, "title exceeds max length of 512 characters"},
		"large content":        {`{"title":"t","content":"` + strings.Repeat("x", 65_537) + `"}`, nil, 400, false, "content exceeds max size of 65536 bytes"},
		"CR in content":        {`{"title":"t","content":"a\rb"}`, nil, 400, false, "content contains invalid characters"},
		"body too large":       {string(padded), nil, 413, true, "Failed to buffer the request body: length limit exceeded"},
	} {
		wantError(t, name, n.call(t, http.MethodPost, "/api/v1/memories", []byte(test.body), test.headers), test.status, test.isPlainText, test.message)
	}
	wantError(t, "unknown tier in the query", n.get(t, "/api/v1/memories?tier=epic"), 400, true, "Failed to deserialize query string: ")
	if total := n.get(t, "/api/v1/stats").object(t)["total"]; total != 0.0 {
		t.Errorf("%v memories after invalid requests, want 0", total)
	}
	for name, body := range map[string]string{
		"TAB and LF":       `{"title":"a","content":"a\tb\nc"}`,
		"512 characters":   `{"title":"` + longTitle[:512] + `","content":"c"}`,
		"65536 bytes":      `{"title":"b","content":"` + strings.Repeat("x", 65_536) + `"}`,
		"body of 2 MiB":    string(padded[:2<<20]),
		"512 2-byte chars": `{"title":"` + strings.Repeat("é", 512) + `","content":"c"}`,
	} {
		if r := n.call(t, http.MethodPost, "/api/v1/memories", []byte(body), map[string]string{"Content-Type": ""}); r.status != http.StatusCreated {
			t.Errorf("%s: %d %.200s, want 201", name, r.status, r.body)
		}
	}
}

// TestOptionsRequests checks that OPTIONS succeeds on every path and allows no cross-origin access.
func TestOptionsRequests(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.env = []string{"AI_MEMORY_API_KEY=s3cret"}
	n.start(t)
	for _, path := range []string{"/api/v1/memories", "/api/v1/memories/x", "/api/v1/nope", "/"} {
		r := n.call(t, http.MethodOptions, path, nil, map[string]string{"Origin": "http://x.example", "Access-Control-Request-Method": "POST"})
		if r.status != http.StatusOK || len(r.body) > 0 {
			t.Errorf("OPTIONS %s: %d %q", path, r.status, r.body)
		}
		for name := range r.header {
			if strings.HasPrefix(name, "Access-Control-") {
				t.Errorf("OPTIONS %s has header %s", path, name)
			}
		}
	}
}

// TestDocumentedRoutes checks that the server allows every method in its OpenAPI document.
func TestDocumentedRoutes(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	var document struct {
		OpenAPI string
		Paths   map[string]map[string]json.RawMessage
	}
	if err := json.Unmarshal(n.get(t, "/api/v1/openapi.json").body, &document); err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(document.OpenAPI, "3.1") || len(document.Paths) < 28 {
		t.Fatalf("OpenAPI version %q with %d paths, want 3.1 and at least 28", document.OpenAPI, len(document.Paths))
	}
	for path, methods := range document.Paths {
		allow := n.call(t, http.MethodOptions, strings.NewReplacer("{", "", "}", "").Replace(path), nil, nil).header.Get("Allow")
		for method := range methods {
			isMethod := !slices.Contains([]string{"parameters", "summary", "description"}, method)
			if method = strings.ToUpper(method); isMethod && !slices.Contains(strings.Split(allow, ","), method) {
				t.Errorf("%s %s is documented, but the server allows only %q", method, path, allow)
			}
		}
	}
}
