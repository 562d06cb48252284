// Package resource has the faults that deny nodes CPU time, memory or file descriptors.
package resource

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/faults/fault"
	"chaosctl/internal/linux/cgroup"
)

const enterProgram = "enter-cgroup"

func cgroupPrograms() []cluster.Program {
	return []cluster.Program{{Name: enterProgram, Main: enter}, {Name: cgroup.SweepProgram, Main: sweep}}
}

func cgroupNeeds(more ...lab.Capability) fault.Needs {
	return fault.Needs{Lab: append(more, lab.LocalProcesses), Janitor: cgroup.SweepProgram}
}

func checkCgroups(ctx context.Context, host lab.Host, c cgroup.Controller, limit feature.Feature) error {
	parent, err := cgroup.Parent(cgroup.Self, c)
	if err == nil {
		err = host.OpenDevice(parent.Dir + "/cgroup.procs")
	}
	if err != nil {
		return &fault.UnsupportedError{Reason: err.Error(), Remedy: cgroup.Remedy()}
	}
	return feature.Require(ctx, host, limit)
}

// nodeGroup is the cgroup of a node. Its limits also hold for later runs.
type nodeGroup struct {
	*cgroup.Owned
	starts atomic.Int64
}

// Keys of fault.Once. In version 2, all controllers have the same parent.
type (
	parentKey cgroup.Controller
	groupKey  struct {
		parent string
		node   int
	}
)

// prepareGroups has the nodes that a fault may choose start in cgroups of their own. Memory stays charged to the group in which it
// was allocated, so a process cannot be moved later.
func prepareGroups(s fault.Setup, choice fault.NodeChoice, c cgroup.Controller) ([]*nodeGroup, error) {
	parent, err := fault.Once(s, parentKey(c), func() (cgroup.Group, error) { return cgroup.Parent(cgroup.Self, c) })
	groups := make([]*nodeGroup, len(s.Nodes))
	for i, n := range s.Nodes {
		if err == nil && choice.CanBe(i) {
			groups[i], err = fault.Once(s, groupKey{parent.Dir, i}, func() (*nodeGroup, error) { return createGroup(s, n, parent) })
		}
	}
	return groups, err
}

func createGroup(s fault.Setup, n fault.NodeSetup, parent cgroup.Group) (*nodeGroup, error) {
	owned, err := parent.Create(cgroup.NameOfNode(n.Dir))
	if err != nil {
		return nil, err
	}
	s.Cleanup(owned.Remove)
	entry, err := owned.OpenEntry()
	if err != nil {
		return nil, err
	}
	s.Cleanup(func(context.Context) error { return entry.Close() })
	group := &nodeGroup{Owned: owned}
	n.WrapCommand(func(cmd *exec.Cmd) error {
		const firstExtraFile = 3
		file := strconv.Itoa(firstExtraFile + len(cmd.ExtraFiles))
		wrapper := cluster.Self(enterProgram, append([]string{file, cmd.Path}, cmd.Args...)...)
		cmd.Path, cmd.Args, cmd.ExtraFiles = wrapper.Path, wrapper.Args, append(cmd.ExtraFiles, entry)
		group.starts.Add(1)
		return cmd.Err
	})
	return group, nil
}

// enter joins a cgroup and becomes the node. It inherits the open file, because the user of the node may not be able to open it.
func enter(_ context.Context, args []string, _ io.Reader, _ io.Writer) error {
	if len(args) < 3 {
		return errors.New("a file descriptor and a command are needed")
	}
	file, err := strconv.Atoi(args[0])
	if err == nil {
		_, err = syscall.Write(file, []byte("0"))
	}
	if err != nil {
		return fmt.Errorf("enter the cgroup of the node: %w", err)
	}
	syscall.CloseOnExec(file)
	return fmt.Errorf("start %s: %w", args[1], syscall.Exec(args[1], args[2:], os.Environ()))
}

// sweep removes the cgroups of sandboxes that have ended without doing that.
func sweep(ctx context.Context, _ []string, _ io.Reader, _ io.Writer) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), fault.HealTimeout)
	defer cancel()
	var errs []error
	for _, c := range []cgroup.Controller{cgroup.CPU, cgroup.Memory, cgroup.PIDs} {
		if parent, err := cgroup.Parent(cgroup.Self, c); err == nil { // else no fault has created any
			errs = append(errs, parent.Sweep(ctx))
		}
	}
	return errors.Join(errs...)
}

// selectGroup chooses a node, which may be down.
func selectGroup(t fault.Target, choice fault.NodeChoice, groups []*nodeGroup) (fault.Node, *nodeGroup, error) {
	n, err := choice.Select(t)
	if err != nil {
		return n, nil, err
	}
	if n.Number >= len(groups) || groups[n.Number] == nil {
		return n, nil, errors.New("it was not prepared")
	}
	return n, groups[n.Number], nil
}

// repeat calls a function at intervals. The function stop returns after the last call.
func repeat(interval time.Duration, do func()) (stop func()) {
	quit := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for ticks := time.Tick(interval); ; {
			select {
			case <-ticks:
				do()
			case <-quit:
				return
			}
		}
	})
	return sync.OnceFunc(func() { close(quit); running.Wait() })
}

func mayExitParam(value, help string) fault.Param {
	return fault.Param{Name: "may_exit", Default: value, Range: "true or false", Help: help}
}
