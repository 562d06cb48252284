package server_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server"
)

const unauthorizedBody = `{"error":"missing or invalid API key"}`

// TestAPIKey covers the recorded exchanges named key_public, and similar requests.
func TestAPIKey(t *testing.T) {
	t.Parallel()
	const key = "s3cret+key"
	n := newNode(t)
	n.config.Access.APIKeys = []string{key, "second"}
	n.start(t)
	header := func(value string) map[string]string { return map[string]string{"X-API-Key": value} }
	const empty = `{"count":0,"memories":[]}`
	for _, test := range []struct {
		name, method, path string
		headers            map[string]string
		status             int
		body               string // empty to skip the check
	}{
		{"health is open", "GET", "/api/v1/health", nil, 200, `{"service":"ai-memory","status":"ok"}`},
		{"no key", "GET", "/api/v1/memories", nil, 401, unauthorizedBody},
		{"wrong key", "GET", "/api/v1/memories", header("s3cret+kez"), 401, unauthorizedBody},
		{"header key", "GET", "/api/v1/memories", header(key), 200, empty},
		{"query key", "GET", "/api/v1/memories?api_key=s3cret+key", nil, 200, empty},
		{"metrics need the key", "GET", "/metrics", nil, 401, unauthorizedBody},
		{"unknown path needs the key", "GET", "/api/v1/nope", nil, 401, unauthorizedBody},
		{"options is open", "OPTIONS", "/api/v1/memories", nil, 200, ""},

		{"a second key", "GET", "/api/v1/memories", header("second"), 200, empty},
		{"prefix of the key", "GET", "/api/v1/memories", header("s3cret"), 401, unauthorizedBody},
		{"key plus a character", "GET", "/api/v1/memories", header(key + "x"), 401, unauthorizedBody},
		{"other case", "GET", "/api/v1/memories", header("S3CRET+KEY"), 401, unauthorizedBody},
		{"empty key", "GET", "/api/v1/memories?api_key=", header(""), 401, unauthorizedBody},
		{"both keys in one header", "GET", "/api/v1/memories", header(key + ",second"), 401, unauthorizedBody},
		{"percent-encoded", "GET", "/api/v1/memories?api_key=s3cret%2Bkey", nil, 401, unauthorizedBody},
		{"blank for plus", "GET", "/api/v1/memories?api_key=s3cret%20key", nil, 401, unauthorizedBody},
		{"parameter name is case-sensitive", "GET", "/api/v1/memories?API_KEY=s3cret+key", nil, 401, unauthorizedBody},
		{"right query, wrong header", "GET", "/api/v1/memories?api_key=s3cret+key", header("x"), 200, empty},
		{"right header, wrong query", "GET", "/api/v1/memories?api_key=x", header(key), 200, empty},
		{"second of two in the query", "GET", "/api/v1/memories?limit=1&api_key=x&api_key=second", nil, 200, empty},
		{"bearer token", "GET", "/api/v1/memories", map[string]string{"Authorization": "Bearer " + key}, 401, unauthorizedBody},
		{"cookie", "GET", "/api/v1/memories", map[string]string{"Cookie": "api_key=" + key}, 401, unauthorizedBody},
		{"health, other method", "POST", "/api/v1/health", nil, 405, ""},
		{"health, trailing slash", "GET", "/api/v1/health/", nil, 401, unauthorizedBody},
		{"health, percent-encoded", "GET", "/api/v1/%68ealth", nil, 401, unauthorizedBody},
		{"health, other case", "GET", "/api/v1/Health", nil, 401, unauthorizedBody},
		{"health, dot segments", "GET", "/api/v1/health/../memories", nil, 401, unauthorizedBody},
		{"metrics below /api", "GET", "/api/v1/metrics", nil, 401, unauthorizedBody},
		{"OpenAPI document", "GET", "/api/v1/openapi.json", nil, 401, unauthorizedBody},
		{"wrong method", "PATCH", "/api/v1/memories", nil, 401, unauthorizedBody},
		{"wrong content type", "POST", "/api/v1/memories", map[string]string{"Content-Type": "text/xml"}, 401, unauthorizedBody},
		{"push without key", "POST", "/api/v1/sync/push", nil, 401, unauthorizedBody},
		{"sync/since without key", "GET", "/api/v1/sync/since", nil, 401, unauthorizedBody},
		{"delete", "DELETE", "/api/v1/memories/x", nil, 401, unauthorizedBody},
		{"the root", "GET", "/", nil, 401, unauthorizedBody},
		{"options of an unknown path", "OPTIONS", "/nope", nil, 200, ""},
		{"unknown path with the key", "GET", "/api/v1/nope", header(key), 404, ""},
	} {
		a := n.call(t, test.method, test.path, "", nil, test.headers)
		if a.status != test.status || test.body != "" && string(a.body) != test.body {
			t.Errorf("%s: %d %s, want %d %s", test.name, a.status, a.body, test.status, test.body)
		}
		if a.status != http.StatusUnauthorized {
			continue
		}
		got := map[string][]string{}
		for _, name := range []string{"Content-Type", "Vary", "Www-Authenticate", "Allow"} {
			got[name] = a.header[name]
		}
		want := map[string][]string{
			"Content-Type": {"application/json"}, "Www-Authenticate": nil, "Allow": nil,
			"Vary": {"origin, access-control-request-method, access-control-request-headers"},
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: headers (-want +got):\n%s", test.name, diff)
		}
	}
	if a := n.call(t, http.MethodHead, "/api/v1/memories", "", nil, nil); a.status != 401 || len(a.body) != 0 {
		t.Errorf("HEAD without key: %d %q", a.status, a.body)
	}
}

