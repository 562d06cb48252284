package request

import (
	"bytes"
	"context"
	"errors"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe/internal/expand"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/portguard"
)

// pipeDelay is how long the children of a command that has ended may keep its output open.
const pipeDelay = time.Second

// RunCommand runs a command that no description spells out, such as the health check of an image. It is judged like a step of setup.
func RunCommand(ctx context.Context, cmd *exec.Cmd, run cluster.RunFunc) error {
	t := Transport{NodeCommand: func(string, expand.Variables) *exec.Cmd { return cmd }}
	return Compile(Setup, "", Spec{Command: "prepared"}, Defaults{}).Do(ctx, t, Call{Run: run}).Err()
}

// capture runs a command and returns its exit code and output. It ends a command that writes more than the limit to stdout or stderr.
func capture(ctx context.Context, cmd *exec.Cmd, limit int, run cluster.RunFunc) (Response, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stdout := &output{limit: limit, end: cancel}
	stderr := &output{limit: bounded.MaxAnswer, end: cancel}
	cmd.Stdout, cmd.Stderr = stdout, stderr
	if cmd.Err != nil {
		return Response{isUnseen: true}, cmd.Err
	}
	if err := portguard.Check(ctx); err != nil {
		return Response{isUnseen: true}, err
	}
	err := run(ctx, cmd)
	if ctx.Err() != nil {
		stdout.pieces = nil
		if stdout.size > bounded.MaxAnswer {
			runtime.GC() // a shard collects rarely, and the command is repeated
		}
		return Response{Stderr: stderr.String(), isUnseen: cmd.Process == nil}, context.Cause(ctx)
	}
	got := Response{Text: stdout.String(), Stderr: stderr.String()}
	if exit, ok := errors.AsType[exitError](err); ok {
		got.Code = exit.ExitCode()
		if got.Code >= 0 { // otherwise a signal has ended it
			err = nil
		}
	} else if err != nil {
		got.isUnseen = cmd.Process == nil
	}
	return got, err
}

// exitError is an *exec.ExitError, or the like of a command on another host.
type exitError interface {
	error
	ExitCode() int
}

// output collects what a command writes, in pieces, because a growing buffer would need a multiple of the limit.
type output struct {
	limit, size int
	pieces      [][]byte
	end         context.CancelCauseFunc
}

func (o *output) Write(text []byte) (int, error) {
	o.size += len(text)
	if o.size > o.limit {
		err := &cluster.LimitError{What: "the output of the command", Limit: o.limit}
		o.pieces = nil
		o.end(err)
		return 0, err
	}
	o.pieces = append(o.pieces, bytes.Clone(text))
	return len(text), nil
}

func (o *output) String() string { return string(bytes.Join(o.pieces, nil)) }

// runAsClient returns a function that runs commands in the network of the clients. It calls sent, unless that is nil, after the start.
func runAsClient(start func(*exec.Cmd) error, sent func()) cluster.RunFunc {
	return func(ctx context.Context, cmd *exec.Cmd) error {
		defer procs.Tie(cmd)()
		cmd.SysProcAttr.Setpgid = true
		cmd.WaitDelay = pipeDelay
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := start(cmd); err != nil {
			return err
		}
		defer context.AfterFunc(ctx, func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) })()
		if sent != nil {
			sent()
		}
		return cmd.Wait()
	}
}
