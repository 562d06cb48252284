//go:build e2e

package e2e_test

import (
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

// TestBuiltinSystems runs every system without faults, and through the loss of its primary.
func TestBuiltinSystems(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	r := chaosctl(t, currentUser(), "systems", "--output", "json")
	r.wantStatus(t, 0)
	var systems []struct{ Name, Version, Remedy string }
	if err := json.Unmarshal([]byte(r.stdout), &systems); err != nil || len(systems) < 6 {
		t.Fatalf("%d systems: %v", len(systems), err)
	}
	for _, s := range systems {
		t.Run(s.Name, func(t *testing.T) {
			if s.Version == "" {
				t.Fatalf("it is missing: %s", s.Remedy)
			}
			r := chaosctl(t, currentUser(), "check-system", s.Name)
			r.wantStatus(t, 0)
			family, _, _ := strings.Cut(s.Name, "-")
			const commonSteps = 10
			ownSteps := map[string][]string{"etcd": {"watch", "lock"}, "nats": {"queue"}, "redis": {"lock"}}[family]
			if want := commonSteps + len(ownSteps); strings.Count("\n"+r.stdout, "\nok ") != want {
				t.Errorf("want %d steps:\n%s", want, r.stdout)
			}
			for _, step := range ownSteps {
				if !strings.Contains(r.stdout, "\nok "+step+" ") {
					t.Errorf("the step %s is missing:\n%s", step, r.stdout)
				}
			}
			actions := map[string]string{
				"ai": "gc", "etcd": "compact then move_leader(for=2s)", "nats": "step_down", "postgres": "checkpoint and vacuum and switch_wal", "redis": "rewrite_aof and save",
			}
			chaosctl(t, currentUser(), "run", "--system", s.Name, "--fault", actions[family]+" then kill(node=peer)", "--cycles", "1").wantStatus(t, 0)
		})
	}
}

// TestWeakSystemsLoseWrites cuts off the primary of systems that acknowledge writes before a replica has them.
func TestWeakSystemsLoseWrites(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, system := range []string{"redis", "postgres"} {
		t.Run(system, func(t *testing.T) {
			t.Parallel()
			r := chaosctl(t, currentUser(), "run", "--system", system, "--fault", "partition(for=3s)", "--cycles", "1", "--max-recovery", "30s", "--settle-timeout", "30s", "--verbose")
			r.wantStatus(t, 1)
			for _, want := range []string{"broken guarantees: durable", "A known weakness of the system", "acknowledged writes are on no node"} {
				if !says(r.stdout, want) {
					t.Errorf("stdout does not contain %q:\n%s", want, r.stdout)
				}
			}
		})
	}
}

// TestUnsuitableFault asks for a fault after which an etcd member needs an operator.
func TestUnsuitableFault(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--system", "etcd", "--fault", "lose_disk")
	r.wantStatus(t, 2)
	r.wantOneError(t, "lose_disk does not suit etcd", "operator")
}

// block returns the first code block of a language after a heading.
func block(t *testing.T, page, heading, language string) string {
	t.Helper()
	_, section, hasHeading := strings.Cut(page, "\n"+heading+"\n")
	_, rest, hasBlock := strings.Cut(section, "\n```"+language+"\n")
	code, _, _ := strings.Cut(rest, "\n```")
	if !hasHeading || !hasBlock {
		t.Fatalf("the guide has no %s after %q", language, heading)
	}
	return code + "\n"
}

// TestOwnService follows docs/guides/describe.md as a new user would.
func TestOwnService(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	page, err := os.ReadFile("../../../docs/guides/describe.md")
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile("testdata/async_store.py")
	if err != nil {
		t.Fatal(err)
	}
	program, commands := string(source), block(t, string(page), "## Start from the command line", "sh")
	if lines := strings.Count(program, "\n"); lines > 40 {
		t.Errorf("the example has %d lines, want at most 40", lines)
	}
	if n := strings.Count(commands, "\n"); n > 5 {
		t.Errorf("%d commands, want at most 5", n)
	}
	w := newWorkspace(t, currentUser())
	if err := os.WriteFile(filepath.Join(w.dir, "store.py"), []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	shell := exec.CommandContext(t.Context(), "sh", "-e", "-c", commands)
	shell.Dir, shell.Env = w.dir, []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "HOME=" + w.dir, "TMPDIR=" + w.tmp}
	out, _ := shell.CombinedOutput()
	if status := shell.ProcessState.ExitCode(); status != 1 {
		t.Fatalf("exit status %d, want 1 for the failed campaign:\n%s", status, out)
	}
	example := regexp.MustCompile(`\(cycle (\d)\)`).FindSubmatch(out) // the simplest failed cycle, which need not be the first
	if example == nil {
		t.Fatalf("the output names no cycle:\n%s", out)
	}
	firstKey := "first key c" + string(example[1]) + "-w"
	for _, want := range []string{"ok delete", "acknowledged writes are on no node", firstKey, "chaosctl show"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the output does not contain %q:\n%s", want, out)
		}
	}
	wantNoResidue(t, w)
}