// writeFileAtomically replaces a file, so that a server that reloads it never reads half of it.
func writeFileAtomically(t *testing.T, path, text string) string {
	t.Helper()
	next := path + ".next"
	if err := os.WriteFile(next, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(next, path); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestReloadAPIKeys replaces keys while the server runs. The server reloads them when the file changes and at a
// signal. It ignores invalid files.
func TestReloadAPIKeys(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	path := writeFileAtomically(t, filepath.Join(t.TempDir(), "keys"), "# of May\n  old\n\n")
	reread := make(chan os.Signal)
	n.config.Access.APIKeyFile, n.config.ReloadSignals = path, reread
	n.start(t)
	status := func(key string) int {
		return n.call(t, http.MethodGet, "/api/v1/stats", "", nil, map[string]string{"X-API-Key": key}).status
	}
	statuses := func(want map[string]int) {
		t.Helper()
		got := map[string]int{}
		for key := range want {
			got[key] = status(key)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("statuses (-want +got):\n%s", diff)
		}
	}
	statuses(map[string]int{"old": 200, "new": 401, "# of May": 401, "": 401})

	writeFileAtomically(t, path, "new\nold\n")
	waitFor(t, convergenceTimeout, "the server reloads the file", func() bool { return status("new") == 200 })
	statuses(map[string]int{"old": 200, "new": 200})

	writeFileAtomically(t, path, "new\n")
	reread <- syscall.SIGHUP
	waitFor(t, convergenceTimeout, "the server reloads the file", func() bool { return status("old") == 401 })
	statuses(map[string]int{"old": 401, "new": 200})

	writeFileAtomically(t, path, "# none\n")
	for range 2 { // the server takes the second signal after it handled the first
		reread <- syscall.SIGHUP
	}
	statuses(map[string]int{"new": 200, "": 401})
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		reread <- syscall.SIGHUP
	}
	statuses(map[string]int{"new": 200, "": 401})
}

// TestInvalidAPIKeys checks that a server does not start, and that errors do not contain the keys.
func TestInvalidAPIKeys(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ text, want string }{
		"empty":          {"\n \n# nothing\n", "holds no API key"},
		"blank within":   {"one\ntwo words\n", ", line 2: a key must be printable ASCII"},
		"beyond ASCII":   {"sésame", ", line 1: a key must be printable ASCII"},
		"control":        {"a\x01b", ", line 1: a key must be printable ASCII"},
		"does not exist": {"", "failed to read the API keys"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "keys")
			if test.text != "" {
				writeFileAtomically(t, path, test.text)
			}
			n := newNode(t)
			n.config.Access.APIKeyFile = path
			err := server.Serve(t.Context(), n.config, nil)
			if err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "sésame") || strings.Contains(err.Error(), "two words") {
				t.Errorf("error %v, want one with %q and without the key", err, test.want)
			}
			if _, err := os.Stat(n.config.DB); !os.IsNotExist(err) {
				t.Errorf("the server created a database: %v", err)
			}
		})
	}
	for _, key := range []string{"", "two words", "sésame", "tab\t"} {
		n := newNode(t)
		n.config.Access.APIKeys = []string{"good", key}
		if err := n.config.Validate(); err == nil || key != "" && strings.Contains(err.Error(), key) {
			t.Errorf("key %q: error %v, want one without the key", key, err)
		}
	}
}

