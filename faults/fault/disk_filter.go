package fault

import (
	"context"
	"io"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/diskcalls"
)

// FilterCall lets the rules of a node's hook see a system call of package filecall. If the node has a Disk, a failed sync loses its
// data. With a simulated drive, rules also reach mmap, O_DSYNC, AIO and io_uring. It needs lab.LocalProcesses.
func (s Setup) FilterCall(node int, call string) {
	if s.Shared.filters == nil {
		s.Shared.filters = map[int]*callhook.Node{}
	}
	hook := s.Shared.filters[node]
	if hook == nil {
		hooks, _ := Once(s, callhook.Key{}, callhook.Builder(s.Cleanup)) // it cannot fail
		hook = hooks.Node(node, s.Nodes[node].Dir, s.Nodes[node].WrapCommand)
		s.Shared.filters[node] = hook
	}
	hook.Require(func() diskcalls.Drive { return s.Shared.simulatedDrive(node) }, call)
}

func (s *Shared) simulatedDrive(node int) diskcalls.Drive {
	if d := s.disks[node]; d != nil {
		return d.disk.Drive()
	}
	return nil
}

// FilterProgram returns the program that starts a node with a filter of its system calls.
func FilterProgram() cluster.Program {
	return cluster.Program{Name: diskcalls.Command, Main: func(_ context.Context, args []string, _ io.Reader, _ io.Writer) error {
		if len(args) > 0 && args[0] == "--" {
			args = args[1:]
		}
		return diskcalls.Exec(args)
	}}
}
