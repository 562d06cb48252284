//go:build integration

package contract

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestMalformedBodies(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	const head, tail = `{"title":"t","content":"c","metadata":`, `}`
	for name, body := range map[string]string{
		"deep arrays":               strings.Repeat("[", 1<<20),
		"deep objects":              head + strings.Repeat(`{"a":`, 200_000) + "1" + strings.Repeat("}", 200_000) + tail,
		"deeper than 32":            head + strings.Repeat(`{"a":`, 33) + "1" + strings.Repeat("}", 33) + tail,
		"positional array":          `["mid","n","t","c"]`,
		"duplicate key":             `{"title":"t","title":"u","content":"c"}`,
		"escaped duplicate":         `{"title":"t","\u0074itle":"u","content":"c"}`,
		"invalid UTF-8":             "{\"title\":\"t\xff\",\"content\":\"c\"}",
		"invalid UTF-8, unused key": "{\"title\":\"t\",\"content\":\"c\",\"x\":\"\xff\"}",
		"NUL":                       "{\"title\":\"a\x00b\",\"content\":\"c\"}",
		"escaped NUL":               `{"title":"a\u0000b","content":"c"}`,
		"lone surrogate":            `{"title":"\ud800","content":"c"}`,
		"number out of range":       `{"title":"t","content":"c","confidence":1e400}`,
		"priority beyond 32 bits":   `{"title":"t","content":"c","priority":99999999999}`,
		"NaN":                       `{"title":"t","content":"c","confidence":NaN}`,
		"large metadata":            head + `{"a":"` + strings.Repeat("x", 1<<17) + `"}` + tail,
		"3 MiB":                     head + `"` + strings.Repeat("x", 3<<20) + `"` + tail,
		"namespace with ..":         `{"title":"t","content":"c","namespace":"../../etc"}`,
	} {
		r := n.call(t, http.MethodPost, "/api/v1/memories", []byte(body), nil)
		if r.status < 400 || r.status > 499 || len(r.body) == 0 {
			t.Errorf("%s: %d %.200q, want 4xx with a message", name, r.status, r.body)
		}
	}
	if total := n.get(t, "/api/v1/stats").object(t)["total"]; total != 0.0 {
		t.Errorf("%v memories after malformed requests, want 0", total)
	}
}

// sendRaw sends a request that http.Client would refuse to send, and returns the status line.
func sendRaw(t *testing.T, n *node, request string) string {
	t.Helper()
	conn, err := net.DialTimeout("tcp", fmt.Sprintf("127.0.0.1:%d", n.port), 5*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(10 * time.Second)); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Write([]byte(request)); err != nil {
		t.Fatal(err)
	}
	line, _ := bufio.NewReader(conn).ReadString('\n') // a closed connection returns ""
	return strings.TrimSpace(line)
}

func TestMalformedPathsAndHeaders(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	id := n.createMemory(t, map[string]any{"title": "t"})
	for path, want := range map[string]string{
		"/api/v1/../v1/health":                         "HTTP/1.1 404",
		"/api/v1/./health":                             "HTTP/1.1 404",
		"//api/v1/health":                              "HTTP/1.1 404",
		"/api/v1//health":                              "HTTP/1.1 404",
		"/api/v1/health/":                              "HTTP/1.1 404",
		"/api/v1/memories/%2e%2e%2fhealth":             "HTTP/1.1 404",
		"/api/v1/memories/..%2f..%2fetc%2fpwd":         "HTTP/1.1 404",
		"/api/v1/memories/%00":                         "HTTP/1.1 400",
		"/api/v1/memories/%ff":                         "HTTP/1.1 400",
		"/api/v1/memories/%zz":                         "HTTP/1.1 400",
		"/api/v1/memories/" + strings.Repeat("a", 129): "HTTP/1.1 400",
		"/api/v1/health\x00":                           "HTTP/1.1 400",
		"/api/v1/memories/" + id:                       "HTTP/1.1 200",
	} {
		got := sendRaw(t, n, "GET "+path+" HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
		if !strings.HasPrefix(got, want) {
			t.Errorf("GET %.60q: %q, want %q", path, got, want)
		}
	}
	for name, request := range map[string]string{
		"not HTTP":                "this is not an HTTP request line\r\n\r\n", // the server waits for at least 24 bytes, the length of an HTTP/2 preface
		"two Content-Lengths":     "POST /api/v1/memories HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab",
		"two Transfer-Encodings":  "POST /api/v1/memories HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\nTransfer-Encoding: identity\r\n\r\n0\r\n\r\n",
		"space after header name": "GET /api/v1/stats HTTP/1.1\r\nHost: localhost\r\nX-Agent-Id : a\r\n\r\n",
	} {
		if got := sendRaw(t, n, request); !strings.HasPrefix(got, "HTTP/1.1 4") && !strings.HasPrefix(got, "HTTP/1.1 501") {
			t.Errorf("%s: %q, want 4xx or 501", name, got)
		}
	}
}

// TestSlowClients opens connections that never complete a request. The server must still serve others, and exit
// cleanly.
func TestSlowClients(t *testing.T) {
	t.Parallel()
	n := startNode(t, "--shutdown-grace-secs", "1")
	for _, start := range []string{
		"", "GET /api/v1/st", "GET /api/v1/stats HTTP/1.1\r\nHost: localhost\r\n",
		"POST /api/v1/memories HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\n{\"title\":",
		"POST /api/v1/memories HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n{\"ti",
	} {
		for range 20 {
			conn, err := net.DialTimeout("tcp", fmt.Sprintf("127.0.0.1:%d", n.port), 5*time.Second)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { conn.Close() })
			if _, err := conn.Write([]byte(start)); err != nil {
				t.Fatal(err)
			}
		}
	}
	id := n.createMemory(t, map[string]any{"title": "quick", "content": "c"})
	if r := n.get(t, "/api/v1/memories/"+id); r.status != http.StatusOK || r.elapsed > 5*time.Second {
		t.Errorf("request during slow ones: %d after %v, want 200 within 5 s", r.status, r.elapsed)
	}
	if !bytes.Contains(n.get(t, "/api/v1/stats").body, []byte(`"total":1`)) {
		t.Error("the server stored an incomplete request")
	}
	interrupted := time.Now()
	if exitCode := n.interrupt(t); exitCode != 0 || time.Since(interrupted) > 10*time.Second {
		t.Errorf("exit code %d after %v, want 0 within 10 s", exitCode, time.Since(interrupted))
	}
}
