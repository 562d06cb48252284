//go:build e2e

package e2e_test

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

// lazyStore never syncs its ledger. It says so when it finds the ledger shorter than it has left it.
const lazyStore = `import http.server, json, os, sys
from ledger_name import NAME
password = "s3cr3t-in-script"
path, rows = sys.argv[1] + "/" + NAME, {}
if os.path.exists(path):
    rows.update(json.loads(line) for line in open(path) if line.endswith("\n"))
    print(f"warning: <b>recovery</b> found {len(rows)} rows", flush=True)
ledger = open(path, "ab", 0)

class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_): pass

    def do_PUT(self):
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        ledger.write(json.dumps([self.path[1:], value]).encode() + b"\n")
        rows[self.path[1:]] = value
        self.do_GET()

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(dict(rows)).encode())

http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()
`

func newLazyProject(t *testing.T, more string) project {
	t.Helper()
	needRoot(t)
	p := project{newWorkspace(t, currentUser()), t}
	p.save("store.py", lazyStore)
	p.save("ledger_name.py", `NAME = "ledger.dat"  # see also prod.env, server.key and unrelated notes`)
	p.save("prod.env", "TOKEN=of-production")
	p.save("unrelated.py", "")
	p.save("private.py", "")
	p.save("store.yaml", `name: lazy
node: {command: "python3 -SB store.py {{.Dir}} ./prod.env", port: 8080}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /}
guarantees: {copies: 1}
defaults: {nodes: 1, writes: 30, concurrency: 2, settle_timeout: 1s}
`+more)
	return p
}

func filesBelow(t *testing.T, dir string) (names []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, strings.TrimPrefix(path, dir+"/"))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func wantPhrases(t *testing.T, what, text string, phrases ...string) {
	t.Helper()
	for _, phrase := range phrases {
		if !says(text, phrase) {
			t.Errorf("%s lacks %q:\n%s", what, phrase, text)
		}
	}
}

func TestLossAtAPowerCutTellsItsStoryAndCanBeSent(t *testing.T) {
	t.Parallel()
	p := newLazyProject(t, "")
	failed := p.run(t, currentUser(), "run", "--system", "store.yaml", "--fault", "power_cut", "--cycles", "2", "--out", "runs", "--id", "it")
	failed.wantStatus(t, 1)
	wantPhrases(t, "the result", failed.stdout, "1. Acknowledged writes are lost", "ledger.dat: ")
	wantPhrases(t, "the details", p.run(t, currentUser(), "check", "--verbose", "runs/it").stdout, "broken guarantees: durable, synced")
	shown := p.explain(t, failed.stdout)
	wantPhrases(t, "show", shown, "lost power", "written, never synced", "before the power cut", "warning: <b>recovery</b> found")
	if strings.Count(shown, "\n") > 30 || strings.Contains(shown, "settle_a took") {
		t.Errorf("show needs more than a screen, or has stages:\n%s", shown)
	}
	if kept := filesBelow(t, p.dir+"/runs/it/node-data"); len(kept) != 1 || filepath.Base(kept[0]) != "ledger.dat" {
		t.Errorf("got the data %q, want that of one example", kept)
	}

	p.run(t, currentUser(), "report", "runs", "--out", "site").wantStatus(t, 0)
	page := string(fileContent(t, p.dir+"/site/runs/it/cycles/power_cut-c1.html"))
	wantPhrases(t, "the page", page, "never synced", "&lt;b&gt;recovery", "lost write")
	if site := strings.Join(filesBelow(t, p.dir+"/site"), " "); strings.Contains(site, "ledger.dat") {
		t.Errorf("the site has data: %s", site)
	}

	packed := p.run(t, currentUser(), "export", "--format", "archive", "runs/it")
	packed.wantStatus(t, 0)
	wantPhrases(t, "the list", packed.stderr, "packed    service/store.py", "left out  service/prod.env")
	other := project{newWorkspace(t, currentUser()), t}
	unpack := exec.CommandContext(t.Context(), "tar", "-xz", "--strip-components=1", "-C", other.dir)
	unpack.Stdin = strings.NewReader(packed.stdout)
	if output, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	for _, name := range filesBelow(t, other.dir) {
		text := string(fileContent(t, filepath.Join(other.dir, name)))
		if strings.Contains(text, "s3cr3t") || strings.Contains(text, "of-production") || strings.Contains(name, "ledger.dat") || strings.Contains(name, "private") {
			t.Errorf("the archive has %s:\n%s", name, text)
		}
	}
	wantPhrases(t, "the report", string(fileContent(t, other.dir+"/report.md")), "chaosctl replay reproducer.yaml", "never synced")
	if err := os.Remove(p.dir + "/store.py"); err != nil {
		t.Fatal(err)
	}
	if replay := other.ask(1, "replay", "reproducer.yaml").Replay; replay.Outcome != metrics.SameFailure {
		t.Errorf("the archive replays as %+v", replay)
	}
	wantPhrases(t, "the list", p.run(t, currentUser(), "export", "--format", "archive", "--with-data", "runs/it").stderr, "node-data/node0/ledger.dat")
}

