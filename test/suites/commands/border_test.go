//go:build integration

package commands

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/linux/procs"
)

// changeInAllWays gives each way to change a file one of its own in a folder.
func changeInAllWays(folder string) (setup, script string, names []string) {
	for i, way := range []string{
		"echo x >$f", "echo x >>$f", "echo x >$f.new", "rm -f $f", "mv $f here", "mv -f settings $f", "ln $f hard", "mkdir $f.d", "mkfifo $f.p",
		"ln -s $f soft; echo x >soft", "ln -s $f.new dangling; echo x >dangling", "chmod 600 $f", "touch -c $f", "touch -h $f.link",
		"exec 7<$f; echo x >/proc/self/fd/7", "echo x <$f >/dev/stdin",
		`python3 -Sc "import os; os.fchmod(os.open('$f',0),0)"`,
		`python3 -Sc "import os,mmap; mmap.mmap(os.open('$f',2),0)[0]=0"`,
		`python3 -Sc "import socket; socket.socket(socket.AF_UNIX).bind('$f.s')"`,
		"setsid sh -c \"sleep 0.1; echo x >$f\" &",
	} {
		file := fmt.Sprintf("f=%s/way%02d; ", folder, i)
		setup += file + "echo old >$f; ln -s nowhere $f.link\n"
		script += file + way + "\n"
		names = append(names, fmt.Sprintf("/way%02d", i))
	}
	return setup, script, names
}

func TestNoWayChangesAFile(t *testing.T) {
	for _, c := range []struct {
		folder, flags string
		staysRoot     bool
	}{{"~/work", "--allow ~", true}, {"~/work", "", false}, {"../other", "", true}} {
		setup, script, names := changeInAllWays(c.folder)
		t.Run("copy "+c.folder, func(t *testing.T) {
			output := newHome(t, c.staysRoot, setup).sweep(inconclusive, "--no-overlay "+c.flags+sh(script), names...)
			if strings.Contains(output, "--allow") {
				t.Errorf("the result advises to let the faults hit real files:\n%s", output)
			}
		})
		t.Run("overlay "+c.folder, func(t *testing.T) {
			newHome(t, c.staysRoot, setup).sweep(fail, "--fault kill --fail-fast "+c.flags+sh(script), "way00 is empty")
		})
	}
}

// TestBorder has the results in an overlay and in a copy.
func TestBorder(t *testing.T) {
	type result struct {
		status int
		output string
	}
	emptied := result{fail, "settings is empty"}
	for _, c := range []struct {
		name, setup, arguments string
		overlay, copied        result
	}{
		{"absolute argument", "", `-- sed -i s/old/new/ "$PWD/settings"`, emptied, emptied},
		{"PWD and dots", "", sh("echo new >$PWD/../work/settings"), emptied, emptied},
		{"absolute link", `ln -s "$PWD/settings" link`, sh("echo new >link"), emptied, emptied},
		{"path within a file", "echo $PWD/settings >path", sh("echo new >$(cat path)"), emptied, result{inconclusive, "relative paths"}},
		{"link that leaves", "ln -s ../other/file link", sh("echo new >link"), result{fail, "~/other/file is empty"}, result{inconclusive, "other/file"}},
		{"script beside the folder", "echo '" + careful + "' >../other/save", "-- sh ../other/save", result{pass, "An overlay"}, result{pass, "cannot show"}},
		{"hard links", "ln settings twin", "--check 'cmp settings twin'" + sh("echo new >settings"), result{pass, ""}, result{pass, ""}},
		{"hard link in an allowed folder", "ln settings ../other/twin", "--allow ../other" + sh("echo x >../other/twin"), result{inconclusive, "changes no file"}, result{inconclusive, "twin"}},
		{"inherited descriptor", "", sh("echo x >&8") + " 8>>settings", result{inconclusive, ""}, result{inconclusive, ""}},
		{"check", "", "--check 'rm ~/other/file; true'" + sh(careful), result{pass, ""}, result{inconclusive, "unlink of"}},
		{"check of the original", "", "--check 'grep . ~/work/settings'" + sh("echo new >settings"), result{fail, "the check fails"}, result{inconclusive, "not its copy"}},
		{"only after a fault", "", "--fault disk_full" + sh(careful+" || echo x >~/other/file"), result{fail, "~/other/file is empty"}, result{inconclusive, "other/file"}},
		{"allowed original", "", "--allow . -- true", result{usage, "never changes"}, result{usage, "never changes"}},
		{"large folder", "truncate -s 1G big", sh(careful), result{pass, ""}, result{refused, "512 MiB"}},
		{"streams", "", sh(`set -e; for f in null stderr tty; do echo x >/dev/$f; done; echo x | cat; mkdir -p ~/other; rm -f ~/none
mkdir -p $XDG_CACHE_HOME/x $TMPDIR/x; ` + careful), result{pass, ""}, result{pass, ""}},
		{"io_uring", "", python("import ctypes as c; c.CDLL(None,use_errno=True).syscall(425,1,0); print('errno',c.get_errno())"), result{inconclusive, "errno 38"}, result{inconclusive, "errno 38"}},
	} {
		t.Run(c.name+" in an overlay", func(t *testing.T) { newHome(t, true, c.setup).sweep(c.overlay.status, c.arguments, c.overlay.output) })
		t.Run(c.name+" in a copy", func(t *testing.T) {
			newHome(t, true, c.setup).sweep(c.copied.status, "--no-overlay "+c.arguments, c.copied.output)
		})
	}
}

