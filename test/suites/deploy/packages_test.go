//go:build e2e

package deploy_test

import (
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/test/support/needs"
)

// publicFolder returns a temporary folder that every user may enter.
func publicFolder(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "chaosctl-deploy-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}

// user is an ordinary user in a folder of their own, who has only the installed programs.
type user struct {
	home, bin string
	account   *syscall.Credential // nil if the tests do not run as root
}

func newUser(t *testing.T, bin string) user {
	t.Helper()
	const nobody = 65534
	u := user{home: publicFolder(t), bin: bin}
	if os.Getuid() == 0 {
		u.account = &syscall.Credential{Uid: nobody, Gid: nobody}
		if err := os.Chown(u.home, nobody, nobody); err != nil {
			t.Fatal(err)
		}
	}
	return u
}

func (u user) chaosctl(t *testing.T, args ...string) string {
	t.Helper()
	command := exec.CommandContext(t.Context(), filepath.Join(u.bin, "chaosctl"), args...)
	command.Dir, command.Env = u.home, []string{"HOME=" + u.home, "PATH=" + u.bin}
	command.SysProcAttr = &syscall.SysProcAttr{Credential: u.account}
	out, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("chaosctl %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// runMainJob runs the campaign of "make run", with fewer cycles.
func (u user) runMainJob(t *testing.T, id string) {
	t.Helper()
	if out := u.chaosctl(t, "run", "--fault", "kill_primary_mid_write", "--cycles", "2", "--seed", "1", "--id", id,
		"--max-recovery", "1m", "--quorum-timeout", "2s"); !strings.Contains(out, "PASS  "+id+"  no problem in 2 cycles") {
		t.Fatalf("the campaign did not pass:\n%s", out)
	}
}

func mustMake(t *testing.T, dir string, args ...string) {
	t.Helper()
	if out, err := runMakeIn(t.Context(), dir, args...); err != nil {
		t.Fatalf("make %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// TestPackages builds for this machine only, because another architecture would compile everything again.
func TestPackages(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	dist := func(version, formats string) string {
		dir := t.TempDir()
		mustMake(t, "../../..", "dist", "ARCHES="+runtime.GOARCH, "VERSION="+version, "FORMATS="+formats, "DIST="+dir)
		return dir
	}
	old, current := dist("1.9.0", "deb"), dist("1.10.0", "tar.gz deb rpm image")
	deb := "chaosctl_1.10.0_" + runtime.GOARCH + ".deb"

	t.Run("checksums", func(t *testing.T) {
		out := runQuietly(t, "sh", "-c", `cd "$1" && sha256sum --check SHA256SUMS`, "-", current)
		for _, format := range []string{".tar.gz", ".deb", ".rpm", ".tar"} {
			if !strings.Contains(out, format+": OK") {
				t.Errorf("no checksum of the %s:\n%s", format, out)
			}
		}
	})
	t.Run("reproducible", func(t *testing.T) {
		runQuietly(t, "cmp", filepath.Join(current, "SHA256SUMS"), filepath.Join(dist("1.10.0", "tar.gz deb rpm image"), "SHA256SUMS"))
	})
	t.Run("archive", func(t *testing.T) {
		root := publicFolder(t)
		runQuietly(t, "tar", "-xzf", filepath.Join(current, "chaosctl_1.10.0_linux_"+runtime.GOARCH+".tar.gz"), "-C", root, "--strip-components=1")
		if diff := cmp.Diff(installedFiles(t, prefix), installedFiles(t, root)); diff != "" {
			t.Errorf("-make install +archive:\n%s", diff)
		}
		wantStatic(t, filepath.Join(root, "bin/chaosctl"))
		wantStatic(t, filepath.Join(root, "bin/ai-memory"))
	})
	t.Run("deb", func(t *testing.T) {
		installUpgradeAndRemove(t, filepath.Join(old, strings.Replace(deb, "1.10.0", "1.9.0", 1)), filepath.Join(current, deb))
	})
}

func wantStatic(t *testing.T, program string) {
	t.Helper()
	file, err := elf.Open(program)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if slices.ContainsFunc(file.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		t.Errorf("%s needs a dynamic linker", program)
	}
}

func installUpgradeAndRemove(t *testing.T, old, current string) {
	t.Helper()
	root, database := publicFolder(t), t.TempDir()
	dpkg := func(args ...string) string {
		// The root has no shell, so the scripts of the package run outside and find it in DPKG_ROOT.
		flags := []string{"PATH=" + os.Getenv("PATH") + ":/usr/sbin:/sbin", "dpkg", "--instdir", root, "--admindir", database,
			"--log", filepath.Join(database, "log"), "--force-not-root", "--force-script-chrootless", "--refuse-downgrade", "--path-include=*"}
		return runQuietly(t, "env", append(flags, args...)...)
	}
	dpkg("--install", old)
	files := installedFiles(t, filepath.Join(root, "usr"))
	want := installedFiles(t, prefix)
	for i, file := range want {
		want[i] = strings.Replace(file, "site-functions", "vendor-completions", 1)
		if strings.HasPrefix(file, "share/man/") {
			want[i] += ".gz"
		}
	}
	if diff := cmp.Diff(want, files); diff != "" {
		t.Errorf("-make install +package:\n%s", diff)
	}
	for _, job := range []string{"usr/lib/systemd/system/chaosctl.service", "usr/share/chaosctl/crontab"} {
		if text := readFile(t, root, job); !strings.Contains(text, "/usr/bin/chaosctl run ") {
			t.Errorf("%s runs another program:\n%s", job, text)
		}
	}
	u := newUser(t, filepath.Join(root, "usr/bin"))
	u.runMainJob(t, "before")
	runQuietly(t, "systemctl", "--root", root, "enable", "chaosctl.timer")

	dpkg("--install", current)
	if status := dpkg("--status", "chaosctl"); !strings.Contains(status, "\nVersion: 1.10.0\n") {
		t.Errorf("not upgraded:\n%s", status)
	}
	runQuietly(t, "systemctl", "--root", root, "is-enabled", "chaosctl.timer")
	u.chaosctl(t, "verify", "runs/before")
	u.runMainJob(t, "after")

	dpkg("--remove", "chaosctl")
	if rest := installedFiles(t, root); len(rest) > 0 {
		t.Errorf("the removal left %v", rest)
	}
	if _, err := os.Stat(filepath.Join(root, "usr")); !os.IsNotExist(err) {
		t.Errorf("the removal left folders in /usr: %v", err)
	}
}

// TestInstallFromAClone installs the last commit, and upgrades it to a newer one. The programs must not need the clone.
func TestInstallFromAClone(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	repository, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	root, clone := publicFolder(t), filepath.Join(t.TempDir(), "chaosctl") // only this user can enter the clone
	runQuietly(t, "git", "clone", "--quiet", "--depth", "1", "file://"+repository, clone)
	u := newUser(t, filepath.Join(root, "bin"))
	installAndRun := func(id string) {
		mustMake(t, clone, "install", "PREFIX="+root, "GOFLAGS=-buildvcs=true") // whatever the settings of Go are
		commit := strings.TrimSpace(runQuietly(t, "git", "-C", clone, "rev-parse", "HEAD"))
		if version := u.chaosctl(t, "version"); !strings.Contains(version, commit) {
			t.Errorf("%q is not the version of commit %s", version, commit)
		}
		u.runMainJob(t, id)
	}
	installAndRun("before")
	runQuietly(t, "git", "-C", clone, "-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false",
		"commit", "--quiet", "--allow-empty", "--message", "a newer version")
	installAndRun("after")
	u.chaosctl(t, "verify", "runs/before")

	mustMake(t, clone, "uninstall", "PREFIX="+root)
	if rest := installedFiles(t, root); len(rest) > 0 {
		t.Errorf("uninstall left %v", rest)
	}
	if rest, _ := filepath.Glob(filepath.Join(root, "share", "*", "chaosctl*")); len(rest) > 0 {
		t.Errorf("uninstall left %v", rest)
	}
}
