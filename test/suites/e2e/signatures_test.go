//go:build e2e

package e2e_test

import (
	"slices"
	"testing"

	"chaosctl/metrics"
)

// twoBugs cannot restart. It raises an exception after a kill, and prints an error after a clean stop.
const twoBugs = `import http.server, json, os, signal, sys
lock, checkpoint, rows = sys.argv[1] + "/LOCK", sys.argv[1] + "/checkpoint", {}

def acquire():
    if os.path.exists(lock):
        raise RuntimeError(f"{lock} is not held by process {os.getpid()}")
    open(lock, "w").close()

def stop(*_):
    os.rename(lock, checkpoint)
    os._exit(0)

class Handler(http.server.BaseHTTPRequestHandler):
    def do_PUT(self):
        rows[self.path[1:]] = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.do_GET()

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(rows).encode())

if os.path.exists(checkpoint):
    sys.exit("the checkpoint is empty")
print("error: only the first run says this", flush=True)
acquire()
signal.signal(signal.SIGTERM, stop)
http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()
`

func TestSignaturesComeFromTheOutputOfTheFailedStart(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	w.writeText(t, "service.py", twoBugs)
	w.writeText(t, "service.yaml", `name: two-bugs
node: {command: "python3 service.py {{.Dir}}", port: 8080}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /}
guarantees: {copies: 1}
`)
	r := w.runCommand(t, w.command(t, currentUser(), "run", "--system", "service.yaml", "--nodes", "1", "--concurrency", "2",
		"--fault", "kill", "--fault", "stop", "--cycles", "1", "--settle-timeout", "1s"))
	r.wantStatus(t, 1)
	var got []metrics.Signature
	for _, f := range r.summary(t).Failures {
		got = append(got, f.Signature)
	}
	want := []metrics.Signature{"crash: RuntimeError: LOCK is not held by process * (in acquire)", "crash: the checkpoint is empty"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