// TestFixedPrimary tests a correct store without automatic failover. It may wait for its primary.
func TestFixedPrimary(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for name, fault := range map[string]string{"killed": "kill_primary_mid_write", "never returns": "lose_nodes", "cut off": "partition"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, currentUser())
			for _, file := range []string{"primary.py", "primary.yaml"} {
				text, err := os.ReadFile(filepath.Join("testdata", file))
				if err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(filepath.Join(w.dir, file), text, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			r := w.run(t, currentUser(), "run", "--system", "primary.yaml", "--fault", fault, "--cycles", "1", "--writes", "40")
			r.wantStatus(t, 0)
			if !says(r.stdout, "PASS") {
				t.Errorf("stdout does not contain PASS:\n%s", r.stdout)
			}
		})
	}
}

// TestOddServers tests services that no cycle can use. None may leave processes, or fill the disk.
func TestOddServers(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const maxEvidence = 200 << 20
	for name, test := range map[string]struct{ script, want string }{
		"does not exist":    {"./missing", "missing"},
		"ends at once":      {`sh -c "echo no licence; exit 3"`, "no licence"},
		"never listens":     {`sh -c "echo warming up; sleep 1000"`, "warming up"},
		"floods its output": {`sh -c "while :; do echo 0123456789012345678901234567890123456789; done"`, "0123456789"},
		"answers garbage":   {`python3 -c "import socket; s = socket.create_server(('', {{.Port}})); [s.accept()[0].sendall(b'garbage') for _ in iter(int, 1)]"`, "garbage"},
		"forks a daemon":    {`sh -c "echo forked; sleep 1000 & exit 0"`, "forked"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, currentUser())
			definition := "node:\n  ready_timeout: 4s\n  command: >-\n    " + test.script + "\nwrite: {request: 'PUT /{{.Key}}', body: '{{.Value}}'}\nread: {request: 'GET /{{.Key}}'}\n"
			if err := os.WriteFile(filepath.Join(w.dir, "odd.yaml"), []byte(definition), 0o600); err != nil {
				t.Fatal(err)
			}
			r := w.run(t, currentUser(), "run", "--system", "odd.yaml", "--fault", "pause", "--cycles", "1")
			if r.status != 3 {
				t.Errorf("exit status %d, want 3", r.status)
			}
			if output := r.stdout + r.stderr; !strings.Contains(output, test.want) {
				t.Errorf("the output does not contain the server's own words %q:\n%s", test.want, output)
			}
			if size := folderSize(t, w.dir); size > maxEvidence {
				t.Errorf("the campaign left %d MiB", size>>20)
			}
		})
	}
}

func folderSize(t *testing.T, dir string) (size int64) {
	t.Helper()
	err := filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		size += info.Size()
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return size
}

// TestEtcdReplacesAMember also runs an action, and compares the revisions of the new member with those of the others.
func TestEtcdReplacesAMember(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--system", "etcd", "--cycles", "1", "--writes", "400", "--fault", "defragment(node=0,for=1s) and replace_member(node=1)")
	r.wantStatus(t, 0)
	for _, checker := range []string{"version_divergence", "version_regression"} {
		if f := finding(t, r.records(t)[0], checker); f.Verdict != metrics.Pass {
			t.Errorf("%+v", f)
		}
	}
}
