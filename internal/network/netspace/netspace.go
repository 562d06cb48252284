// Package netspace acts in the network namespace of another process, such as that of a container.
package netspace

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
)

const ownPath = "/proc/thread-self/ns/net"

// Namespace is an open network namespace. The zero value is that of the caller.
type Namespace struct {
	ID   string // unique on this host while the namespace exists
	file *os.File
}

func pathOf(pid int) string { return fmt.Sprintf("/proc/%d/ns/net", pid) }

// Of opens the namespace of a process. It returns os.ErrProcessDone if that has ended. The zero id stands for the caller.
func Of(id procs.ID) (Namespace, error) {
	if id.PID == 0 {
		return Namespace{}, nil
	}
	file, err := os.Open(pathOf(id.PID))
	if errors.Is(err, os.ErrNotExist) || !id.Lives() {
		err = os.ErrProcessDone
	}
	n := Namespace{file: file}
	if err == nil {
		n.ID, err = os.Readlink(fmt.Sprint("/proc/self/fd/", file.Fd()))
	}
	if own, _ := os.Readlink(ownPath); err != nil || n.ID == own {
		n.Close()
		return Namespace{}, err
	}
	return n, nil
}

// Find opens a namespace by its ID. It returns false if no process is left in it.
func Find(id string) (Namespace, bool) {
	if id == "" {
		return Namespace{}, true
	}
	for _, pid := range procs.All() {
		if target, _ := os.Readlink(pathOf(pid)); target == id {
			process, _ := procs.Identify(pid)
			n, _ := Of(process) // it may have ended
			if n.ID == id {
				return n, true
			}
			n.Close()
		}
	}
	return Namespace{}, false
}

// Do runs a function in the namespace. Its sockets and child processes stay there, but its goroutines do not begin there.
func (n Namespace) Do(job func() error) error {
	if n.file == nil {
		return job()
	}
	result := make(chan error)
	go func() { result <- n.visit(job) }()
	return <-result
}

// visit leaves its thread locked if that cannot return, so that it ends with the goroutine.
func (n Namespace) visit(job func() error) error {
	runtime.LockOSThread()
	home, err := os.Open(ownPath)
	if err != nil {
		return err
	}
	defer home.Close()
	if err := unix.Setns(int(n.file.Fd()), unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("enter the network of the container: %w", err)
	}
	err = job()
	if unix.Setns(int(home.Fd()), unix.CLONE_NEWNET) == nil {
		runtime.UnlockOSThread()
	}
	return err
}

// Starter returns a function like start whose commands run in the namespace.
func (n Namespace) Starter(start func(*exec.Cmd) error) func(*exec.Cmd) error {
	return func(cmd *exec.Cmd) error { return n.Do(func() error { return start(cmd) }) }
}

// Close lets the namespace end with its last process.
func (n Namespace) Close() { _ = n.file.Close() }
