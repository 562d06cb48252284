package request

import (
	"context"
	"errors"
	"os/exec"
	"syscall"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/portguard"
)

// maxEnd is the number of bytes that captureEnd keeps.
const maxEnd = 64 << 10

// captureEnd runs a test tool where the clients run, and returns the end of its output. It ends the tool's children too.
func captureEnd(ctx context.Context, cmd *exec.Cmd, start func(*exec.Cmd) error) (Response, error) {
	if cmd.Err != nil {
		return Response{isUnseen: true}, cmd.Err
	}
	if err := portguard.Check(ctx); err != nil {
		return Response{isUnseen: true}, err
	}
	out := &outputEnd{}
	cmd.Stdout = out
	cmd.Stderr = out
	stop := func() bool { return false }
	// The tree includes children with a process group of their own, such as a browser, but only while their parent lives.
	killTreeAtEnd := func() { stop = context.AfterFunc(ctx, func() { procs.KillTrees(cmd.Process.Pid) }) }
	err := runAsClient(start, killTreeAtEnd)(context.WithoutCancel(ctx), cmd)
	stop()
	if cmd.Process == nil {
		return Response{isUnseen: true}, err
	}
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // usually none is left
	got := Response{Text: string(out.text), Code: cmd.ProcessState.ExitCode()}
	if ctx.Err() != nil {
		return got, context.Cause(ctx)
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && got.Code < 0 { // a signal has ended it
		return got, exit
	}
	return got, nil
}

// outputEnd keeps the last maxEnd bytes.
type outputEnd struct{ text []byte }

func (o *outputEnd) Write(text []byte) (int, error) {
	o.text = append(o.text, text...)
	o.text = o.text[max(0, len(o.text)-maxEnd):]
	return len(text), nil
}
