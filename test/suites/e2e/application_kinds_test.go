//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

// orderServer keeps its orders in the file that it is given. Its list begins with markup and an escape sequence.
const orderServer = `import json, sys
from http.server import BaseHTTPRequestHandler, HTTPServer
log = open(sys.argv[1], "a+", buffering=1)
log.seek(0)
orders = dict(json.loads(line) for line in log)
has_restarted = bool(orders)
class Handler(BaseHTTPRequestHandler):
    def respond(self, body, status=200):
        self.wfile.write(f"HTTP/1.0 {status} -\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
    def do_PUT(self):
        key = self.path[1:]
        orders[key] = self.rfile.read(int(self.headers["Content-Length"])).decode()
        log.write(json.dumps([key, orders[key]]) + "\n")
        self.respond("4711")
    def do_DELETE(self):
        orders.pop(self.path[1:], None)
        self.respond("")
    def do_GET(self):
        key = self.path[1:]
        if key == "all": return self.respond(json.dumps(orders))
        if key == "fragile": return self.respond("", 500 if has_restarted else 200)
        self.respond(orders.get(key, ""), 200 if key in orders else 404) if key else self.respond("<blink>\x1b[2J " + " ".join(orders))
HTTPServer.request_queue_size = 128
HTTPServer(("", 8080), Handler).serve_forever()
`

const orderClient = `import http.client, chaos_client
class Client:
    def __init__(self, node): self.node = node
    def order(self, key):
        c = http.client.HTTPConnection(self.node.host, self.node.port)
        c.request("PUT", "/" + key, "x")
        return int(c.getresponse().read())
chaos_client.serve(Client)
`

func TestInvariantWithEachKindOfOperation(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for name, operations := range map[string]string{
		"command": `operations: {order: {command: "curl -sf --noproxy * -X PUT -d x {{.Host}}:8080/{{.Key}}"}}`,
		"method":  "client: {command: python3 client.py}\noperations: {order: {method: order, args: ['{{.Key}}']}}",
		"rows":    "write: {request: 'PUT /{{.Key}}', body: '{{.Value}}'}\nread: {request: 'GET /{{.Key}}'}",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for status, log := range []string{"{{.Dir}}/log", os.DevNull} {
				w, u := newWorkspace(t, currentUser()), currentUser()
				w.putFile(t, "server.py", orderServer)
				w.putFile(t, "client.py", orderClient)
				w.putFile(t, "app.yaml", "node: {command: 'python3 server.py "+log+"'}\ndefaults: {nodes: 1}\n"+operations+`
invariants: {kept: {request: GET /, result: '[$acked[].key] - split(" ") == []'}}`)
				w.writePlugin(t, "check-values", `check) jq '{verdict: "pass", numbers: {seen: [.history | .values as $v | .operations[] | select(.data.response? == 4711 or $v[.hash])] | length}}' ;;`)
				r := w.run(t, u, "run", "--system", "app.yaml", "--fault", "kill(node=0)", "--cycles", "1", "--plugins", "plugins", "--settle-timeout", "3s")
				r.wantStatus(t, status)
				record := r.records(t)[0]
				if f := finding(t, record, "kept"); (f.Verdict == metrics.Fail) != (status == 1) {
					t.Errorf("with the log %s: %+v", log, f)
				}
				if finding(t, record, "values").Numbers["seen"] == 0 {
					t.Error("the plug-in got no values")
				}
				if w.run(t, u, "check", "--plugins", "plugins", w.campaign(t)).wantStatus(t, status); status == 1 {
					wantResponseAsText(t, r)
					// With rows, the loss is a second problem, and the short result has no room for the response.
					if name != "rows" && !says(r.stdout, "<blink>") {
						t.Errorf("the result lacks the response: %q", r.stdout)
					}
				}
			}
		})
	}
}

// The liveness check must not overwrite or delete what an invariant expects of inserts.
func TestInvariantMayRelyOnTheWorkload(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	w.putFile(t, "server.py", orderServer)
	w.putFile(t, "store.yaml", `
node: {command: 'python3 server.py {{.Dir}}/log'}
defaults: {nodes: 1, workload: inserts, max_recovery: 1m}
write: {request: 'PUT /{{.Key}}', body: '{{.Value}}'}
delete: {request: 'DELETE /{{.Key}}'}
read_all: {request: GET /all}
invariants: {kept: {request: GET /all, result: '. as $rows | all($acked[]; $rows[.key] == .value)'}}`)
	w.run(t, currentUser(), "run", "--system", "store.yaml", "--fault", "kill(node=0)", "--cycles", "1").wantStatus(t, 0)
}

func wantResponseAsText(t *testing.T, r result) {
	t.Helper()
	details := r.run(t, currentUser(), "check", "--verbose", "--plugins", "plugins", r.campaign(t))
	all := r.stdout + r.stderr + details.stdout + details.stderr
	if !says(details.stdout, "<blink>") || strings.Contains(all, "\x1b[2J") {
		t.Errorf("want the response as text: %q", all)
	}
	r.run(t, currentUser(), "report", "--plugins", "plugins", "--out", "site", r.campaign(t)).wantStatus(t, 0)
	var pages strings.Builder
	err := filepath.WalkDir(filepath.Join(r.dir, "site"), func(path string, _ os.DirEntry, err error) error {
		if filepath.Ext(path) == ".html" {
			pages.Write(fileContent(t, path))
		}
		return err
	})
	if err != nil || strings.Contains(pages.String(), "<blink>") || !strings.Contains(pages.String(), "&lt;blink&gt;") {
		t.Errorf("the pages do not have the response as text: %v", err)
	}
}

func TestOperationThatStaysBrokenFails(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	w := newWorkspace(t, currentUser())
	w.putFile(t, "server.py", orderServer)
	w.putFile(t, "app.yaml", `node: {command: 'python3 server.py {{.Dir}}/log'}
operations: {order: {request: 'PUT /{{.Key}}', body: x}, look: GET /fragile}`)
	r := w.run(t, currentUser(), "run", "--system", "app.yaml", "--nodes", "1", "--fault", "kill(node=0)", "--cycles", "1", "--writes", "400",
		"--max-recovery", "8s")
	if f := finding(t, r.records(t)[0], "recovery_time"); f.Verdict == metrics.Pass || !strings.Contains(f.Reason, "did not serve look") {
		t.Errorf("%+v", f)
	}
}
