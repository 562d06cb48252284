package container

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"

	"golang.org/x/sys/unix"
)

// enter runs a command in a running container, and returns its exitStatus.
func (t Task) enter(pid int) error {
	var p process
	err := cmp.Or(readJSON(t.state(processFile), &p), unix.Unshare(unix.CLONE_FS), join(pid, "net", "ipc", "uts"))
	if t.Mode == Outer {
		err = cmp.Or(err, joinWithOwnProc(pid))
	} else {
		err = cmp.Or(err, join(pid, "pid", "mnt"))
	}
	if err != nil {
		return err
	}
	p.Args, p.Env = t.Args, lastValues(append(p.Env, assertionsVariable+"=")) // an SDK in the command would truncate the node's file
	p.HasTerminal = false
	path, err := p.assume()
	cmd := &exec.Cmd{Path: path, Err: err, Args: p.Args, Env: p.Env, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
	if err := cmd.Start(); err != nil {
		return err
	}
	return follow(cmd)
}

func join(pid int, namespaces ...string) error {
	for _, name := range namespaces {
		file, err := os.Open(fmt.Sprintf("/proc/%d/ns/%s", pid, name))
		if err != nil {
			return errNotRunning
		}
		if err := cmp.Or(unix.Setns(int(file.Fd()), 0), file.Close()); err != nil {
			return os.NewSyscallError("setns", err)
		}
	}
	return nil
}

// joinWithOwnProc joins a copy of the mounts of a container, with the /proc of the sandbox.
func joinWithOwnProc(pid int) error {
	proc, err := unix.OpenTree(unix.AT_FDCWD, "/proc", unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC)
	if err := cmp.Or(err, join(pid, "mnt"), unix.Unshare(unix.CLONE_NEWNS)); err != nil {
		return err
	}
	return cmp.Or(unix.MoveMount(proc, "", unix.AT_FDCWD, "/proc", unix.MOVE_MOUNT_F_EMPTY_PATH), makePrivate("/proc"), protectProc())
}
