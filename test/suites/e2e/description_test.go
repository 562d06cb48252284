//go:build e2e

package e2e_test

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

	"chaosctl/test/support/needs"
)

func (w workspace) writeText(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func (r result) wantOutput(t *testing.T, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !says(r.stdout+r.stderr, text) {
			t.Errorf("the output does not contain %q:\n%s%s", text, r.stdout, r.stderr)
		}
	}
}

// TestFaultFile uses a file that was saved on Windows, and then repeats a cycle without it.
func TestFaultFile(t *testing.T) {
	t.Parallel()
	u := currentUser()
	w := newWorkspace(t, u)
	text, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+strings.ReplaceAll(`faults:
  marker:
    params: {file: readonly}
    inject: touch {{.Dir}}/{{.Params.file}}
    evidence: test -e {{.Params.file}} -a -d /proc/{{.PID}}
    heal: rm {{.Dir}}/{{.Params.file}}
`, "\n", "\r\n"))))
	w.writeText(t, "faults.yaml", string(text))
	w.run(t, u, "faults", "--fault-file", "faults.yaml").wantOutput(t, "marker", "readonly")
	w.run(t, u, "__complete", "run", "--fault-file", "faults.yaml", "--fault", "mar").wantOutput(t, "marker")
	w.run(t, u, "run", "--fault-file", "faults.yaml", "--fault", `marker(node=1,for=100ms,file="a b") then kill`, "--cycles", "1").wantStatus(t, 0)
	if err := os.Remove(filepath.Join(w.dir, "faults.yaml")); err != nil {
		t.Fatal(err)
	}
	w.run(t, u, "replay", w.campaign(t), "--cycle", "1").wantStatus(t, 0)
}

func TestBrokenDescribedFaults(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for name, test := range map[string]struct {
		fault  string
		status int
		want   string
	}{
		"inject fails":   {`f: {inject: "sh -c 'echo no licence >&2; exit 7'", evidence: test -e x, heal: rm x}`, 3, "exit status 7: no licence"},
		"inject hangs":   {`f: {inject: {command: sleep 600, timeout: 100ms}, evidence: test -e x, heal: rm x}`, 3, "no response within 100ms"},
		"endless output": {`f: {inject: "yes", evidence: test -e x, heal: rm x}`, 3, "limit of 4 MiB"},
		"no effect":      {`f: {inject: "true", evidence: {command: test -e x, timeout: 200ms}, heal: "true"}`, 3, "no effect after inject"},
		"heal fails":     {`f: {inject: touch x, evidence: test -e x, heal: "sh -c 'echo stuck; exit 1'"}`, 5, "exit status 1: stuck"},
		"heal in vain":   {`f: {inject: touch x, evidence: test -e x, heal: "true"}`, 5, "still holds after heal"},
		"no program":     {`f: {inject: touch x, evidence: test -e x, heal: no-such-program}`, 4, "heal: no-such-program"},
		"built-in name":  {`kill: {inject: touch x, evidence: test -e x, heal: rm x}`, 2, "line 2, column 3: faults.kill: another fault has this name"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, currentUser())
			w.writeText(t, "faults.yaml", "faults:\n  "+test.fault)
			r := w.run(t, currentUser(), "run", "--fault-file", "faults.yaml", "--fault", "f(for=50ms)", "--cycles", "1")
			r.wantStatus(t, test.status)
			r.wantOutput(t, test.want)
		})
	}
}

// TestLifeOfNodes uses a service that needs init, user, FirstStart, form_cluster before ready, setup and a var.
func TestLifeOfNodes(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, u := range users() {
		t.Run(u.String(), func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, u)
			for _, file := range []string{"life.py", "life.yaml"} {
				text, err := os.ReadFile(filepath.Join("testdata", file))
				if err != nil {
					t.Fatal(err)
				}
				w.writeText(t, file, string(text))
			}
			shared := func(name string) string {
				dir := filepath.Join(w.dir, name)
				if err := errors.Join(os.Mkdir(dir, 0o700), os.Chmod(dir, 0o777), os.Chmod(w.dir, 0o755)); err != nil {
					t.Fatal(err)
				}
				return "shared=" + dir
			}
			r := w.run(t, u, "check-system", "life.yaml", "--set", shared("check"))
			r.wantStatus(t, 0)
			r.wantOutput(t, "2 nodes were ready", "node0 waits for node.setup.2", "ok fault busy")
			if log, err := os.ReadFile(filepath.Join(w.dir, "runs", "check-system", "node1.log")); !strings.Contains(string(log), "init of node1") {
				t.Errorf("the log is %q, error %v; want the output of init", log, err)
			}
			w.run(t, u, "bench", "life.yaml", "--set", shared("bench"), "--clients", "1", "--for", "100ms").wantStatus(t, 0)
			r = w.run(t, u, "check-system", "life.yaml", "--set", "shard=x")
			r.wantStatus(t, 2)
			r.wantOneError(t, "did you mean shared?")
		})
	}
}

func TestDefaultsOfDescription(t *testing.T) {
	t.Parallel()
	u := currentUser()
	w := newWorkspace(t, u)
	w.run(t, u, "init", "--from", "http", "kv.yaml").wantStatus(t, 0)
	text, err := os.ReadFile(filepath.Join(w.dir, "kv.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	w.writeText(t, "kv.yaml", "defaults: {faults: ['pause(for=100ms)'], cycles: 1, writes: 40, concurrency: 1000000}\n"+string(text))
	r := w.run(t, u, "check-system", "kv.yaml")
	r.wantStatus(t, 2)
	r.wantOneError(t, "kv.yaml: line 1, column 65: defaults.concurrency: 1000000 must be")
	w.run(t, u, "run", "--system", "kv.yaml", "--concurrency", "4").wantStatus(t, 0)
	if records := w.records(t); len(records) != 1 || records[0].Fault != "pause" {
		t.Errorf("%d records, want one of pause", len(records))
	}
}

// TestEndlessList expects no verdict from a limit of the harness.
func TestEndlessList(t *testing.T) {
	t.Parallel()
	u := currentUser()
	w := newWorkspace(t, u)
	w.run(t, u, "init", "--from", "http", "kv.yaml").wantStatus(t, 0)
	text, err := os.ReadFile(filepath.Join(w.dir, "kv.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	w.writeText(t, "kv.yaml", regexp.MustCompile(`read_all:\n.*\n`).ReplaceAllString(string(text), "read_all: {command: 'yes'}\n"))
	r := w.run(t, u, "run", "--system", "kv.yaml", "--fault", "kill")
	r.wantStatus(t, 3)
	r.wantOutput(t, "longer than the limit of 64 MiB")
}
