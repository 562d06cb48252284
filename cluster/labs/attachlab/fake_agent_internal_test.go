package attachlab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"

	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/cluster/hosts/daemon"
	"chaosctl/internal/linux/hostcmd"
)

const (
	clientPort = 80
	peerPort   = 81 // only the sockets of a node show it
	logText    = "panic: on purpose\n"
)

var errInjected = errors.New("injected failure")

// call identifies one call to an agent. Each operation has its own numbers, because goroutines call different ones in any order.
type call struct {
	op     string
	number int
}

// failure says which call of a fake agent fails, and how.
type failure struct {
	call
	breaksConnection bool // otherwise the agent returns an error, and goes on
}

// hostState is what faults change on a host with one node.
type hostState struct {
	process  agent.ProcessID // zero while the node is down
	isFrozen bool
	effects  int
	topology agent.Topology // of the latest effect
	claims   []string
	calls    []call

	wasUnguarded bool // the node was ended without a journal entry that starts it
}

// fakeAgent serves the protocol of an agent from memory.
type fakeAgent struct {
	address  netip.Addr
	failure  failure
	conn     net.Conn
	handlers wire.Handlers

	mu      sync.Mutex // guards the fields below
	state   hostState
	counts  map[string]int // by operation
	journal map[string]agent.Undo
}

func newFakeAgent(address string, fails failure) *fakeAgent {
	f := &fakeAgent{
		address: netip.MustParseAddr(address), failure: fails, handlers: wire.Handlers{},
		state: hostState{process: agent.ProcessID{PID: 100}}, counts: map[string]int{}, journal: map[string]agent.Undo{},
	}
	f.handleSession()
	f.handleService()
	f.handleProcesses()
	f.handleNetwork()
	return f
}

func (f *fakeAgent) connect(ctx context.Context) (*agent.Agent, error) {
	var ours net.Conn
	ours, f.conn = net.Pipe()
	go wire.Serve(context.WithoutCancel(ctx), f.conn, f.conn, f.handlers, func() {}) // synctest reports a session that stays open
	return agent.Over(ctx, f.address.String(), ours, agent.Options{})
}

func (f *fakeAgent) snapshot() hostState {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state
}

// handle adds an operation that can fail. Its function runs with mu held.
func handle[A, R any](f *fakeAgent, op string, do func(context.Context, A) (R, error)) {
	wire.Op[A, R](op).Handle(f.handlers, func(ctx context.Context, argument A) (none R, _ error) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.counts[op]++
		this := call{op, f.counts[op]}
		f.state.calls = append(f.state.calls, this)
		if this != f.failure.call {
			return do(ctx, argument)
		}
		if f.failure.breaksConnection {
			_ = f.conn.Close()
		}
		return none, errInjected
	})
}

// respond adds an operation that changes nothing.
func respond[A, R any](f *fakeAgent, op string, result R) {
	handle(f, op, func(context.Context, A) (R, error) { return result, nil })
}

func (f *fakeAgent) handleSession() {
	respond[struct{ Dir string }](f, "begin", agent.Info{IsRoot: true, Addresses: []netip.Addr{f.address}})
	respond[wire.None](f, "renew", wire.None{})
	respond[wire.None](f, "end", wire.None{})
	handle(f, "claim", func(_ context.Context, c struct{ Name string }) (wire.None, error) {
		f.state.claims = append(f.state.claims, c.Name)
		return wire.None{}, nil
	})
	handle(f, "journal", func(_ context.Context, u agent.Undo) (string, error) {
		name := fmt.Sprint(f.counts["journal"])
		f.journal[name] = u
		return name, nil
	})
	handle(f, "forget", func(_ context.Context, name string) (wire.None, error) {
		delete(f.journal, name)
		return wire.None{}, nil
	})
}