// inBothPlaces runs a test as an ordinary user, with the flag for each place.
func inBothPlaces(t *testing.T, setup string, test func(h home, flag string)) {
	t.Helper()
	for name, flag := range map[string]string{"overlay": "", "copy": "--no-overlay "} {
		t.Run(name, func(t *testing.T) { test(newHome(t, false, setup), flag) })
	}
}

func TestAllowedPathsReallyChange(t *testing.T) {
	inBothPlaces(t, "mkdir ../spool; touch ../spool/gone", func(h home, flag string) {
		script := "echo x >>~/log && mkdir -p ~/spool/a && echo y >~/spool/a/b && rm -f ~/spool/gone && " + careful
		h.sweep(pass, flag+"--allow ~/log --allow ~/spool"+sh(script), "really change")
		h.expect(pass, `[ $(grep -cx x log) -gt 20 ] && ! grep -avx x log && [ ! -e spool/gone ] && [ -e spool/a/b ]`)
	})
}

func TestMoveFromAnotherFileSystem(t *testing.T) {
	inBothPlaces(t, "", func(h home, flag string) {
		h.expect(fail, "cd work; TMPDIR=/dev/shm chaosctl crash-points --fault kill "+flag+sh("t=$(mktemp) && echo new >$t && mv $t settings"), "settings is missing")
	})
}

func TestResultsStayOutOfTheFolder(t *testing.T) {
	h := newHome(t, false, "")
	h.expect(pass, "cd work; HOME=$PWD chaosctl crash-points"+sh(careful)+` && [ "$(ls -A)" = settings ]`)
}

func TestNothingOutlivesSIGKILL(t *testing.T) {
	h := newHome(t, false, "mkfifo ../pid")
	before := h.state()
	cmd := h.shell("cd work; exec chaosctl crash-points" + sh(`setsid sh -c 'echo $$ >~/pid; while :; do echo x >~/work/settings; sleep 0.01; done'`))
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	pid, _ := strconv.Atoi(strings.TrimSpace(h.expect(pass, "timeout 60 cat pid")))
	writer, _ := procs.Identify(pid)
	cmd.Process.Signal(os.Kill)
	cmd.Wait()
	for deadline := time.Now().Add(time.Minute); writer.Lives() || h.state() != before; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("the writer lives: %v; files:\n%s", writer.Lives(), h.state())
		}
	}
}
