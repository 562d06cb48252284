//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDescribedLog(t *testing.T) {
	t.Parallel()
	const common = `vars: {defect: none}
node: {command: "python3 {{.Folder}}/log.py {{.Port}} {{.Vars.defect}}", ready_timeout: 1m}
guarantees: {redelivery: 500ms}
defaults: {nodes: 1, cycles: 1, faults: [none]}
queue:
  partitions: 2
  groups: 2
`
	const requests = `  produce: {request: POST /produce, body: '["{{.Queue}}", {{.Partition}}, "{{.Value}}"]', result: .result, timeout: 20s}
  poll: {request: POST /poll, body: '["{{.Queue}}", "{{.Group}}", "{{.Consumer}}"]', result: .result}
  commit: {request: POST /commit, body: '["{{.Group}}", {{.Partition}}, {{.Offset}}]'}
`
	const client = "client: {command: python3 log.py, timeout: 20s}\n"
	service, err := os.ReadFile(filepath.Join("testdata", "log_service.py"))
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		operations, defect string
		status             int
		run                string
		badPollStatus      int // of check-system; a mistake of the client is a problem of the harness
	}{
		"requests":  {requests, "none", 0, "ordered 1", 1},
		"client":    {client, "none", 0, "ordered 1", 3},
		"truncates": {requests, "truncates", 1, "consequences: offset_conflicts", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, currentUser())
			w.putFile(t, "log.py", string(service))
			w.putFile(t, "log.yaml", common+test.operations)
			expect := func(status int, text string, args ...string) {
				t.Helper()
				if r := w.run(t, currentUser(), args...); r.status != status || !says(r.stdout, text) {
					t.Errorf("%v ended with %d, want %d and %q:\n%s%s", args, r.status, status, text, r.stdout, r.stderr)
				}
			}
			r := w.run(t, currentUser(), "run", "--system", "log.yaml", "--set", "defect="+test.defect, "--seed", "1", "--verbose")
			if r.wantStatus(t, test.status); !says(r.stdout, test.run) {
				t.Errorf("run does not say %q:\n%s%s", test.run, r.stdout, r.stderr)
			}
			if test.status == 0 {
				expect(0, "delivered again", "check-system", "log.yaml")
				expect(test.badPollStatus, "want records such as", "check-system", "log.yaml", "--set", "defect=no-offsets")
				return
			}
			if f := finding(t, r.records(t)[0], "offset_conflicts"); !strings.Contains(f.Reason, "took the offset of another") {
				t.Errorf("got %+v", f)
			}
			expect(1, "offset_conflicts", "check", "--verbose", r.campaign(t))
			if shown := w.run(t, currentUser(), "show", r.campaign(t)); !strings.Contains(shown.stdout, "was never delivered to group") {
				t.Errorf("show names no lost record:\n%s", shown.stdout)
			}
		})
	}
}
