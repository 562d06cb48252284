package up

import (
	"context"
	"os"
	"os/exec"
	"syscall"

	"chaosctl/internal/stdlib/each"
)

// signalStatus plus the number of a signal is the exit status that a shell reports for it.
const signalStatus = 128

// command is the user's command on its way to the child. It has bytes, because JSON would replace those of a string that are not UTF-8.
type command struct {
	Path, Dir   []byte
	Args, Env   [][]byte
	HasTerminal bool
}

func newCommand(o Options, hasTerminal bool) command {
	toBytes := func(text string) []byte { return []byte(text) }
	return command{
		Path: toBytes(o.Path), Dir: toBytes(o.Dir), Args: each.Map(o.Args, toBytes), Env: each.Map(o.Env, toBytes),
		HasTerminal: hasTerminal,
	}
}

func (c command) build(streams [3]*os.File) *exec.Cmd {
	toString := func(text []byte) string { return string(text) }
	return &exec.Cmd{
		Path: toString(c.Path), Dir: toString(c.Dir), Args: each.Map(c.Args, toString), Env: each.Map(c.Env, toString),
		Stdin: streams[0], Stdout: streams[1], Stderr: streams[2],
		SysProcAttr: &syscall.SysProcAttr{Setsid: true, Setctty: c.HasTerminal},
	}
}

// awaitCommand sends signals to the process group of a command until it ends. The end of ctx kills it.
func awaitCommand(ctx context.Context, cmd *exec.Cmd, signals <-chan syscall.Signal) (status int, hasEnded bool) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = cmd.Wait() // ProcessState has the result
	}()
	for {
		select {
		case signal := <-signals:
			_ = syscall.Kill(-cmd.Process.Pid, signal) // it may have just ended
		case <-ctx.Done():
			_ = cmd.Process.Kill() // its children end with the sandbox
			return 0, false
		case <-ended:
			return statusOf(cmd.ProcessState)
		}
	}
}

func statusOf(state *os.ProcessState) (status int, isKnown bool) {
	if state == nil {
		return 0, false
	}
	if exit := state.Sys().(syscall.WaitStatus); exit.Signaled() {
		return signalStatus + int(exit.Signal()), true
	}
	return state.ExitCode(), true
}
