package checksystem_test

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster/process/child"
	"chaosctl/cluster/systems/examplestore"
	"chaosctl/describe"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/cycle"
	"chaosctl/runner/tools/checksystem"
	"chaosctl/test/support/needs"
)

// storeCommand has the test binary run a node of the example store.
const storeCommand = "example-store"

func TestMain(m *testing.M) {
	if status, isChild := child.Dispatch(campaign.Programs(catalog.Builtin()), os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		os.Exit(status)
	}
	if len(os.Args) > 1 && os.Args[1] == storeCommand {
		if err := examplestore.Serve(context.Background(), os.Args[2], os.Args[3], strings.Split(os.Args[4], ",")); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	goleak.VerifyTestMain(m)
}

// newTask returns a task for the example store, whose definition the function changes.
func newTask(t *testing.T, change func(definition string) string) checksystem.Task {
	t.Helper()
	needs.Namespaces(t)
	text, err := describe.Example{
		Protocol: describe.HTTP, File: "x.yaml", Name: "x", Port: 8080, HasHealth: true,
		Command: os.Args[0] + " " + storeCommand + " {{.Address}} {{.Dir}} {{.Peers}}",
	}.Text()
	if err != nil {
		t.Fatal(err)
	}
	return checksystem.Task{
		Selection: runner.Selection{System: "x", Definition: change(text), Folder: t.TempDir()},
		Settings:  cycle.Settings{Nodes: 3, Quorum: 2, QuorumTimeout: time.Second, SettleTimeout: time.Minute, ReadyTimeout: time.Minute},
	}
}

func replaceReadAll(definition, replacement string) string {
	return regexp.MustCompile(`read_all:\n.*\n`).ReplaceAllLiteralString(definition, replacement)
}

func unchanged(definition string) string { return definition }

func TestCheck(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change func(string) string
		failed string // the first step that fails
		words  string // in its explanation
	}{
		"a store that works":  {unchanged, "", ""},
		"a wrong path":        {func(d string) string { return strings.Replace(d, "PUT /keys", "PUT /key", 1) }, "write", "404"},
		"a wrong program":     {func(d string) string { return strings.Replace(d, storeCommand, "-test.x", 1) }, "start", "ended before it was ready"},
		"one key for all":     {func(d string) string { return replaceReadAll(strings.ReplaceAll(d, "{{.Key}}", "x"), "") }, "read", `2" instead of`},
		"slow, unusable rows": {func(d string) string { return replaceReadAll(d, "read_all: {command: sh -c 'sleep 0.3; echo none'}\n") }, "read_all", "no JSON"},
		"pages of 100 keys": {func(d string) string {
			return replaceReadAll(d, "read_all: {request: GET /keys, result: 'to_entries | .[:100]'}\n")
		}, "read_all", "100 of 150 keys on node0: is it paginated?"},
		"no keys": {func(d string) string { return replaceReadAll(d, "read_all: {request: GET /keys, ok: [key]}\n") }, "read_all", "without any keys"},
		"no keys, described": {func(d string) string {
			return replaceReadAll(d, "read_all: {request: GET /keys, ok: [':'], not_found: ['{}']}\n")
		}, "", ""},
		"refused keys": {func(d string) string {
			return regexp.MustCompile(`write:\n(  .*\n)+`).ReplaceAllLiteralString(d, `write:
  command: >-
    sh -c 'case $0 in *7) echo quota exceeded;; *) curl -sSf -X PUT --data-binary "$1" $2;; esac'
    {{.Key}} {{.Value}} http://{{.Address}}/keys/{{.Key}}
  refused: [quota exceeded]
`)
		}, "", ""},
		"a wrong value": {func(d string) string { return strings.Replace(d, `"{{.Value}}"`, `"x"`, 1) }, "read", `"x"`},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "refused keys" { // each write starts a shell and curl
				needs.Long(t)
			}
			t.Parallel()
			failed, details := "", ""
			task := newTask(t, test.change)
			if test.failed != "" { // it waits for this limit
				task.SettleTimeout = 3 * time.Second
			}
			err := checksystem.Run(t.Context(), os.Args[0], task, nil, func(s checksystem.Step) {
				if !s.OK && failed == "" {
					failed, details = s.Name, s.Details
				}
			})
			if err != nil {
				t.Fatal(err)
			}
			if failed != test.failed || !strings.Contains(details, test.words) {
				t.Errorf("failed step %q: %s, want %q with %q", failed, details, test.failed, test.words)
			}
		})
	}
}

