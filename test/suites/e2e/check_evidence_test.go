//go:build e2e

package e2e_test

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/runner/tools/checksystem"
)

// failedStep runs check-system, and returns one of its steps, which must have failed.
func (w workspace) failedStep(t *testing.T, description, name string) checksystem.Step {
	t.Helper()
	r := w.run(t, currentUser(), "check-system", description, "--output", "json")
	r.wantStatus(t, 1)
	var steps []checksystem.Step
	if err := json.Unmarshal([]byte(r.stdout), &steps); err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(steps, func(s checksystem.Step) bool { return s.Name == name && !s.OK })
	if i < 0 {
		t.Fatalf("%s has not failed: %+v", name, steps)
	}
	return steps[i]
}

func TestMissingKeysShowTheirRequest(t *testing.T) {
	t.Parallel()
	for request, test := range map[string]struct{ operations, response string }{
		"GET http://":          {"write: {command: 'true'}\nread: 'GET /{{.Key}}'", "status 404"},
		`list["chaos-check."]`: {"client: {command: python3 kv_client.py}", `{"another": "key"}`},
	} {
		t.Run(request, func(t *testing.T) {
			t.Parallel()
			w := exampleClient(t, "    def put(self, key, value): pass\n    def list(self, prefix): return {'another': 'key'}\n")
			w.putFile(t, "kv.yaml", "node: {command: 'python3 -m http.server {{.Port}}'}\ndefaults: {nodes: 1, settle_timeout: 1s}\n"+test.operations)
			got := w.failedStep(t, "kv.yaml", "read_all")
			if !strings.Contains(got.Details, "0 of 3 keys") || !strings.HasPrefix(got.Request, request) || !strings.HasPrefix(got.Response, test.response) {
				t.Errorf("got %+v", got)
			}
		})
	}
}

// TestUnrecognizedMissingKey uses a service that responds with 200 to a missing key.
func TestUnrecognizedMissingKey(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	w.putFile(t, "notes.py", strings.Replace(string(fileContent(t, "../../../examples/start/notes.py")), "404", "200", 1))
	w.putFile(t, "notes.yaml", string(fileContent(t, "../../../examples/start/notes.yaml")))
	if got := w.failedStep(t, "notes.yaml", "read"); !strings.Contains(got.Details, "read.not_found") || got.Response != "status 200 no such note" {
		t.Errorf("got %+v", got)
	}
}

func TestFailedStepShowsAllRolesAndNoEarlierCheck(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	w.putFile(t, "roles.yaml", `roles:
  web: {command: "python3 -m http.server {{.Port}}", depends_on: [app], setup: "false", ready_timeout: 3s}
  app: {command: "sh -c 'echo TypeError; exec python3 -m http.server {{.Port}}'", serves: false}
write: PUT /{{.Key}}
read: GET /{{.Key}}
`)
	earlier := filepath.Join("runs", "check-system", "client.log")
	if err := os.MkdirAll(filepath.Join(w.dir, filepath.Dir(earlier)), 0o755); err != nil {
		t.Fatal(err)
	}
	w.putFile(t, earlier, "of another description\n")
	if got := w.failedStep(t, "roles.yaml", "start"); !strings.Contains(got.Logs, "TypeError") {
		t.Errorf("got %+v", got)
	}
	if _, err := os.Stat(filepath.Join(w.dir, earlier)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the earlier log is still there: %v", err)
	}
}

// TestSetupOfAClient also expects that a method which only has this name is left alone.
func TestSetupOfAClient(t *testing.T) {
	t.Parallel()
	for setup, want := range map[string]string{"": "", ", setup: {method: setup, args: ['{{.Name}}']}": "node0\n"} {
		w := exampleClient(t, "    def setup(self, name):\n        with open('calls', 'a') as calls: print(name, file=calls)\n")
		w.putFile(t, "calls", "")
		w.putFile(t, "register.py", string(fileContent(t, filepath.Join("testdata", "register.py"))))
		w.putFile(t, "kv.yaml", "node: {command: 'python3 register.py {{.Port}} correct'"+setup+"}\nclient: {command: python3 kv_client.py, timeout: 20s}")
		r := w.run(t, currentUser(), "run", "--system", "kv.yaml", "--nodes", "1", "--fault", "none", "--cycles", "2", "--reuse", "2", "--parallel", "1")
		r.wantStatus(t, 0)
		if got := string(fileContent(t, filepath.Join(w.dir, "calls"))); got != want {
			t.Errorf("%q: the calls are %q, want %q", setup, got, want)
		}
	}
}
