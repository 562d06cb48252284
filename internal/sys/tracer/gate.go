package tracer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

const gateProgram = "await-tracer"

// Gate delays one command until a tracer has attached to its process.
type Gate struct{ ours, theirs *os.File }

// NewGate returns a gate. The caller must close it.
func NewGate() (*Gate, error) {
	sockets, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	return &Gate{os.NewFile(uintptr(sockets[0]), "gate"), os.NewFile(uintptr(sockets[1]), "gate")}, nil
}

// Wrap makes a command wait at the gate.
func (g *Gate) Wrap(cmd *exec.Cmd) {
	const firstExtraFile = 3
	cmd.Args = append([]string{"chaosctl", gateProgram, strconv.Itoa(firstExtraFile + len(cmd.ExtraFiles)), cmd.Path}, cmd.Args...)
	cmd.Path, cmd.ExtraFiles = "/proc/self/exe", append(cmd.ExtraFiles, g.theirs)
}

// Await returns the process that waits at the gate. It returns false if ctx ends first.
func (g *Gate) Await(ctx context.Context) (pid int, ok bool) {
	defer context.AfterFunc(ctx, g.Open)()
	_, err := fmt.Fscanln(g.ours, &pid)
	return pid, err == nil
}

// Open lets the command run. It can be called again.
func (g *Gate) Open() { _ = g.ours.Close() }

// Close opens and releases the gate. The command must have started, or never start.
func (g *Gate) Close() {
	g.Open()
	_ = g.theirs.Close()
}

// awaitTracer replaces this process by a command once the gate is open.
func awaitTracer(_ context.Context, args []string, _ io.Reader, _ io.Writer) error {
	if len(args) < 3 {
		return errors.New("a socket and a command are needed")
	}
	descriptor, err := strconv.Atoi(args[0])
	if err != nil {
		return fmt.Errorf("socket: %w", err)
	}
	socket := os.NewFile(uintptr(descriptor), "gate")
	fmt.Fprintln(socket, os.Getpid())
	_, _ = io.Copy(io.Discard, socket) // an error also means that the gate is open
	_ = socket.Close()
	return os.NewSyscallError("exec "+args[1], syscall.Exec(args[1], args[2:], os.Environ()))
}
