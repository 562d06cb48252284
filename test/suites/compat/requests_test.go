//go:build e2e

package compat_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

const till = `name: till
vars: {habit: careless, protocol: http}
roles:
  shop: {command: "python3 -SB till.py {{.Vars.habit}} {{.Roles.bank.Address}} {{.Vars.protocol}}", ready_timeout: 1m}
  bank: {external: true, command: "python3 -SB till.py {{.Vars.habit}}", ready_timeout: 1m}
guarantees: {durable: false}
operations: {order: {request: "PUT /{{.Key}}"}}
invariants: {charged_once: {at: bank, request: GET /twice, result: . == 0}}
defaults: {writes: 10, concurrency: 1}
`

func describeTill(t *testing.T, description string) string {
	t.Helper()
	needs.Namespaces(t)
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "till.py"), readFile(t, "testdata/till.py"))
	writeFile(t, filepath.Join(dir, "till.yaml"), description)
	return dir
}

// checkRequest returns the check of a failure at a request with the name that the release gives it.
func checkRequest(protocol, request string) func(*testing.T, programs, programs) {
	return func(t *testing.T, old, current programs) {
		dir := describeTill(t, till)
		fault := fmt.Sprintf("drop_acks(request=%q,count=1,for=10s) with(burst=4)", request)
		run := []string{"run", "--system", "till.yaml", "--set", "protocol=" + protocol, "--fault", fault}
		old.record(t, dir, failed, run...)
		checkFolder(t, old, current, dir, failed)
		if file := copyReproducer(t, dir); !strings.Contains(file, request) {
			t.Fatalf("the reproducer does not name its request:\n%s", file)
		}
		// With one cycle, no other request can take the place of the named one.
		if got := at(current.ask(t, dir, failed, "replay bug.yaml --cycles 1"), "replay"); at(got, "outcome") != "same_failure" {
			t.Errorf("with the bug: %v", got)
		}
		checkPrintedEntries(t, current, dir, run)
	}
}
