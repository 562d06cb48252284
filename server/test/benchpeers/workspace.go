package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	psutil "github.com/shirou/gopsutil/v3/process"
)

// startTimeout is how long a server may take until it answers.
const startTimeout = 60 * time.Second

// removeWhenClosed removes a directory at the end of its input. Servers that were killed at that moment may
// still be writing, so it tries several times.
const removeWhenClosed = `cat >/dev/null; for i in 1 2 3 4 5; do rm -rf "$1" && exit; sleep 1; done`

// newDataDir returns a new directory and a function that removes it. A child process removes it, so that it
// disappears even if this process is killed.
func newDataDir(parent string) (dir string, remove func() error, err error) {
	if dir, err = os.MkdirTemp(parent, "benchpeers-"); err != nil {
		return "", nil, err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", nil, err
	}
	remover := exec.Command("sh", "-c", removeWhenClosed, "sh", dir)
	remover.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C must not reach it
	input, err := remover.StdinPipe()
	if err == nil {
		err = remover.Start()
	}
	if err != nil {
		return "", nil, errors.Join(err, os.RemoveAll(dir))
	}
	// PostgreSQL runs as another user and has its data below.
	if err := os.Chmod(dir, 0o711); err != nil {
		return "", nil, errors.Join(err, input.Close(), remover.Wait())
	}
	return dir, func() error { return errors.Join(input.Close(), remover.Wait()) }, nil
}

// workspace owns the servers of one system and their data.
type workspace struct {
	dir       string
	lastPort  int
	processes []*process
}

func newWorkspace(parent, name string) (*workspace, error) {
	dir, err := os.MkdirTemp(parent, name+"-")
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(dir, 0o711); err != nil {
		return nil, err
	}
	// Below 32768, where the kernel does not choose ports for others.
	return &workspace{dir: dir, lastPort: 10000 + rand.IntN(20000)}, nil
}

// close kills the servers and removes their data.
func (w *workspace) close() error {
	for _, p := range w.processes {
		p.kill()
	}
	return os.RemoveAll(w.dir)
}

// freePort returns a port that no other call returned and that nothing listens on.
func (w *workspace) freePort() int {
	for {
		w.lastPort++
		l, err := new(net.ListenConfig).Listen(context.Background(), "tcp", loopback(w.lastPort))
		if err == nil && l.Close() == nil {
			return w.lastPort
		}
	}
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

func (w *workspace) mkdir(name string) (string, error) {
	dir := filepath.Join(w.dir, name)
	return dir, os.MkdirAll(dir, 0o700)
}

// process is a running server.
type process struct {
	cmd    *exec.Cmd
	log    string // path of its output
	exited chan struct{}
}

// start starts a server that dies with this process. Its output goes to a file.
func (w *workspace) start(cmd *exec.Cmd) (*process, error) {
	log, err := os.CreateTemp(w.dir, filepath.Base(cmd.Path)+"-*.log")
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setpgid = true
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &process{cmd: cmd, log: log.Name(), exited: make(chan struct{})}
	go func() {
		defer close(p.exited)
		_ = cmd.Wait() // callers read the ProcessState
	}()
	w.processes = append(w.processes, p)
	return p, nil
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // fails if the process has exited
	<-p.exited
}

// cpuSeconds returns the processor time that the process has used, or 0 if it has exited.
func (p *process) cpuSeconds() float64 {
	running, err := psutil.NewProcess(int32(p.cmd.Process.Pid)) //nolint:gosec // process ids fit
	if err != nil {
		return 0
	}
	times, err := running.Times()
	if err != nil {
		return 0
	}
	return times.User + times.System
}

// waitUntilReady calls ready until it succeeds. It gives up if the server exits.
func (p *process) waitUntilReady(ctx context.Context, ready func() error) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		err := ready()
		if err == nil {
			return nil
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-p.exited:
			return fmt.Errorf("%s exited (%v): %s", filepath.Base(p.cmd.Path), p.cmd.ProcessState, p.lastOutput())
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready: %w: %w", filepath.Base(p.cmd.Path), context.Cause(ctx), err)
		}
	}
}

// lastOutput returns the end of the server's log.
func (p *process) lastOutput() string {
	const maxBytes = 1000
	f, err := os.Open(p.log)
	if err != nil {
		return err.Error()
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.Size() > maxBytes {
		_, _ = f.Seek(-maxBytes, io.SeekEnd) // at worst the whole log is shown
	}
	text, _ := io.ReadAll(f)
	return string(text)
}
