package container

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// connect gives the first process its standard streams. The files stay open until this process ends.
func (p process) connect(cmd *exec.Cmd) (err error) {
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	switch {
	case p.HasTerminal:
		terminal, err := p.openTerminal()
		if err != nil {
			return fmt.Errorf("create its terminal: %w", err)
		}
		cmd.Stdin = terminal
		cmd.Stdout = terminal
		cmd.Stderr = terminal
		cmd.SysProcAttr.Setctty = true
	case p.HasOpenInput:
		cmd.Stdin, err = endlessInput()
	}
	return err
}

// endlessInput returns a pipe that is its own writer, so that a read waits for ever.
func endlessInput() (*os.File, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	defer writer.Close()
	return openBlocking(fmt.Sprint("/proc/self/fd/", reader.Fd()))
}

func openBlocking(path string) (*os.File, error) {
	fd, err := unix.Open(path, unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	return os.NewFile(uintptr(fd), path), nil
}

// openTerminal returns the first terminal of the container. Its output goes to the log of the node.
func (p process) openTerminal() (terminal *os.File, err error) {
	err = inRoot("/dev/pts", func(dir string) error {
		master, err := openBlocking(dir + "/ptmx")
		if err != nil {
			return err
		}
		defer master.Close()
		if err := unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0); err != nil {
			return err
		}
		if terminal, err = openBlocking(dir + "/0"); err != nil {
			return err
		}
		return cmp.Or(keepLineEnds(terminal), bind(dir+"/0", "/dev/console").attach(), relay(master))
	})
	if err == nil && !p.HasOneUser {
		err = terminal.Chown(p.User.UID, -1)
	}
	return terminal, err
}

// keepLineEnds keeps carriage returns out of the log.
func keepLineEnds(terminal *os.File) error {
	modes, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS)
	if err != nil {
		return err
	}
	modes.Oflag &^= unix.ONLCR
	return unix.IoctlSetTermios(int(terminal.Fd()), unix.TCSETS, modes)
}

// relay copies the output of a terminal until the container ends. In the process group of the sandbox, no fault hits it.
func relay(master *os.File) error {
	const sandbox = 1
	cmd := exec.Command("cat")
	cmd.Dir = "/"
	cmd.Stdin = master
	cmd.Stdout = os.Stdout
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: sandbox}
	return cmd.Start()
}
