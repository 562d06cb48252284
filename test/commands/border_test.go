package commands

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/sys/procs"
)

// TestChangesOutsideAreStopped gives each way a file of its own, which the result must name.
func TestChangesOutsideAreStopped(t *testing.T) {
	ways := []string{
		"echo x >$f", "echo x >>$f", "echo x >$f.new", "rm -f $f", "mv $f here", "mv -f settings $f", "ln $f hard", "mkdir $f.d", "mkfifo $f.p",
		"ln -s $f soft; echo x >soft", "ln -s $f.new dangling; echo x >dangling", "chmod 600 $f", "touch -c $f", "touch -h $f.link",
		"exec 7<$f; echo x >/proc/self/fd/7", "echo x <$f >/dev/stdin",
		`python3 -Sc "import os; os.fchmod(os.open('$f',0),0)"`,
		`python3 -Sc "import os,mmap; mmap.mmap(os.open('$f',2),0)[0]=0"`,
		`python3 -Sc "import socket; socket.socket(socket.AF_UNIX).bind('$f.s')"`,
		"setsid sh -c \"sleep 0.1; echo x >$f\" &",
	}
	for _, c := range []struct {
		folder, flags string
		staysRoot     bool
	}{{"~/work", "--allow ~", true}, {"~/work", "", false}, {"../other", "", true}} {
		t.Run(c.folder, func(t *testing.T) {
			var setup, script string
			var names []string
			for i, way := range ways {
				file := fmt.Sprintf("f=%s/way%02d; ", c.folder, i)
				setup += file + "echo old >$f; ln -s nowhere $f.link\n"
				script += file + way + "\n"
				names = append(names, fmt.Sprintf("/way%02d", i))
			}
			newHome(t, c.staysRoot, setup).sweep(inconclusive, c.flags+sh(script), names...)
		})
	}
}

func TestBorder(t *testing.T) {
	for _, c := range []struct {
		name, setup, arguments string
		status                 int
		output                 string
	}{
		{"absolute argument", "", `-- sed -i s/old/new/ "$PWD/settings"`, fail, "settings is empty"},
		{"PWD and dots", "", sh("echo new >$PWD/../work/settings"), fail, "settings is empty"},
		{"absolute link", `ln -s "$PWD/settings" link`, sh("echo new >link"), fail, "settings is empty"},
		{"link that leaves", "ln -s ../other/file link", sh("echo new >link"), inconclusive, "other/file"},
		{"script beside the folder", "echo '" + careful + "' >../other/save", "-- sh ../other/save", pass, ""},
		{"hard link in an allowed folder", "ln settings ../other/twin", "--allow ../other" + sh("echo x >../other/twin"), inconclusive, "twin"},
		{"inherited descriptor", "", sh("echo x >&8") + " 8>>settings", inconclusive, ""},
		{"check", "", "--check 'rm ~/work/settings; true'" + sh(careful), inconclusive, "unlink of"},
		{"only after a fault", "", "--fault disk_full" + sh(careful+" || echo x >~/other/file || rm settings"), inconclusive, "other/file"},
		{"allowed", "", "--allow ~/log" + sh("echo x >>~/log && "+careful), pass, "really change"},
		{"allowed original", "", "--allow . -- true", usage, "never changes"},
		{"streams", "", sh(`set -e; for f in null stderr tty; do echo x >/dev/$f; done; echo x | cat; mkdir -p ~/other; rm -f ~/none
mkdir $XDG_CACHE_HOME/x; ` + careful), pass, ""},
		{"io_uring", "", python("import ctypes as c; c.CDLL(None,use_errno=True).syscall(425,1,0); print('errno',c.get_errno())"), inconclusive, "errno 38"},
	} {
		t.Run(c.name, func(t *testing.T) { newHome(t, true, c.setup).sweep(c.status, c.arguments, c.output) })
	}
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
