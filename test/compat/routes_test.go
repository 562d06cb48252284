package compat_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"chaosctl/test/freeport"
)

// operations returns the operations of an OpenAPI document by method and path.
func operations(document any) map[string]any {
	found := map[string]any{}
	paths, _ := at(document, "paths").(map[string]any)
	for path, methods := range paths {
		for method, operation := range methods.(map[string]any) {
			found[strings.ToUpper(method)+" "+path] = operation
		}
	}
	return found
}

// checkRoutes sends a request to every route in the OpenAPI document of the release, and lists the tools of MCP.
func checkRoutes(t *testing.T, old, current programs) {
	dir := t.TempDir()
	before, after := old.serve(t, filepath.Join(dir, "old.db"), freeport.New(t)), current.serve(t, filepath.Join(dir, "new.db"), freeport.New(t))
	exists := func(route string) bool {
		method, path, _ := strings.Cut(regexp.MustCompile(`\{\w+\}`).ReplaceAllString(route, "x"), " ")
		status, answer, err := send(t.Context(), method, after.url+path, "")
		if err != nil {
			t.Fatal(err)
		}
		return status != http.StatusMethodNotAllowed && (status != http.StatusNotFound || answer != "") // handlers explain their 404
	}
	if exists("GET /api/v1/never-released") || exists("PATCH /api/v1/health") {
		t.Fatal("the answer to an unknown route looks like that of a handler")
	}
	released, served := set{}, set{}
	for route := range operations(before.call(t, "GET", "/openapi.json", "")) {
		if route != "POST /api/v1/sync/pull" { // removed on purpose: it leaked the keys of webhooks
			released[route], served[route] = true, exists(route)
		}
	}
	requireAll(t, "ai-memory serve", released, served)
	requireAll(t, "ai-memory mcp", old.toolArguments(t), current.toolArguments(t))
}

// toolArguments returns the names of the MCP tools and of their arguments.
func (p programs) toolArguments(t *testing.T) set {
	t.Helper()
	r := p.runWithInput(t, t.TempDir(), `{"jsonrpc": "2.0", "id": 1, "method": "tools/list"}`+"\n", "ai-memory", "mcp", "--tier", "keyword")
	names := set{}
	tools, _ := at(decode(t, r.stdout), "result", "tools").([]any)
	for _, tool := range tools {
		name := fmt.Sprint(at(tool, "name"))
		names[name] = true
		addProperties(names, name, at(tool, "inputSchema"), nil)
	}
	return names
}

// addProperties adds the path of every property and parameter in a part of a JSON schema or an OpenAPI document.
func addProperties(found set, path string, part, document any, openReferences ...string) {
	if list, ok := part.([]any); ok {
		for _, item := range list {
			addProperties(found, path, item, document, openReferences...)
		}
	}
	object, _ := part.(map[string]any)
	for key, value := range object {
		text, isText := value.(string)
		switch {
		case key == "$ref" && !slices.Contains(openReferences, text):
			target := document
			for _, name := range strings.Split(text, "/")[1:] {
				target = at(target, name)
			}
			addProperties(found, path, target, document, append(slices.Clip(openReferences), text)...)
		case key == "properties" || key == "responses":
			members, _ := value.(map[string]any)
			for name, member := range members {
				found[path+"."+name] = true
				addProperties(found, path+"."+name, member, document, openReferences...)
			}
		case key == "name" && isText:
			found[path+"?"+text] = true
		default:
			addProperties(found, path, value, document, openReferences...)
		}
	}
}

func documentedFields(document any) set {
	found := set{}
	for route, operation := range operations(document) {
		addProperties(found, route+" ", operation, document)
	}
	addProperties(found, "webhooks", at(document, "webhooks"), document)
	return found
}

// checkPages requests the routes of "chaosctl serve".
func checkPages(t *testing.T, old, current programs) {
	dir := t.TempDir()
	old.record(t, dir, passed, "run", "--fault", "pause", "--cycles", "1")
	var metrics []set
	for _, p := range []programs{old, current} {
		port := freeport.New(t)
		s := server{p.start(t, dir, "chaosctl", "serve", "--listen", "127.0.0.1:"+strconv.Itoa(port), "runs"), loopbackURL(port)}
		s.waitUntilReady(t, "/healthz")
		for _, path := range []string{"/", "/live.js", "/events", "/past/index.html", "/past/runs/old/index.html"} {
			s.text(t, "GET", path, "")
		}
		metrics = append(metrics, metricNames(s.text(t, "GET", "/metrics", "")))
		s.stop(t, syscall.SIGTERM) // the SIGKILL at the end of the test would leave its pages in /tmp
	}
	requireAll(t, "chaosctl serve, /metrics", metrics[0], metrics[1])
}