func TestMissingKeyWarning(t *testing.T) {
	t.Parallel()
	for notFound, wantWarning := range map[string]bool{"[404]": false, "[410]": true} {
		task := newTask(t, func(d string) string { return strings.Replace(d, "not_found: [404]", "not_found: "+notFound, 1) })
		var read checksystem.Step
		err := checksystem.Run(t.Context(), os.Args[0], task, nil, func(s checksystem.Step) {
			if s.Name == "read" {
				read = s
			}
		})
		if err != nil || !read.OK || strings.Contains(read.Details, "read.not_found") != wantWarning {
			t.Errorf("with %s: %+v, %v; want a warning: %v", notFound, read, err, wantWarning)
		}
	}
}

func TestCheckKeepsReadyTimeout(t *testing.T) {
	t.Parallel()
	task := newTask(t, func(d string) string { return strings.Replace(d, "GET /health", "GET /missing", 1) })
	task.ReadyTimeout = 500 * time.Millisecond
	var steps []checksystem.Step
	err := checksystem.Run(t.Context(), os.Args[0], task, nil, func(s checksystem.Step) { steps = append(steps, s) })
	if err != nil || len(steps) != 1 || !strings.Contains(steps[0].Details, "not ready within 500ms") {
		t.Errorf("steps %+v, want a start that is too slow: %v", steps, err)
	}
}

// TestCheckNeedsPeers uses a service whose nodes wait for another one when they start again.
func TestCheckNeedsPeers(t *testing.T) {
	t.Parallel()
	task := newTask(t, func(d string) string {
		start := "exec " + os.Args[0] + " " + storeCommand + " {{.Address}} {{.Dir}} {{.Peers}}"
		wait := "test ! -e started || until curl -sS http://{{index .Peers 0}}/health; do sleep 0.1; done; touch started; "
		return regexp.MustCompile(`(?m)^  command: .*$`).ReplaceAllLiteralString(d, "  command: sh -c '"+wait+start+"'")
	})
	for _, task.NeedsPeers = range []bool{true, false} {
		if !task.NeedsPeers { // it waits for both limits
			task.ReadyTimeout, task.SettleTimeout = 6*time.Second, 3*time.Second
		}
		var failures []string
		err := checksystem.Run(t.Context(), os.Args[0], task, nil, func(s checksystem.Step) {
			if !s.OK {
				failures = append(failures, s.Name+": "+s.Details)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		if named := strings.Contains(strings.Join(failures, "\n"), "needs_peers: true"); named == task.NeedsPeers || task.NeedsPeers && len(failures) > 0 {
			t.Errorf("needs_peers: %v: failures %q", task.NeedsPeers, failures)
		}
	}
}

func TestMeasure(t *testing.T) {
	t.Parallel()
	task := newTask(t, unchanged)
	task.Clients, task.Time, task.DataDir = []int{1, 4}, 500*time.Millisecond, t.TempDir()
	var all []metrics.Speed
	err := checksystem.Run(t.Context(), os.Args[0], task, nil, func(m metrics.Speed) { all = append(all, m) })
	if err != nil || len(all) != 2 {
		t.Fatalf("%d measurements, want 2: %v", len(all), err)
	}
	for _, m := range all {
		if m.Writes == 0 || m.PerSecond <= 0 || m.P50MS <= 0 || m.P50MS > m.P99MS || m.Failed > 0 {
			t.Errorf("measurement %+v", m)
		}
	}
}
