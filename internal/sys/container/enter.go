package container

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"syscall"

	"github.com/opencontainers/runtime-spec/specs-go"
	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/each"
	"chaosctl/internal/sys/memfile"
	"chaosctl/internal/sys/procs"
	"chaosctl/internal/sys/userenv"
)

// enter replaces this process by a command in a running container. It returns only if it fails.
func (t Task) enter(pid int) error {
	var p specs.Process
	if err := cmp.Or(readJSON(t.state(processFile), &p), join(pid, "net")); err != nil {
		return err
	}
	// An SDK in the command would truncate the assertions of the node.
	if p.Args, p.Env = t.Args, lastValues(append(p.Env, assertionsVariable+"=")); t.Mode == Outer {
		return enterOuter(pid, p)
	}
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	file, err := memfile.New("process", string(text))
	if err != nil {
		return err
	}
	defer file.Close()
	inherited, err := unix.Dup(int(file.Fd()))
	if err != nil {
		return err
	}
	return execRuntime(t.state("crun"), "exec", "--process", fmt.Sprint("/proc/self/fd/", inherited))
}

func join(pid int, namespace string) error {
	file, err := os.Open(fmt.Sprintf("/proc/%d/ns/%s", pid, namespace))
	if err != nil {
		return errNotRunning
	}
	defer file.Close()
	return os.NewSyscallError("setns", unix.Setns(int(file.Fd()), 0))
}

// enterOuter joins all namespaces but that of the process ids, which crun cannot leave out.
func enterOuter(pid int, p specs.Process) error {
	hasOneUser := procs.HasOneUser()
	proc, err := unix.OpenTree(unix.AT_FDCWD, "/proc", unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC)
	if err = cmp.Or(err, unix.Unshare(unix.CLONE_FS), join(pid, "ipc"), join(pid, "uts"), join(pid, "mnt"), unix.Unshare(unix.CLONE_NEWNS)); err != nil {
		return err
	}
	const flags = unix.MS_BIND | unix.MS_REMOUNT | unix.MS_RDONLY | unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC
	err = cmp.Or(unix.MoveMount(proc, "", unix.AT_FDCWD, "/proc", unix.MOVE_MOUNT_F_EMPTY_PATH), unix.Mount("", "/proc", "", flags, ""), unix.Chdir(p.Cwd))
	for number := range uintptr(unix.CAP_LAST_CAP + 1) {
		if capabilities()[number] == "" && isAvailable(number) {
			err = cmp.Or(err, unix.Prctl(unix.PR_CAPBSET_DROP, number, 0, 0, 0))
		}
	}
	if !hasOneUser {
		groups := each.Map(p.User.AdditionalGids, func(id uint32) int { return int(id) })
		err = cmp.Or(err, syscall.Setgroups(groups), syscall.Setgid(int(p.User.GID)), syscall.Setuid(int(p.User.UID)))
	}
	path, missing := procs.LookPath(p.Args[0], userenv.Environment(p.Env).Get("PATH"))
	if err = cmp.Or(err, missing); err != nil {
		return err
	}
	return os.NewSyscallError("exec "+path, syscall.Exec(path, p.Args, p.Env))
}
