package custom

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/textfile"
	"chaosctl/internal/sys/container"
)

// command returns a command without a folder and an environment. Mistakes are in its Err.
func (d *Definition) command(text string, v variables) *exec.Cmd {
	words, err := d.words(text, v)
	if err != nil {
		return &exec.Cmd{Err: err}
	}
	cmd := exec.Command(words[0], words[1:]...)
	if cmd.Err == nil {
		cmd.Err = textfile.CheckScript(cmd.Path)
	}
	return cmd
}

// nodeCommand returns a command with the folder and the environment of a node.
func (d *Definition) nodeCommand(text string, v variables) *exec.Cmd {
	if d.hasImage(v.Node) {
		return d.containerCommand(container.Step, text, v)
	}
	cmd := d.command(text, v)
	if v.isRemote && len(cmd.Args) > 0 {
		cmd.Err = nil // the program and its interpreter must be on the other host
	}
	if all, err := words(text, v); err == nil && d.isRemote(v.Node) { // its host looks for the program
		cmd = &exec.Cmd{Path: all[0], Args: all}
	}
	env, err := d.environment(v)
	if d.Attach == nil {
		env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + v.Dir, "TMPDIR=" + v.Dir, "PYTHONUNBUFFERED=1"}, env...)
	}
	cmd.Dir, cmd.Env, cmd.Err = v.Dir, env, errors.Join(cmd.Err, err)
	return cmd
}

// environment returns the variables under env.
func (d *Definition) environment(v variables) (env []string, err error) {
	node, _ := d.node(v.Node)
	for name, text := range node.Env {
		value, expandErr := expand(text, v)
		env, err = append(env, name+"="+value), errors.Join(err, expandErr)
	}
	return env, err
}

// capture runs a command and returns its exit code and output. It ends a command that writes more than the limit to stdout or stderr.
func capture(ctx context.Context, cmd *exec.Cmd, limit int, run cluster.RunFunc) (answer, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stdout, stderr := &output{limit: limit, end: cancel}, &output{limit: bounded.MaxAnswer, end: cancel}
	cmd.Stdout, cmd.Stderr = stdout, stderr
	if cmd.Err != nil {
		return answer{unseen: true}, cmd.Err
	}
	err := run(ctx, cmd)
	if ctx.Err() != nil {
		if stdout.pieces = nil; stdout.size > bounded.MaxAnswer {
			runtime.GC() // a shard collects rarely, and the command is repeated
		}
		return answer{stderr: stderr.String(), unseen: cmd.Process == nil}, context.Cause(ctx)
	}
	got := answer{text: stdout.String(), stderr: stderr.String()}
	if exit, ok := errors.AsType[exitError](err); ok {
		if got.code = exit.ExitCode(); got.code >= 0 { // otherwise a signal has ended it
			err = nil
		}
	} else if err != nil {
		got.unseen = cmd.Process == nil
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
	if o.size += len(text); o.size > o.limit {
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
func runAsClient(sent func()) cluster.RunFunc {
	return func(ctx context.Context, cmd *exec.Cmd) error {
		runtime.LockOSThread() // Pdeathsig follows the thread that starts the child, so no other goroutine may end it
		defer runtime.UnlockOSThread()
		cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}, askTimeout
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := cmd.Start(); err != nil {
			return err
		}
		defer context.AfterFunc(ctx, func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) })()
		if sent != nil {
			sent()
		}
		return cmd.Wait()
	}
}
