package container

import (
	"cmp"
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
)

// initArgument selects runInit.
const initArgument = "--init"

// initGate is the descriptor of the child of runInit that ends when the program may start.
const initGate = failurePipe + 1

// initCommand runs this executable from a read-only mount if it can, so that /proc/1/exe offers no way to change it.
func initCommand() *exec.Cmd {
	const mounted = bundle + "/init"
	cmd := cluster.Self(programName, initArgument)
	cmd.Env = append(os.Environ(), "GODEBUG=containermaxprocs=0") // or Go would keep files of the host's cgroups open
	path, err := os.Executable()
	err = cmp.Or(err, os.WriteFile(mounted, nil, 0o600), unix.Mount(path, mounted, "", unix.MS_BIND, ""))
	if err == nil && makeReadOnly(mounted) == nil && isThisExecutable(mounted) {
		cmd.Path = mounted
	}
	return cmd
}

// runInit is PID 1 of a container with Spec.Init. It starts the program, passes signals on to it, and reaps orphans. Its root folder
// changes with that of its child.
func runInit() error {
	var p process
	if err := readJSON(bundle+"/"+processFile, &p); err != nil {
		return err
	}
	const pendingSignals = 64
	signals := make(chan os.Signal, pendingSignals)
	signal.Notify(signals)
	failures := os.NewFile(failurePipe, "failures")
	gate, opener, err := os.Pipe()
	if err != nil {
		return err
	}
	cmd := cluster.Self(programName, firstArgument)
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.ExtraFiles = []*os.File{failures, gate}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Foreground: p.HasTerminal}
	if err := cmp.Or(os.Chdir("/"), cmd.Start()); err != nil {
		return err
	}
	_ = p.openInit() // otherwise it keeps rights that close its files in /proc to the container
	failures.Close()
	gate.Close()
	opener.Close()
	go forward(signals, cmd.Process)
	return reapUntil(cmd.Process.Pid)
}

// openInit gives init the user of the program and no more rights, because containers write to /proc/1/fd/1. It must then hold no
// file of the host that could be changed.
func (p process) openInit() error {
	var executable unix.Statfs_t
	if err := unix.Statfs("/proc/self/exe", &executable); err != nil || executable.Flags&unix.ST_RDONLY == 0 {
		return cmp.Or(err, os.ErrPermission)
	}
	if err := closeHostFiles(); err != nil {
		return err
	}
	if _, _, errno := syscall.AllThreadsSyscall6(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0, 0); errno != 0 { // as with cgo
		return errno
	}
	if err := p.changeUser(); err != nil {
		return err
	}
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	if p.User.UID == 0 && !slices.Contains(p.DroppedCapabilities, "KILL") { // the program may change its user
		sets[0] = unix.CapUserData{Effective: 1 << unix.CAP_KILL, Permitted: 1 << unix.CAP_KILL}
	}
	if _, _, errno := syscall.AllThreadsSyscall(unix.SYS_CAPSET, uintptr(unsafe.Pointer(&header)), uintptr(unsafe.Pointer(&sets)), 0); errno != 0 {
		return errno
	}
	return unix.Prctl(unix.PR_SET_DUMPABLE, 1, 0, 0, 0)
}

// closeHostFiles closes the descriptors with a path, such as the host's /dev/null, except the terminal of the container.
func closeHostFiles() error {
	entries, err := os.ReadDir("/proc/self/fd")
	for _, entry := range entries {
		path, _ := os.Readlink("/proc/self/fd/" + entry.Name()) // that of ReadDir is closed
		if filepath.IsAbs(path) && !strings.Contains(path, "/pts/") {
			fd, _ := strconv.Atoi(entry.Name()) // all names are numbers
			err = cmp.Or(err, unix.Close(fd))
		}
	}
	return err
}

func awaitInit() error {
	gate := os.NewFile(initGate, "gate")
	_, err := io.Copy(io.Discard, gate)
	return cmp.Or(err, gate.Close())
}

func forward(signals <-chan os.Signal, to *os.Process) {
	for s := range signals {
		if s != unix.SIGCHLD && s != unix.SIGURG { // Go preempts its threads with the latter
			_ = to.Signal(s) // it may have ended
		}
	}
}

// reapUntil reaps all children, and returns the exitStatus of one of them.
func reapUntil(pid int) error {
	for {
		var status syscall.WaitStatus
		ended, err := syscall.Wait4(-1, &status, 0, nil)
		if ended == pid {
			return statusOf(status)
		}
		if err != nil && !errors.Is(err, syscall.EINTR) {
			return err
		}
	}
}