// TestAPIKeysOfPeers checks that a 0.6.0 peer receives the API key, and that other peers need none.
func TestAPIKeysOfPeers(t *testing.T) {
	t.Parallel()
	peer := newStubPeer(t, acknowledge)
	n := newNode(t)
	n.config.Access.APIKeys = []string{"first", "second"}
	n.setPeers(2, patientTimeout, peer.URL)
	n.start(t)
	body := []byte(`{"title":"t","content":"c"}`)
	key := map[string]string{"X-API-Key": "second"}
	if a := n.call(t, http.MethodPost, "/api/v1/memories", "application/json", body, key); a.status != 201 {
		t.Fatalf("create: %d %s", a.status, a.body)
	}
	for _, p := range peer.received() {
		if diff := cmp.Diff([]string{"first"}, p.Header["X-Api-Key"]); diff != "" {
			t.Errorf("key of a push (-want +got):\n%s", diff)
		}
	}

	nodes := newCluster(t, 3, 2, patientTimeout)
	for i, n := range nodes {
		key := fmt.Sprint("key-", i)
		n.config.Access.APIKeys = []string{key}
		n.start(t)
		if i < 1 {
			continue
		}
		a := n.call(t, http.MethodPost, "/api/v1/memories", "application/json", body, map[string]string{"X-API-Key": key})
		if a.status != 201 || a.decode(t)["quorum_acks"] != 2.0 {
			t.Errorf("create: %d %s", a.status, a.body)
		}
	}
}

// safeBuffer can be read while a server writes its log to it.
type safeBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *safeBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *safeBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// TestAPIKeyIsNotLogged searches the debug log for the key.
func TestAPIKeyIsNotLogged(t *testing.T) {
	t.Parallel()
	const key = "do-not-print-me"
	log := &safeBuffer{}
	nodes := newCluster(t, 2, 2, patientTimeout)
	nodes = nodes[:1] // without its peer
	nodes[0].config.Access.APIKeyFile = writeFileAtomically(t, filepath.Join(t.TempDir(), "keys"), key)
	nodes[0].config.Logger = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	nodes[0].start(t)
	for _, path := range []string{"/api/v1/memories", "/api/v1/memories?limit=x&api_key=" + key, "/nope?api_key=" + key, "/api/v1/stats?api_key=" + key + "%"} {
		a := nodes[0].call(t, http.MethodGet, path, "", nil, map[string]string{"X-API-Key": key})
		if strings.Contains(string(a.body), key) {
			t.Errorf("%s: the response contains the key: %s", path, a.body)
		}
	}
	nodes[0].call(t, http.MethodPost, "/api/v1/memories?api_key="+key, "application/json", []byte(`{"title":"t","content":"c"}`), nil)
	nodes[0].shutDown(t)
	if text := log.String(); strings.Contains(text, key) || !strings.Contains(text, "path=/api/v1/memories") {
		t.Errorf("the log contains the key, or lacks the requests:\n%s", text)
	}
}

// TestExposedAddress checks the warning about missing protections on addresses that other machines can reach.
func TestExposedAddress(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		host string
		keys []string
		want string // in the log; empty for no warning
	}{
		"loopback":                   {"127.0.0.1", nil, ""},
		"all interfaces":             {"0.0.0.0", nil, "get status 403: to admit them, set an API key (--api-key-file)"},
		"all interfaces, with a key": {"0.0.0.0", []string{"k"}, "TLS is off (--tls-cert)"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			log := &safeBuffer{}
			n := newNode(t)
			n.config.Host, n.config.Access.APIKeys = test.host, test.keys
			n.config.Logger = slog.New(slog.NewTextHandler(log, nil))
			n.start(t)
			n.shutDown(t)
			switch text := log.String(); {
			case test.want == "" && strings.Contains(text, "level=WARN"):
				t.Errorf("unexpected warning:\n%s", text)
			case !strings.Contains(text, test.want):
				t.Errorf("no %q in\n%s", test.want, text)
			}
		})
	}
}

func sendRequest(ctx context.Context, c *http.Client, method, url string, headers map[string]string, body string) (response, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return response{}, err
	}
	for name, value := range headers {
		req.Header.Set(name, value)
	}
	resp, err := c.Do(req)
	if err != nil {
		return response{}, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	return response{resp.StatusCode, resp.Header, text}, err
}
