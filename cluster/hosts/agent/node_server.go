package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent/supervisor"
	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/linux/hostcmd"
)

// onNode returns a handler for the node that an argument names.
func onNode[R any](s *server, do func(context.Context, *supervisor.Node, nodeCall) (R, error)) func(context.Context, nodeCall) (R, error) {
	return func(ctx context.Context, argument nodeCall) (none R, _ error) {
		s.mu.Lock()
		n := s.nodes[argument.Node]
		s.mu.Unlock()
		if n == nil {
			return none, fmt.Errorf("%w: %w", cluster.ErrClosed, os.ErrProcessDone)
		}
		return do(ctx, n, argument)
	}
}

// onRun is onNode for one run.
func onRun[R any](s *server, do func(*cluster.Process, nodeCall) (R, error)) func(context.Context, nodeCall) (R, error) {
	return onNode(s, func(_ context.Context, n *supervisor.Node, argument nodeCall) (none R, _ error) {
		if p := n.Process(); p != nil && p.PID() == argument.PID {
			return do(p, argument)
		}
		return none, os.ErrProcessDone
	})
}

func (s *server) handleNodes(h wire.Handlers) {
	opReserve.Handle(h, s.reserve)
	opSource.Handle(h, func(ctx context.Context, to netip.Addr) (netip.Addr, error) {
		return SourceTo(ctx, new(net.Dialer).DialContext, to)
	})
	opNewNode.Handle(h, s.newNode)
	opRunNode.Handle(h, onNode(s, func(ctx context.Context, n *supervisor.Node, c nodeCall) (cluster.Exit, error) {
		return n.Run(ctx, c.Command, func(pid int) { fmt.Fprint(wire.Output(ctx, 1), pid) }, wire.Output(ctx, 0))
	}))
	opRunBeside.Handle(h, onNode(s, func(ctx context.Context, n *supervisor.Node, c nodeCall) (hostcmd.Status, error) {
		return n.RunBeside(ctx, c.Command, wire.Output(ctx, 0), wire.Output(ctx, 1))
	}))
	opReady.Handle(h, onNode(s, func(_ context.Context, n *supervisor.Node, _ nodeCall) (wire.None, error) {
		n.MarkReady()
		return wire.None{}, nil
	}))
	opSignalNode.Handle(h, onRun(s, func(p *cluster.Process, r nodeCall) (wire.None, error) {
		return wire.None{}, p.Signal(r.Signal)
	}))
	opNodeThreads.Handle(h, onRun(s, func(p *cluster.Process, _ nodeCall) ([]byte, error) { return p.ThreadStates() }))
	opNodePIDs.Handle(h, onRun(s, func(p *cluster.Process, _ nodeCall) ([]int, error) { return p.PIDs() }))
	opNodePorts.Handle(h, onNode(s, func(_ context.Context, n *supervisor.Node, _ nodeCall) ([]Listener, error) { return n.Listeners(), nil }))
	opNodeUsage.Handle(h, onNode(s, func(ctx context.Context, n *supervisor.Node, _ nodeCall) (NodeUsage, error) {
		sample, _ := n.Sample(ctx) // a dead node uses nothing
		return NodeUsage{sample, filetree.DiskUsage(n.Config().Dir), isFull(s.journal.Dir)}, nil
	}))
	opRemoveNode.Handle(h, onNode(s, func(ctx context.Context, n *supervisor.Node, c nodeCall) (wire.None, error) {
		s.mu.Lock()
		delete(s.nodes, c.Node)
		s.mu.Unlock()
		return wire.None{}, n.Remove(ctx)
	}))
}

// minFreeBytes is the free space below which a disk counts as full: a server can no longer write a checkpoint.
const minFreeBytes = 1 << 20

func isFull(dir string) bool {
	var stat unix.Statfs_t
	return unix.Statfs(dir, &stat) == nil && (stat.Files > 0 && stat.Ffree == 0 || stat.Bavail*uint64(stat.Bsize) < minFreeBytes)
}

// reserve binds an abstract socket: it belongs to the host's network, as the ports of nodes do, and ends with the agent.
func (s *server) reserve(ctx context.Context, none wire.None) (wire.None, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "unix", "@chaosctl-lab")
	if errors.Is(err, syscall.EADDRINUSE) {
		return none, errors.New("another campaign runs there: wait for it, or end it with chaosctl heal --hosts")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reservation = listener
	return none, err
}

// SourceTo returns the address from which a network sends packets to a host. It sends none.
func SourceTo(ctx context.Context, dial func(ctx context.Context, network, address string) (net.Conn, error), to netip.Addr) (netip.Addr, error) {
	const discardPort = 9
	conn, err := dial(ctx, "udp", netip.AddrPortFrom(to, discardPort).String())
	if err != nil {
		errno, _ := errors.AsType[syscall.Errno](err)
		return netip.Addr{}, fmt.Errorf("no route to %v: %w", to, cmp.Or(errno, syscall.ENETUNREACH))
	}
	defer conn.Close()
	source, err := netip.ParseAddrPort(conn.LocalAddr().String())
	return source.Addr().Unmap(), err
}

func (s *server) newNode(_ context.Context, spec NodeSpec) (int, error) {
	number := int(s.numbers.Add(2)) // of two marks
	n, err := supervisor.New(supervisor.Options{
		Index: spec.Index, Dir: filepath.Join(s.workDir(), spec.Dir), Addresses: spec.Addresses, Starter: &s.starter,
		Mark: s.journal.Family.Member(number), CommandMark: s.journal.Family.Member(number - 1),
	})
	if err != nil {
		return 0, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nodes[number] = n
	return number, nil
}