func (f *fakeAgent) handleService() {
	observe := func(_ context.Context, s agent.Service) (agent.Service, error) {
		s.Record = &daemon.Record{Listens: "host", Main: f.state.process}
		return s, nil
	}
	handle(f, "observe", observe)
	handle(f, "adopt", func(ctx context.Context, a struct{ Service agent.Service }) (agent.Service, error) {
		return observe(ctx, a.Service)
	})
	handle(f, "find", func(context.Context, agent.Service) ([]agent.ProcessID, error) {
		if f.state.process.PID == 0 {
			return nil, errors.New("it has no process")
		}
		return []agent.ProcessID{f.state.process}, nil
	})
	handle(f, "revive", func(_ context.Context, u agent.Undo) (wire.None, error) {
		if f.state.process.PID == 0 || slices.Contains(u.Processes, f.state.process) {
			f.state.process = agent.ProcessID{PID: 100 + f.counts["revive"]}
		}
		return wire.None{}, nil
	})
	respond[agent.Undo](f, "rehearse start", wire.None{})
	respond[agent.Command](f, "check command", wire.None{})
	handle(f, "run", f.run)
}

func (f *fakeAgent) run(ctx context.Context, c agent.Command) (status hostcmd.Status, err error) {
	out := wire.Output(ctx, 0)
	switch line := strings.Join(c.Args, " "); {
	case line == "stop":
		f.endNode()
	case strings.HasPrefix(line, "docker inspect"):
		_, err = fmt.Fprintf(out, `[{"Id": "%064d", "Name": "/db"}]`, 1)
	case strings.Contains(line, "tail -c"):
		_, err = fmt.Fprint(out, logText)
	case strings.Contains(line, "wc -c"):
		_, err = fmt.Fprintln(out, 0)
	}
	return status, err
}

func (f *fakeAgent) endNode() {
	f.state.process = agent.ProcessID{}
	for _, undo := range f.journal {
		if undo.Service != nil {
			return
		}
	}
	f.state.wasUnguarded = true
}

func (f *fakeAgent) handleProcesses() {
	handle(f, "inspect", func(_ context.Context, ids []agent.ProcessID) (living []agent.Process, _ error) {
		if slices.Contains(ids, f.state.process) {
			living = append(living, agent.Process{ID: f.state.process, Args: []string{"server"}})
		}
		return living, nil
	})
	handle(f, "trees", func(_ context.Context, pids []int) (living []agent.ProcessID, _ error) {
		if slices.Contains(pids, f.state.process.PID) {
			living = append(living, f.state.process)
		}
		return living, nil
	})
	handle(f, "signal", func(_ context.Context, s struct{ Signal syscall.Signal }) (wire.None, error) {
		switch s.Signal {
		case 0:
		case syscall.SIGSTOP, syscall.SIGCONT:
			f.state.isFrozen = s.Signal == syscall.SIGSTOP
		default:
			f.endNode()
		}
		return wire.None{}, nil
	})
}

func (f *fakeAgent) handleNetwork() {
	type tally struct{ Packets uint64 }
	reach := agent.Reach{
		Addresses: []netip.Addr{f.address},
		Listeners: []agent.Listener{{Address: netip.AddrPortFrom(f.address, clientPort)}, {Address: netip.AddrPortFrom(f.address, peerPort)}},
	}
	respond[wire.None](f, "addresses", reach.Addresses)
	respond[[]int](f, "listeners", reach.Listeners)
	respond[wire.None](f, "translations", map[agent.Endpoint]netip.AddrPort{})
	respond[agent.Rehearsal](f, "rehearse rules", "filter")
	respond[int](f, "effect", tally{1})
	respond[struct{ Number int }](f, "update effect", wire.None{})
	handle(f, "network", func(_ context.Context, ids []agent.ProcessID) (agent.Network, error) {
		if ids[0] != f.state.process {
			return agent.Network{}, os.ErrProcessDone
		}
		return agent.Network{Reach: reach, ID: fmt.Sprint(ids[0].PID), Process: ids[0]}, nil
	})
	handle(f, "add effect", func(_ context.Context, r struct{ Topology agent.Topology }) (int, error) {
		f.state.effects++
		f.state.topology = r.Topology
		return f.counts["add effect"], nil
	})
	handle(f, "remove effect", func(context.Context, int) (tally, error) {
		f.state.effects--
		return tally{1}, nil
	})
}
