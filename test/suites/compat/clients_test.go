//go:build e2e

package compat_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// describeClient returns a folder with service.yaml, whose client holds all data.
func describeClient(t *testing.T, old programs) string {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "client.py"), readFile(t, "testdata/store_client.py"))
	writeFile(t, filepath.Join(dir, "service.yaml"), fmt.Sprintf(`vars: {broken: "false"}
node: {command: "%s/chaosctl example-store {{.Address}} {{.Dir}}", port: 8080, ready_timeout: 1m}
client: {command: "python3 client.py {{.Vars.broken}}", timeout: 30s}
guarantees: {redelivery: 500ms}
defaults: {nodes: 1, faults: [none]}
`, old.bin))
	return dir
}

// checkClients runs a client with today's library, and with that of the release, which stands for clients in other languages.
func checkClients(t *testing.T, old, current programs) {
	own, released := describeClient(t, old), describeClient(t, old)
	runTool(t, released, "find", old.source, "-name", "chaos_client.py", "-exec", "cp", "{}", ".", ";")
	glob(t, released, "chaos_client.py") // the folder of a script precedes PYTHONPATH
	for _, dir := range []string{own, released} {
		current.shared = dir // the client marks each called method with a file
		current.record(t, dir, passed, "run", "--system", "service.yaml", "--writes", "400", "--isolation", "serializable",
			"--fault", "none with(workload=mixed)", "--fault", "none with(workload=append)", "--fault", "none with(workload=queue)")
		for method := range strings.FieldsSeq("ready leader put get list delete swap txn declare enqueue dequeue ack") {
			glob(t, dir, "called-"+method)
		}
	}
}

// checkHistories returns the check of a workload's stored campaigns: one of a correct service, and one of a broken one.
func checkHistories(workload string) func(t *testing.T, old, current programs) {
	return func(t *testing.T, old, current programs) {
		for _, status := range []int{passed, failed} {
			dir := describeClient(t, old)
			old.record(t, dir, status, "run", "--system", "service.yaml", "--workload", workload, "--set", fmt.Sprint("broken=", status == failed))
			checkFolder(t, old, current, dir, status)
			current.output(t, dir, status, "chaosctl", "replay", folder, "--cycle", "1")
		}
	}
}
