//go:build e2e

package compat_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// The passwords of recordWithPasswords.
const (
	passwordInSet         = "x7Kq92ab"
	passwordInDescription = "Zq9xKw7v"
)

// recordWithPasswords returns a folder with a passed campaign that has got two passwords.
func recordWithPasswords(t *testing.T, old programs) string {
	t.Helper()
	headers := fmt.Sprintf("headers: {Authorization: %s, X-Token: '{{.Vars.token}}'}\n", passwordInDescription)
	dir := describeTill(t, strings.Replace(till, "vars: {", "vars: {token: none, ", 1)+headers)
	old.record(t, dir, passed, "run", "--system", "till.yaml", "--set", "token="+passwordInSet, "--fault", "pause(node=shop,for=100ms)")
	return dir
}

// requireNoPassword runs some commands on the campaign. Each must pass.
func requireNoPassword(t *testing.T, current programs, dir string, lines ...string) {
	t.Helper()
	for _, line := range lines {
		out := current.output(t, dir, passed, "chaosctl", append(strings.Fields(line), folder, "--output", "json")...)
		if strings.Contains(out, passwordInSet) || strings.Contains(out, passwordInDescription) {
			t.Errorf("%s prints a password:\n%.3000s", line, out)
		}
	}
}

// checkStoredCredentials has a campaign whose release has stored its passwords. They still serve it, but are not printed.
func checkStoredCredentials(t *testing.T, old, current programs) {
	dir := recordWithPasswords(t, old)
	writeFile(t, filepath.Join(dir, "till.yaml"), till)
	requireNoPassword(t, current, dir, "check", "replay --cycle 1", "run --resume", "verify")
}

// checkWithheldCredentials has one whose release has only named them. It runs again with its description and its --set.
func checkWithheldCredentials(t *testing.T, old, current programs) {
	dir := recordWithPasswords(t, old)
	const setToken = " --set token=" + passwordInSet
	requireNoPassword(t, current, dir, "check", "replay --cycle 1"+setToken, "run"+setToken+" --resume", "verify")
}
