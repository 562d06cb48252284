package runner

import (
	"context"
	"io"

	"chaosctl/cluster/sandbox"
	"chaosctl/faults"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/catalog"
	"chaosctl/internal/sys/child"
	"chaosctl/internal/sys/programs"
	"chaosctl/internal/tools/crashpoints"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
)

// ShardCommand is the first argument of a child process that calls ServeShard.
const ShardCommand = runner.ShardProgram

// SandboxLauncher runs shards as child processes in namespaces that end with them.
type SandboxLauncher struct {
	Executable string            // chaosctl
	Heal       *cycle.HealSignal // heals the active faults of all shards; may be nil
}

// Launch implements Launcher.
func (l SandboxLauncher) Launch(ctx context.Context, s Shard, stop <-chan struct{}) (<-chan event.Event, error) {
	return runner.ChildLauncher{Executable: l.Executable, Sandboxed: true, Heal: l.Heal}.Launch(ctx, runner.Shard{
		Campaign: s.Campaign.settings(), Dir: s.Dir, Index: s.Index, Fault: textOf(s.Fault),
		Label: s.Label, First: s.First, Last: s.Last, SeedLoss: s.SeedLoss,
	}, stop)
}

// ServeShard runs in the sandbox process. It reads a Shard from in and writes events to out. It
// stops in good order at the end of in or ctx.
func ServeShard(ctx context.Context, in io.Reader, out io.Writer) error {
	plan := func(c runner.Campaign) (*runner.Plan, error) { return catalog.Plan(catalog.Builtin(), c) }
	return runner.ServeShards(plan, crashpoints.RunCycle).Main(programs.With(ctx, faults.FilterCommand), nil, in, out)
}

// Child is a chaosctl process in its own sandbox that reads its task from stdin and writes events
// to stdout.
type Child = child.Child

// StartChild starts a hidden command of chaosctl in a sandbox and sends it a task. Closing stop
// asks the child to end in good order, by closing its stdin. The end of ctx kills it.
func StartChild(ctx context.Context, executable, command string, task any, stop <-chan struct{}) (*Child, error) {
	return child.Start(ctx, child.Options{Executable: executable, Program: command, Sandboxed: true, Stop: stop}, task)
}

// ServeTask runs in the sandbox process. It reads a task from in and runs it in a sandbox. The task stops in good order at the end of
// in or ctx. Its events go to out.
func ServeTask[Task any](ctx context.Context, in io.Reader, out io.Writer, run func(context.Context, Task, func(event.Event) error) error) error {
	return child.Serve(ctx, in, out, func(ctx context.Context, t Task, parent *child.Parent) error {
		if err := sandbox.Enter(); err != nil {
			return err
		}
		return run(ctx, t, parent.Emit)
	})
}

// SearchPath adds the sbin folders to a PATH.
func SearchPath(path string) string { return child.SearchPath(path) }
