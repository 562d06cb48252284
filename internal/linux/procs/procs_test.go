package procs_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startScript returns once a script has printed a pid. Its output ends when all of its processes have.
func startScript(t *testing.T, script string, env ...string) (root, printed int, output io.Reader) {
	t.Helper()
	cmd := exec.Command("sh", "-c", script)
	cmd.Env = append(cmd.Environ(), env...)
	output, err := cmd.StdoutPipe()
	must(t, errors.Join(err, cmd.Start()))
	t.Cleanup(func() { _, _ = procs.KillTrees(cmd.Process.Pid), cmd.Wait() })
	_, err = fmt.Fscanln(output, &printed)
	must(t, err)
	return cmd.Process.Pid, printed, output
}

func TestStatOfAZombieWithAnOddName(t *testing.T) {
	pid, _, _ := startScript(t, `printf 'a) R (b' >/proc/self/comm; echo 0; exit 3`)
	for unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil) == unix.EINTR {
	}
	s, err := procs.ReadStat(pid)
	if err != nil || s.PID != pid || s.Parent != os.Getpid() || !s.HasEnded() || s.Exit.ExitStatus() != 3 {
		t.Errorf("got %+v, %v", s, err)
	}
	if states, err := procs.ThreadStates(pid); len(states) > 0 || err != nil || procs.InTree(pid, pid) {
		t.Errorf("it seems to live, with the threads %q: %v", states, err)
	}
}

func TestKillTreesEndsAProcessThatForks(t *testing.T) {
	other := sleeper(t)
	root, child, output := startScript(t, `setsid sleep 600 & echo $!; for i in $(seq 50); do sleep 600 & done; wait`)
	if !procs.InTree(root, child) || procs.InTree(root, other) {
		t.Error("InTree must accept the child, and no other process")
	}
	procs.KillTrees(root)
	_, err := io.ReadAll(output)
	if _, lives := procs.Identify(other); err != nil || !lives {
		t.Errorf("the other process lives: %v, error %v", lives, err)
	}
}

func TestKillAllIncludesDescendantsThatDoNotMatch(t *testing.T) {
	mark := "MARK=" + t.TempDir()
	other, _, _ := startScript(t, `echo 0; exec sleep 600`, mark+"x")
	root, child, _ := startScript(t, `env -u MARK sh -c 'echo $$; exec sleep 600' & wait`, mark)
	killed, err := procs.KillAll(time.Minute, func(pid int) bool { return procs.HasVariable(pid, mark) })
	if left := procs.PIDsOf(procs.Trees([]int{root, child, other})); killed != 2 || err != nil || !slices.Equal(left, []int{other}) {
		t.Errorf("killed %d and left %v with the error %v, want 2 and only %d", killed, left, err, other)
	}
}

func TestSockets(t *testing.T) {
	self, _ := procs.Identify(os.Getpid())
	pidfd, err := unix.PidfdOpen(self.PID, 0)
	must(t, err)
	defer unix.Close(pidfd)
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	address := netip.MustParseAddrPort(listener.Addr().String())
	conn, err := net.Dial("tcp4", address.String())
	must(t, err)
	defer conn.Close()
	if got := procs.ListenersOf([]int{self.PID}); len(got) != 1 || got[0].Address != address || !procs.ListensOnTCP(self.PID, pidfd) {
		t.Errorf("listeners %v, want %v", got, address)
	}
	socket := procs.Socket{LocalPort: conn.LocalAddr().(*net.TCPAddr).AddrPort().Port(), Remote: address}
	if owners := procs.SocketOwners(map[int][]procs.ID{7: {self}}); owners[socket] != 7 {
		t.Errorf("owners %v lack %v", owners, socket)
	}
	if must(t, listener.Close()); procs.ListensOnTCP(self.PID, pidfd) {
		t.Error("a connection counts as a listener")
	}
}

func TestThread(t *testing.T) {
	var first, later int
	thread := procs.NewThread(func() { first = unix.Gettid() }, os.ErrClosed)
	job := func() error { later = unix.Gettid(); return io.EOF }
	if err := thread.Do(t.Context(), job); !errors.Is(err, io.EOF) || first != later {
		t.Errorf("threads %d and %d, error %v", first, later, err)
	}
	thread.Close()
	if err := thread.Do(t.Context(), job); !errors.Is(err, os.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}

func TestStartTied(t *testing.T) {
	for program, want := range map[string]error{"true": nil, "/no/such": os.ErrNotExist} {
		cmd, ended := exec.Command(program), make(chan struct{})
		err := procs.StartTied(cmd, ended)
		if <-ended; !errors.Is(err, want) || cmd.SysProcAttr.Pdeathsig != unix.SIGKILL || err == nil && !cmd.ProcessState.Success() {
			t.Errorf("%s: %v, %v", program, cmd.ProcessState, err)
		}
	}
}

func sleeper(t *testing.T) int {
	t.Helper()
	cmd := exec.Command("sleep", "600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	return cmd.Process.Pid
}
