package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent/firewall"
	"chaosctl/cluster/hosts/agent/journal"
	"chaosctl/cluster/hosts/agent/supervisor"
	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/cluster/hosts/daemon"
	"chaosctl/cluster/process/child"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/linux/claim"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/joined"
)

const (
	agentProgram    = "agent"
	guardianProgram = "guardian"
)

// Programs returns the child processes that an executable needs to be an agent.
func Programs() []cluster.Program {
	return []cluster.Program{
		{Name: agentProgram, Main: serve}, {Name: guardianProgram, Main: guard}, daemon.Launcher(),
		{Name: PodProgram, Main: keepPod}, {Name: enterProgram, Main: enter},
	}
}

// settings are those of one session.
type settings struct {
	Lease   time.Duration
	Dir     string
	Control firewall.Control

	secrets     secret.Values // not sent to the host
	healCommand string        // replaces HealCommand
}

const (
	opBegin wire.Op[settings, Info]       = "begin"
	opRenew wire.Op[wire.None, wire.None] = "renew"
	opEnd   wire.Op[wire.None, wire.None] = "end"

	opLimit     wire.Op[time.Duration, wire.None] = "limit"
	opAddresses wire.Op[wire.None, []netip.Addr]  = "addresses"
)

// server is the side of a session on the host.
type server struct {
	settings
	hash     string // of this executable
	journal  *journal.Journal
	guardian atomic.Pointer[guardian] // nil before the session has begun
	starter  procs.Starter
	numbers  atomic.Int64 // of chains and marks
	sockets  sync.Map     // by number
	tables   sync.Map     // in which the session has had chains
	claims   claim.Set
	heal     func() error

	mu          sync.Mutex           // guards the fields below
	stopped     map[ProcessID]string // the entry that continues each
	impairments map[int]*impairment
	nodes       map[int]*supervisor.Node
	reservation net.Listener // nil unless the host is reserved
}

// serve is the agent. The caller starts it, and talks to it on stdin and stdout.
func serve(ctx context.Context, _ []string, in io.Reader, out io.Writer) error {
	self, err := filetree.DescribeFile("/proc/self/exe")
	if err != nil {
		return err
	}
	// A reply to a killed caller must not end the agent, which may just have stopped a command in order to kill it. Commands would
	// inherit signal.Ignore.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	syscall.Umask(0o022)
	if err := errors.Join(os.Chdir("/"), os.Setenv("PATH", child.SearchPath(os.Getenv("PATH")))); err != nil {
		return err
	}
	s := &server{stopped: map[ProcessID]string{}, impairments: map[int]*impairment{}, nodes: map[int]*supervisor.Node{}, hash: self.Hash}
	s.heal = sync.OnceValue(s.healSession)
	h := wire.Handlers{}
	opBegin.Handle(h, s.begin)
	opRenew.Handle(h, func(context.Context, wire.None) (wire.None, error) { return wire.None{}, nil })
	opEnd.Handle(h, func(context.Context, wire.None) (wire.None, error) { return wire.None{}, s.heal() })
	opAddresses.Handle(h, func(context.Context, wire.None) ([]netip.Addr, error) { return addresses(), nil })
	ctx, end := context.WithCancel(ctx)
	defer end()
	deadline := time.AfterFunc(math.MaxInt64, end)
	opLimit.Handle(h, func(_ context.Context, limit time.Duration) (wire.None, error) {
		deadline.Reset(cmp.Or(limit, math.MaxInt64))
		return wire.None{}, nil
	})
	s.handleProcesses(h)
	s.handleRules(h)
	s.handleJournal(h)
	s.handleServices(h)
	s.handleEffects(h)
	s.handleFiles(h)
	s.handlePrograms(h)
	s.handleNodes(h)
	s.handleSockets(h)
	s.handleContainers(h)
	fmt.Fprintln(out, marker+"ready", self.Hash)
	renew := func() { s.guardian.Load().renew() }
	wire.Serve(ctx, in, out, h, renew)
	if s.journal == nil {
		return nil
	}
	go func() { // so that the guardian does not interrupt a slow command; it ends with the process
		for range time.Tick(renewalInterval(s.Lease)) {
			renew()
		}
	}()
	return s.heal()
}

func (s *server) begin(_ context.Context, given settings) (info Info, err error) {
	s.settings = given
	if err := os.MkdirAll(s.sessionsDir(), 0o711); err != nil {
		return info, err
	}
	if err := checkOwner(s.Dir); err != nil {
		return info, err
	}
	if s.journal, err = journal.Create(s.sessionsDir()); err != nil {
		return info, err
	}
	g := &guardian{journal: s.journal, lease: s.Lease, start: s.startDetached}
	if err := g.launch(); err != nil {
		return info, err
	}
	s.guardian.Store(g)
	s.markUsed(s.hash)
	s.removeOldPrograms()
	var name unix.Utsname
	_ = unix.Uname(&name) // it fails only for an invalid pointer
	info = Info{
		Identity: s.journal.Host, Kernel: unix.ByteSliceToString(name.Release[:]), IsRoot: os.Geteuid() == 0,
		WorkDir: s.workDir(), Addresses: addresses(),
	}
	info.Executable, err = os.Executable()
	return info, err
}

func checkOwner(dir string) error {
	var stat unix.Stat_t
	if err := unix.Stat(dir, &stat); err != nil || int(stat.Uid) != os.Geteuid() || stat.Mode&0o022 != 0 { // journals hold commands
		return fmt.Errorf("%s must belong to user %d, and nobody else may write to it: choose another folder with --host-dir", dir, os.Geteuid())
	}
	return nil
}

func addresses() (all []netip.Addr) {
	assigned, _ := net.InterfaceAddrs() // the caller can name one
	for _, address := range assigned {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil {
			all = append(all, prefix.Addr())
		}
	}
	return all
}

func (s *server) sessionsDir() string { return filepath.Join(s.Dir, "sessions") }

// start starts a process that ends with the session.
func (s *server) start(cmd *exec.Cmd) error { return s.starter.Start(cmd, s.journal.Family) }

func (s *server) startDetached(cmd *exec.Cmd) error { return s.starter.Start(cmd, procs.Unmarked) }

func (s *server) healSession() error {
	s.releaseQueues()
	_, err := s.journal.Heal(s.startDetached)
	err = joined.Map(errors.Join(err, s.removeOwnChains()), func(err error) error {
		if errors.Is(err, daemon.ErrNotReady) { // the health check of the caller reports it, and the entry stays for chaosctl heal
			return nil
		}
		return err
	})
	s.guardian.Load().dismiss(err == nil)
	s.claims.Release()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reservation != nil {
		_ = s.reservation.Close() // before the caller starts another session
	}
	return err
}
