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

func TestQueueOfNATS(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--system", "nats", "--workload", "queue", "--fault", "kill", "--cycles", "1")
	r.wantStatus(t, 0)
	record := r.records(t)[0]
	if f := finding(t, record, "lost_messages"); f.Verdict != metrics.Pass || !f.Gating || record.ConvergenceBound != nil {
		t.Errorf("want a promise that held, and no bound: %+v", record)
	}
}

func TestDescribedQueue(t *testing.T) {
	t.Parallel()
	const description = `vars: {defect: none}
node: {command: "python3 -m http.server {{.Port}}", ready_timeout: 1m}
client: {command: "python3 client.py {{.Vars.defect}}", timeout: 20s}
guarantees: {durable: false, delivery: exactly-once, ordered: true, redelivery: 500ms}
defaults: {nodes: 1, cycles: 1, faults: [none]}
`
	client, err := os.ReadFile(filepath.Join("testdata", "queue_client.py"))
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		defect       string
		status       int
		run, checked string
	}{
		{"none", 0, "exactly-once 1", "delivered again"},
		{"drops", 1, "acknowledged messages are lost", "was not delivered"},
		{"no-receipt", 3, "its receipt", "its receipt"},
	} {
		t.Run(test.defect, func(t *testing.T) {
			if test.defect != "none" {
				needs.Long(t)
			}
			t.Parallel()
			w := newWorkspace(t, currentUser())
			w.putFile(t, "client.py", string(client))
			w.putFile(t, "queue.yaml", description)
			r := w.run(t, currentUser(), "run", "--system", "queue.yaml", "--set", "defect="+test.defect, "--seed", "1", "--verbose")
			if r.wantStatus(t, test.status); !says(r.stdout+r.stderr, test.run) {
				t.Errorf("run does not say %q:\n%s%s", test.run, r.stdout, r.stderr)
			}
			if test.status == 1 {
				if record := r.records(t)[0]; record.Lost() == 0 {
					t.Errorf("the record counts no loss: %+v", record)
				}
				if shown := w.run(t, currentUser(), "show", r.campaign(t)); !strings.Contains(shown.stdout, "was never delivered") {
					t.Errorf("show names no lost message:\n%s", shown.stdout)
				}
			}
			r = w.run(t, currentUser(), "check-system", "queue.yaml", "--set", "defect="+test.defect)
			if (r.status == 0) != (test.status == 0) || !says(r.stdout, test.checked) {
				t.Errorf("check-system ended with %d, and must say %q:\n%s%s", r.status, test.checked, r.stdout, r.stderr)
			}
		})
	}
}
