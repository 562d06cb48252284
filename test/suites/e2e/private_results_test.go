//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// forgetfulStore loses its data at a kill. No list of flags knows that its last argument is a password.
const forgetfulStore = `vars: {word: none}
node:
  command: sh -c 'echo "Failing row contains (1, ann@ex""ample.com)."; exec %s example-store {{.Address}} $(mktemp -d -p {{.Dir}})' -qMade7up
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: GET /keys
guarantees: {durable: true}
defaults: {nodes: 1}
`

func TestOtherUsersReadOnlyRecordsAndSummaries(t *testing.T) {
	t.Parallel()
	needRoot(t)
	const caller = nobody - 1
	w := newWorkspace(t, currentUser())
	if err := os.Chmod(w.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	w.writeText(t, "store.yaml", fmt.Sprintf(forgetfulStore, program("chaosctl")))
	for _, step := range []struct {
		args   string
		status int
	}{
		{"run --system store.yaml --fault kill --cycles 1 --writes 20 --id x", 1},
		{"replay runs/x --cycle 1 --set word=Made7up", 1},
		{"crash-points --fault kill --out runs --id y --check Made7up=1 -- sh -c :>file -qMade7up", 0},
		{"report --out site runs/x runs/crash-points/y", 0},
	} {
		cmd := w.command(t, currentUser(), strings.Fields(step.args)...)
		cmd.Env = append(cmd.Environ(), fmt.Sprint("SUDO_UID=", caller), fmt.Sprint("SUDO_GID=", caller))
		if r := w.startCommand(t, cmd); r.wait(t) != step.status {
			t.Fatalf("%s: %v\n%s%s", step.args, cmd.ProcessState, r.stdout.String(), r.stderr.String())
		}
	}
	for _, check := range []struct {
		user         int
		script, want string
	}{
		{nobody, "find runs -type f -readable ! -name '.*' ! -name 'chaos-summary-*' ! -name diagnoses.json -printf '%f\\n' | sort -u", "campaign-summary.json chaos-report.jsonl"},
		{nobody, "grep -rls Made7up runs site; find site -readable -name '*.log' -o -readable -name '*.gz'", ""},
		{caller, "grep -rl --exclude-dir replays Made7up runs site | sort", "runs/crash-points/y/crash-points.json runs/x/campaign.json"},
		{caller, "find runs site ! -readable; grep -rl ann@example runs site; grep -h Failing runs/x/logs/*/node0.log | sort -u", "Failing row contains ([redacted])."},
		{caller, fmt.Sprint("find runs ! -user ", caller), ""},
	} {
		id := fmt.Sprint(check.user)
		cmd := exec.Command("setpriv", "--reuid", id, "--regid", id, "--clear-groups", "sh", "-c", check.script)
		cmd.Dir = w.dir
		output, _ := cmd.Output() // grep fails if it finds nothing
		if got := strings.Join(strings.Fields(string(output)), " "); got != check.want {
			t.Errorf("user %s runs %s:\n got %q\nwant %q", id, check.script, got, check.want)
		}
	}
}
