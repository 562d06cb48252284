package plainlab

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/confine"
	"chaosctl/internal/linux/procs"
)

// markOf returns the mark of a node's processes. Clients have that of the family itself.
func markOf(family procs.Mark, node int) procs.Mark { return family.Member(node + 1) }

// machine tells the processes of nodes apart by their marks.
type machine struct {
	endpoints []endpoint
	family    procs.Mark
	starter   procs.Starter
	owners    []atomic.Pointer[func(pid int) bool] // by node
}

func newMachine(endpoints []endpoint, family procs.Mark) *machine {
	return &machine{
		endpoints: endpoints,
		family:    family,
		owners:    make([]atomic.Pointer[func(int) bool], len(endpoints)),
	}
}

func (m *machine) Address(node int) string { return m.endpoints[node].String() }

// HostPID has nothing to translate.
func (m *machine) HostPID(int) (int, error) { return 0, errors.ErrUnsupported }

// confinedMachine is the sandboxlab.Machine of one cluster.
type confinedMachine struct {
	*machine
	confinement *confine.Cluster
}

// Start gives the first process of a node a session in place of its process group: see Owns.
func (m confinedMachine) Start(ctx context.Context, node int, cmd *exec.Cmd) error {
	mark := markOf(m.family, node)
	if a := cmd.SysProcAttr; a != nil && a.Setpgid {
		a.Setpgid = false
		a.Setsid = true
		m.owners[node].Store(new(mark.Owner()))
	}
	return m.confinement.Run(ctx, cmd, func() error { return m.starter.Start(cmd, mark) })
}

// Owns leaves out the session of this process. It has the steps of nodes, and clients, which inherit the mark of a node that starts
// at the same moment.
func (m *machine) Owns(node, pid int) bool {
	isMarked := m.owners[node].Load()
	return isMarked != nil && (*isMarked)(pid) && !isInOwnSession(pid)
}

// isInOwnSession also reports true for a process that has ended.
func isInOwnSession(pid int) bool {
	own, _ := unix.Getsid(0) // it cannot fail
	session, err := unix.Getsid(pid)
	return err != nil || session == own
}

// nodeOf returns the node whose mark a process has, or noNode. This process has that of a node while it starts one.
func (m *machine) nodeOf(pid int) int {
	if pid == os.Getpid() || !m.family.InFamily(pid) {
		return noNode
	}
	for node := range m.endpoints {
		if markOf(m.family, node).IsOn(pid) {
			return node
		}
	}
	return noNode
}
