//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

// assertingService is a store and a worker. With bug=yes, only the first process of the worker breaks assertions.
const assertingService = `vars: {bug: "no"}
roles:
  store: {command: python3 store.py}
  worker:
    depends_on: [store]
    port: none
    serves: false
    holds_data: false
    user: nobody
    env: {BUG: "{{if .FirstStart}}{{.Vars.bug}}{{end}}"}
    command: %s
    setup: sh -c 'until test -e asserted; do sleep 0.1; done'
write: {request: "PUT /{{.Key}}", body: "{{.Value}}", timeout: 30s}
read_all: {request: GET /}
defaults: {writes: 20, parallel: 1}
`

const memoryStore = `import json
from http.server import BaseHTTPRequestHandler, HTTPServer
rows: dict[str, str] = {}
class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        rows[self.path[1:]] = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.send_response(200)
        self.end_headers()
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(rows).encode())
HTTPServer.request_queue_size = 128
HTTPServer(("", 8080), Handler).serve_forever()
`

// fakeAsserter truncates its output, as older SDKs do.
const fakeAsserter = `exec >"$ANTITHESIS_SDK_LOCAL_OUTPUT"
say() {
  printf '{"antithesis_assert":{"hit":true,"assert_type":"%s","message":"%s","condition":%s,"location":{"file":"worker.sh","begin_line":7}}}\n' "$@"
}
say always "stock is positive" true
say sometimes started true
say sometimes retried false
if [ "$BUG" = yes ]; then say always "stock is positive" false; say reachability "lost job" false; fi
touch asserted
exec sleep 600
`

const pythonAsserter = `import os, time
from antithesis.assertions import always, sometimes, unreachable
bug = os.environ["BUG"] == "yes"
sometimes(True, "started", {})
sometimes(False, "retried", {})
if bug: unreachable("lost job", {})
always(not bug, "stock is positive", {"stock": -1})
open("asserted", "w").close()
time.sleep(600)
`

const goAsserter = `package main
import ("os"; "time"; "github.com/antithesishq/antithesis-sdk-go/assert")
func main() {
	bug := os.Getenv("BUG") == "yes"
	assert.Sometimes(true, "started", nil)
	assert.Sometimes(false, "retried", nil)
	assert.Always(!bug, "stock is positive", map[string]any{"stock": -1})
	if bug { assert.Unreachable("lost job", nil) }
	os.WriteFile("asserted", nil, 0o600)
	time.Sleep(10 * time.Minute)
}
`

func wantBrokenAssertions(t *testing.T, r result, file string) {
	t.Helper()
	r.wantStatus(t, 1)
	f := finding(t, r.records(t)[0], "service_assertions")
	for _, want := range []string{`node1 broke Always "stock is positive"`, file + ":7", `Unreachable "lost job"`} {
		if f.Verdict != metrics.Fail || !strings.Contains(f.Reason, want) {
			t.Errorf("%+v lacks %s", f, want)
		}
	}
}

// TestServiceAssertions also installs and uses the real SDKs in make test-assertions.
func TestServiceAssertions(t *testing.T) {
	t.Parallel()
	workers := []struct{ file, text, command, install string }{
		{"worker.sh", fakeAsserter, "sh worker.sh", ""},
		{"worker.py", pythonAsserter, "python3 worker.py", "python3 -m venv venv && venv/bin/pip install --target . antithesis==0.4.0"},
		{"worker.go", goAsserter, "./worker", "go mod init worker && go get github.com/antithesishq/antithesis-sdk-go@v0.9.0 && CGO_ENABLED=0 go build"},
	}
	if os.Getenv("CHAOSCTL_E2E_SDKS") == "" {
		workers = workers[:1]
	}
	for _, w := range workers {
		t.Run(w.file, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			for name, text := range map[string]string{w.file: w.text, "store.py": memoryStore, "app.yaml": fmt.Sprintf(assertingService, w.command)} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			install := exec.Command("sh", "-c", w.install)
			install.Dir = dir
			if out, err := install.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			file := filepath.Join(dir, "app.yaml")
			r := chaosctl(t, currentUser(), "run", "--system", file, "--fault", "none", "--cycles", "2", "--reuse", "2")
			r.wantStatus(t, 0)
			for _, want := range []string{"1 held, 0 broken; 1 of 2 Sometimes", `not covered: Sometimes "retried"`} {
				if !says(r.stdout+r.stderr, want) {
					t.Errorf("the result lacks %s:\n%s%s", want, r.stdout, r.stderr)
				}
			}
			r.run(t, currentUser(), "verify", r.campaign(t)).wantStatus(t, 0)
			r = chaosctl(t, currentUser(), "run", "--system", file, "--fault", "kill(node=worker)", "--cycles", "1", "--set", "bug=yes")
			wantBrokenAssertions(t, r, w.file)
			r.run(t, currentUser(), "check", r.campaign(t)).wantStatus(t, 1)
		})
	}
}

func TestServiceAssertionsOnHosts(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	h := newHosts(t)
	h.write("worker.sh", fakeAsserter)
	h.write("store.py", memoryStore)
	h.write("app.yaml", fmt.Sprintf(assertingService, "sh worker.sh"))
	r := h.run("run", "--system", filepath.Join(h.Private, "app.yaml"), "--fault", "kill(node=worker)", "--cycles", "1", "--set", "bug=yes")
	wantBrokenAssertions(t, r, "worker.sh")
}
