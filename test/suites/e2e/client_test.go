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

// putFile writes a file of the workspace.
func (w workspace) putFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// exampleClient returns a workspace with kv.yaml and kv_client.py as init writes them. The text is added to the class of the client.
func exampleClient(t *testing.T, methods string) workspace {
	t.Helper()
	w := newWorkspace(t, currentUser())
	w.run(t, currentUser(), "init", "--from", "client", "kv.yaml").wantStatus(t, 0)
	program, err := os.ReadFile(filepath.Join(w.dir, "kv_client.py"))
	if err != nil {
		t.Fatal(err)
	}
	w.putFile(t, "kv_client.py", strings.Replace(string(program), "\nif __name__", methods+"\nif __name__", 1))
	return w
}

func TestLastingClient(t *testing.T) {
	t.Parallel()
	w := exampleClient(t, "")
	w.run(t, currentUser(), "check-system", "kv.yaml").wantStatus(t, 0)
	r := w.run(t, currentUser(), "bench", "kv.yaml", "--clients", "8", "--for", "200ms", "--output", "json")
	if r.wantStatus(t, 0); !says(r.stdout, `"failed": 0`) {
		t.Errorf("writes failed:\n%s", r.stdout)
	}
	w.run(t, currentUser(), "run", "--system", "kv.yaml", "--fault", "kill_primary_mid_write", "--cycles", "1").wantStatus(t, 0)
}

func TestClientWithoutList(t *testing.T) {
	t.Parallel()
	r := exampleClient(t, "    del list\n").run(t, currentUser(), "run", "--system", "kv.yaml", "--fault", "none", "--cycles", "1")
	r.wantStatus(t, 0)
}

// TestBrokenClient expects that the service is not blamed for its client, and that the client's words are kept.
func TestBrokenClient(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for want, methods := range map[string]string{
		"No module named 'no_such_driver'": "    import no_such_driver\n",
		`answered list with "null"`:        "    def list(self, prefix): pass\n",
	} {
		r := exampleClient(t, methods).run(t, currentUser(), "run", "--system", "kv.yaml", "--fault", "none", "--cycles", "1", "--settle-timeout", "1s")
		if r.wantStatus(t, 3); !says(r.stdout+r.stderr, want) {
			t.Errorf("the output does not contain %q:\n%s%s", want, r.stdout, r.stderr)
		}
		logs, _ := filepath.Glob(filepath.Join(r.dir, "runs", "2*", "*", "*", "client.log"))
		if len(logs) != 1 {
			t.Fatalf("logs of the client: %q", logs)
		}
		if text, err := os.ReadFile(logs[0]); !strings.Contains(string(text), want) {
			t.Errorf("the log does not contain %q: %s %v", want, text, err)
		}
	}
}

// TestCompareAndSet tests a store whose only possible bug is in its compare-and-set.
func TestCompareAndSet(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const (
		common = `vars: {mode: correct}
node: {command: "python3 register.py {{.Port}} {{.Vars.mode}}", ready_timeout: 1m}
guarantees: {consistency: linearizable}
defaults: {nodes: 1, writes: 400, cycles: 1, faults: [none]}
`
		requests = `write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read: {request: "GET /keys/{{.Key}}"}
read_all: {request: GET /keys}
delete: {request: "DELETE /keys/{{.Key}}"}
swap: {request: "POST /keys/{{.Key}}", body: '{"expected": "{{.Expected}}", "value": "{{.Value}}"}'}
`
		swap = `    def swap(self, key, expected, value):
        try:
            return self.request("POST", "/keys/" + key, json.dumps({"expected": expected, "value": value})) is not None
        except chaos_client.Refused:
            return False
`
	)
	store, err := os.ReadFile(filepath.Join("testdata", "register.py"))
	if err != nil {
		t.Fatal(err)
	}
	for name, operations := range map[string]string{"requests": requests, "client": "client: {command: python3 kv_client.py, timeout: 20s}\n"} {
		for mode, want := range map[string]metrics.Verdict{"correct": metrics.Pass, "blind": metrics.Fail} {
			t.Run(name+" "+mode, func(t *testing.T) {
				t.Parallel()
				w := exampleClient(t, swap)
				w.putFile(t, "register.py", string(store))
				w.putFile(t, "kv.yaml", common+operations)
				w.run(t, currentUser(), "run", "--system", "kv.yaml", "--set", "mode="+mode, "--seed", "1")
				if f := finding(t, w.records(t)[0], "linearizable"); f.Verdict != want {
					t.Errorf("got %+v, want %v", f, want)
				}
				r := w.run(t, currentUser(), "check-system", "kv.yaml", "--set", "mode="+mode)
				words := map[string]string{"correct": "swap changed only the expected value", "blind": "swap was acknowledged, although"}[mode]
				if !says(r.stdout, words) {
					t.Errorf("check-system does not say %q:\n%s", words, r.stdout)
				}
			})
		}
	}
}
