package describe_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe"
)

// open returns an adapter for a definition, and a node at an address.
func open(t *testing.T, definition, address string) (cluster.System, cluster.NodeConfig) {
	t.Helper()
	return openWithTimeout(t, definition, address, time.Minute)
}

func openWithTimeout(t *testing.T, definition, address string, timeout time.Duration) (cluster.System, cluster.NodeConfig) {
	t.Helper()
	d, err := describe.Parse(definition, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	system := adapterOf(d, timeout)
	if s, ok := system.(interface{ CloseIdle() }); ok {
		t.Cleanup(s.CloseIdle)
	}
	return system, cluster.NodeConfig{Addresses: []string{address, "10.0.0.2:80", "10.0.0.3:80"}, Dir: t.TempDir()}
}

func serve(t *testing.T, handle http.HandlerFunc) (address string) {
	t.Helper()
	server := httptest.NewServer(handle)
	t.Cleanup(server.Close)
	return strings.TrimPrefix(server.URL, "http://")
}

func TestRequestWithSpaces(t *testing.T) {
	t.Parallel()
	var got url.URL
	address := serve(t, func(_ http.ResponseWriter, r *http.Request) { got = *r.URL })
	system, node := open(t, "node: {command: x}\nwrite: {request: 'POST /my db?q=SET {{.Key}} {{.Value}}'}\nread_all: {request: GET /}\n", address)
	r := system.Write(t.Context(), node, cluster.Write{Namespace: "space", Key: "key", Value: "a b"})
	if r.Outcome != cluster.Acknowledged || got.Path != "/my db" || got.Query().Get("q") != "SET space.key a b" {
		t.Errorf("%+v after a request for %v", r, &got)
	}
}

func TestRequest(t *testing.T) {
	t.Parallel()
	const value = `1+1 = 2 & "more"`
	for name, test := range map[string]struct{ write, header, contentType, body string }{
		"a template in a header": {`headers: {X-Key: "{{.Key}}"}`, "space.key", "", ""},
		"a form": {
			`headers: {content-type: application/x-www-form-urlencoded}, body: "value={{.Value}}"`,
			"", "application/x-www-form-urlencoded", "value=" + strings.ReplaceAll(url.QueryEscape(value), "+", "%20"),
		},
		"JSON":                     {`body: '{"v": "{{.Value}}"}'`, "", "application/json", `{"v": "1+1 = 2 \u0026 \"more\""}`},
		"JSON with a type":         {`headers: {content-type: application/x+json}, body: '[]'`, "", "application/x+json", "[]"},
		"a text with another type": {`headers: {content-type: text/x}, body: "{{.Value}}"`, "", "text/x", value},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var header http.Header
			var body []byte
			address := serve(t, func(_ http.ResponseWriter, r *http.Request) {
				header = r.Header
				body, _ = io.ReadAll(r.Body)
			})
			system, node := open(t, "node: {command: x}\nwrite: {request: POST /, "+test.write+"}\nread_all: {request: GET /}\n", address)
			r := system.Write(t.Context(), node, cluster.Write{Namespace: "space", Key: "key", Value: value})
			if r.Outcome != cluster.Acknowledged {
				t.Fatalf("%+v", r)
			}
			got := []string{header.Get("X-Key"), header.Get("Content-Type"), string(body)}
			if want := []string{test.header, test.contentType, test.body}; !reflect.DeepEqual(got, want) {
				t.Errorf("the service got %q, want %q", got, want)
			}
		})
	}
}

// TestReadsKeysTogether reads keys of a service that answers only when several requests are waiting.
func TestReadsKeysTogether(t *testing.T) {
	t.Parallel()
	const keys, together = 32, 4
	var waiting atomic.Int32
	several := make(chan struct{})
	address := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			if waiting.Add(1) == together {
				close(several)
			}
			select {
			case <-several:
			case <-r.Context().Done():
			}
		}
		fmt.Fprint(w, "value of "+r.URL.Path)
	})
	system, node := open(t, "node: {command: x}\nwrite: {request: 'PUT /{{.Key}}'}\nread: {request: 'GET /{{.Key}}'}\n", address)
	for i := range keys {
		system.Write(t.Context(), node, cluster.Write{Namespace: "space", Key: fmt.Sprint(i)})
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	contents, err := system.ReadAll(ctx, node, "space")
	if err != nil || len(contents.Rows) != keys {
		t.Fatalf("%d rows, want %d: %v", len(contents.Rows), keys, err)
	}
	for i, row := range contents.Rows {
		if want := fmt.Sprint("value of /space.", i); row.Key != fmt.Sprint(i) || row.Value != want {
			t.Errorf("row %d is %+v, want the value %q", i, row, want)
		}
	}
}

// TestReadsSlowKeys reads a key that takes longer than a client waits for an answer.
func TestReadsSlowKeys(t *testing.T) {
	t.Parallel()
	const timeout = time.Second
	address := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			<-time.After(2 * timeout)
		}
	})
	system, node := openWithTimeout(t, "node: {command: x}\nwrite: {request: PUT /}\nread: {request: GET /}\n", address, timeout)
	system.Write(t.Context(), node, cluster.Write{Namespace: "space", Key: "key"})
	if contents, err := system.ReadAll(t.Context(), node, "space"); err != nil || len(contents.Rows) != 1 {
		t.Errorf("%d rows, want 1: %v", len(contents.Rows), err)
	}
	if _, _, err := system.(cluster.RowReader).Read(t.Context(), node, "space.key"); err == nil {
		t.Error("a client waited longer than its timeout")
	}
}

func TestRowsWithOtherFields(t *testing.T) {
	t.Parallel()
	address := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"items": [{"key": "space.a", "value": "1", "version": 7}]}`)
	})
	for _, result := range []string{".items", ".items[]"} {
		system, node := open(t, "node: {command: x}\nwrite: {request: PUT /}\nread_all: {request: GET /, result: '"+result+"'}\n", address)
		contents, err := system.ReadAll(t.Context(), node, "space")
		if err != nil || len(contents.Rows) != 1 || contents.Rows[0].Key != "a" || contents.Rows[0].Value != "1" {
			t.Errorf("%s: rows %+v, error %v", result, contents.Rows, err)
		}
	}
}
