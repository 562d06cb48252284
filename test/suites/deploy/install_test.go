//go:build e2e

package deploy_test

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func installedFiles(t *testing.T, root string) []string {
	t.Helper()
	var files []string
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files = append(files, strings.TrimPrefix(path, root+"/"))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestInstallAndUninstall(t *testing.T) {
	root := t.TempDir()
	if out, err := runMake(t.Context(), "install", "DESTDIR="+root, "PREFIX=/opt/chaos"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	want := []string{
		"opt/chaos/bin/ai-memory", "opt/chaos/bin/chaosctl",
		"opt/chaos/lib/systemd/system/chaosctl.service", "opt/chaos/lib/systemd/system/chaosctl.timer",
		"opt/chaos/share/bash-completion/completions/ai-memory", "opt/chaos/share/bash-completion/completions/chaosctl",
		"opt/chaos/share/chaosctl/chaosctl.json", "opt/chaos/share/chaosctl/chaosctl.rules.yml", "opt/chaos/share/chaosctl/crontab",
		"opt/chaos/share/fish/vendor_completions.d/ai-memory.fish", "opt/chaos/share/fish/vendor_completions.d/chaosctl.fish",
		"opt/chaos/share/man/man1/ai-memory.1", "opt/chaos/share/man/man1/chaosctl.1",
		"opt/chaos/share/zsh/site-functions/_ai-memory", "opt/chaos/share/zsh/site-functions/_chaosctl",
	}
	const manual = "opt/chaos/share/doc/chaosctl/"
	isManual := func(file string) bool { return strings.HasPrefix(file, manual) }
	if diff := cmp.Diff(want, slices.DeleteFunc(installedFiles(t, root), isManual)); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	wantManual(t, filepath.Join(root, "opt/chaos/bin/chaosctl"), filepath.Join(root, manual))
	if unit := readFile(t, root, "opt/chaos/lib/systemd/system/chaosctl.service"); !strings.Contains(unit, "\nExecStart=/opt/chaos/bin/chaosctl run ") {
		t.Errorf("the service runs another program:\n%s", unit)
	}
	if out, err := runMake(t.Context(), "uninstall", "DESTDIR="+root, "PREFIX=/opt/chaos"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if rest := installedFiles(t, root); len(rest) > 0 {
		t.Errorf("uninstall left %v", rest)
	}
}

// wantManual looks for the licence, the files of the first pages, and each page that the help names.
func wantManual(t *testing.T, program, folder string) {
	t.Helper()
	help := runQuietly(t, program, "--help") + runQuietly(t, program, "man")
	pages := regexp.MustCompile(`docs/[\w/-]+\.md`).FindAllString(help, -1)
	if len(pages) < 5 {
		t.Errorf("the help names only the pages %v", pages)
	}
	installed := installedFiles(t, folder)
	for _, file := range append(pages, "copyright", "README.md", "examples/start/kv.py") {
		if !slices.Contains(installed, file) {
			t.Errorf("%s is not installed", file)
		}
	}
}

// TestInstalledCompletions completes a command line in Bash with the installed files.
func TestInstalledCompletions(t *testing.T) {
	const script = `PATH="$1/bin:$PATH"; source "$1/share/bash-completion/completions/chaosctl"
		COMP_WORDS=(chaosctl run --fault partition_m); COMP_CWORD=3; _chaosctl; printf '%s\n' "${COMPREPLY[@]}"`
	if got := runQuietly(t, "bash", "-c", script, "-", prefix); got != "partition_minority\n" {
		t.Errorf("got %q", got)
	}
}

func TestSystemdAcceptsTheUnits(t *testing.T) {
	units := filepath.Join(prefix, "lib", "systemd", "system")
	out := runQuietly(t, "systemd-analyze", "verify", "--man=no", filepath.Join(units, "chaosctl.service"), filepath.Join(units, "chaosctl.timer"))
	if strings.Contains(out, "chaosctl") { // it also reports problems of other units
		t.Error(out)
	}
}