func TestDataIsKeptWithSecretsOnlyOnRequest(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := newLazyProject(t, "vars: {token: {secret: true}}\n")
	run := []string{"run", "--system", "store.yaml", "--set", "token=abcdef123456", "--fault", "power_cut", "--cycles", "1", "--out", "runs", "--id"}
	for id, want := range map[string]bool{"plain": false, "asked": true} {
		args := append(slices.Clone(run), id)
		if want {
			args = append(args, "--keep-data")
		}
		p.run(t, currentUser(), args...).wantStatus(t, 1)
		if _, err := os.Stat(filepath.Join(p.dir, "runs", id, "node-data")); (err == nil) != want {
			t.Errorf("the data of %s: %v", id, err)
		}
	}
}

func TestACrashAtACallNamesTheUnsyncedFile(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const fault = "crash_at(call=write,file=ledger.dat,end=power_cut,hold=0s)"
	r := newLazyProject(t, "").run(t, currentUser(), "run", "--system", "store.yaml", "--fault", fault, "--cycles", "1")
	r.wantStatus(t, 1)
	wantPhrases(t, "the result", r.stdout, "ledger.dat: ", "written, never synced")
}

func TestCrashPointsNameTheUnsyncedFile(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	r := newLazyProject(t, "").run(t, currentUser(), "crash-points", "--system", "store.yaml", "--writes", "30")
	r.wantStatus(t, 1)
	wantPhrases(t, "the result", r.stdout, "ledger.dat: ", "written, never synced")
}

// brokenApplication serves neither export nor search after a restart.
const brokenApplication = `import http.server, os, sys
is_restart = os.path.exists(sys.argv[1] + "/ran")
open(sys.argv[1] + "/ran", "w").close()

class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_): pass

    def do_POST(self):
        is_broken = is_restart and self.path in sys.argv[2].split(",")
        self.send_response(500 if is_broken else 200)
        self.end_headers()
        self.wfile.write(b"no table" if is_broken else b"")

http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()
`

func TestEachBrokenOperationIsOneFailure(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := project{newWorkspace(t, currentUser()), t}
	p.save("app.py", brokenApplication)
	p.save("app.yaml", `name: app
vars: {broken: none}
node: {command: "python3 -S app.py {{.Dir}} {{.Vars.broken}}", port: 8080}
operations: {export: POST /export, order: POST /order, search: POST /search}
defaults: {nodes: 1, writes: 30, concurrency: 2}
`)
	for broken, want := range map[string][]string{"/export,/search": {"export", "search"}, "/export,/order,/search": {"all"}} {
		var got []string
		for _, f := range p.ask(1, "run", "--system", "app.yaml", "--set", "broken="+broken, "--fault", "kill", "--cycles", "1", "--max-recovery", "4s").Failures {
			got = append(got, f.Operation)
		}
		if !slices.Equal(got, want) {
			t.Errorf("with %s broken, got outages of %q, want %q", broken, got, want)
		}
	}
}
