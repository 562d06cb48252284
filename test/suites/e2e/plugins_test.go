//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/test/support/needs"
)

// writePlugin writes a shell plug-in into the folder plugins.
func (w workspace) writePlugin(t *testing.T, name, cases string) {
	t.Helper()
	defer holdForks()()
	dir := filepath.Join(w.dir, "plugins")
	script := "#!/bin/sh\ncase $1 in\n" + cases + "\ndescribe) echo '{\"protocol\":1,\"summary\":\"A test.\"}' ;;\nesac\n"
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "chaosctl-"+name), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
}

func TestPluginTemplatesAndExamplesConform(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	u := currentUser()
	w := newWorkspace(t, u)
	paths, err := filepath.Glob("../../../examples/plugins/chaosctl-*")
	if err != nil || len(paths) == 0 {
		t.Fatalf("examples: %v, %v", paths, err)
	}
	for i := range paths {
		paths[i], _ = filepath.Abs(paths[i])
	}
	for _, language := range []string{"shell", "python", "go"} {
		cmd := w.command(t, u, "init", "--plugin", language, language)
		cmd.Env = os.Environ() // with the cache of Go
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		paths = append(paths, "chaosctl-fault-"+language)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			w.run(t, u, "plugin", "test", path).wantStatus(t, 0)
		})
	}
}

func TestStoredCampaignWithPlugins(t *testing.T) {
	t.Parallel()
	u := currentUser()
	w := newWorkspace(t, u)
	const passes = `check) touch ran; echo '{"verdict":"pass"}' ;;`
	w.writePlugin(t, "fault-crash", `inject) kill -KILL $CHAOSCTL_PIDS; echo '{"effective":true,"killed":true}' ;;`)
	w.writePlugin(t, "fault-unused", `*) exit 1 ;;`)
	w.writePlugin(t, "check-mine", passes)
	w.run(t, u, "run", "--plugins", "plugins", "--fault", "crash(node=peer,for=50ms)", "--cycles", "1").wantStatus(t, 0)
	dir, ran := w.campaign(t), filepath.Join(w.dir, "plugins", "ran")
	if err := os.Remove(ran); err != nil {
		t.Fatal(err)
	}
	w.run(t, u, "verify", dir).wantStatus(t, 3)
	if _, err := os.Stat(ran); err == nil {
		t.Error("verify ran a program that only the campaign names")
	}
	w.run(t, u, "verify", "--plugins", "plugins", dir).wantStatus(t, 0)

	w.writePlugin(t, "check-mine", passes+" # changed")
	if r := w.run(t, u, "check", "--plugins", "plugins", dir); r.status != 0 || !strings.Contains(r.stderr, "differs from the one") {
		t.Errorf("check: status %d, stderr %q; want a pass and a warning", r.status, r.stderr)
	}
	for _, args := range [][]string{{"replay", dir, "--cycle", "1"}, {"run", "--resume", dir}} {
		r := w.run(t, u, args...)
		r.wantStatus(t, 4)
		r.wantOneError(t, "chaosctl-check-mine", "has changed", "--plugins", "E_PLUGIN")
		w.run(t, u, append(args, "--plugins", "plugins")...).wantStatus(t, 0)
	}
}

func TestBrokenPluginEndsTheCampaign(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const injects = `inject) echo '{"effective":true}' ;;`
	for _, c := range []struct {
		name, cases, fault string
		status             int
		words              string
	}{
		{"fault-pause", "", "pause", 2, "built in"},
		{"fault-x", `describe) echo '{"protocol":9}' ;;`, "x", 4, "version 9"},
		{"fault-x", `inject) printf 'my \033words' >&2; exit 1 ;;`, "x", 3, "my  words"},
		{"fault-x", `inject) yes ;;`, "x", 3, "more than 1 MiB"},
		{"fault-x", `inject) echo '{"effective":false,"reason":"my words"}' ;;`, "x", 3, "no effect: my words"},
		{"fault-x", injects + `heal) echo my words >&2; exit 1 ;; plan) echo '{"undo":["true"]}' ;;`, "x(for=50ms)", 3, "my words"},
		{"fault-x", injects + `heal) echo my words >&2; exit 1 ;;`, "x(for=50ms)", 5, "my words"},
		{"check-x", `check) echo my words ;;`, "kill", 3, "my words"},
	} {
		w := newWorkspace(t, currentUser())
		w.writePlugin(t, c.name, c.cases)
		r := w.run(t, currentUser(), "run", "--plugins", "plugins", "--fault", c.fault, "--cycles", "50")
		r.wantStatus(t, c.status)
		r.wantOneError(t, "chaosctl-"+c.name, c.words)
		if c.status != 2 && c.status != 4 && len(w.records(t)) != 1 {
			t.Errorf("%s: %d cycles ran, want 1", c.cases, len(w.records(t)))
		}
	}
}

func TestPluginsEndWithKilledChaosctl(t *testing.T) {
	t.Parallel()
	for _, verb := range []string{"describe", "inject"} {
		w := newWorkspace(t, currentUser())
		w.writePlugin(t, "fault-x", verb+`) setsid sh -c 'touch started; while sleep 1; do :; done' "$0" & wait ;;`)
		p := w.start(t, currentUser(), "run", "--plugins", "plugins", "--fault", "x")
		for deadline := time.Now().Add(waitTimeout); !slices.Contains(entries(t, w.dir+"/plugins"), "file "+w.dir+"/plugins/started"); {
			if time.Sleep(5 * time.Millisecond); time.Now().After(deadline) {
				t.Fatalf("%s was not called", verb)
			}
		}
		p.signal(t, os.Kill)
		p.wait(t)
		if left := awaitNoResidue(func() []string { return commandsWith(w.dir + "/plugins") }); len(left) > 0 {
			t.Errorf("%s: %q still run", verb, left)
		}
		wantNoResidue(t, w)
	}
}

func commandsWith(text string) (found []string) {
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, file := range files {
		if command, _ := os.ReadFile(file); strings.Contains(string(command), text) {
			found = append(found, string(command))
		}
	}
	return found
}
