package plainlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/cluster/system"
	"chaosctl/internal/linux/claim"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/keyring"
	"chaosctl/internal/network/mysqllogin"
	"chaosctl/internal/network/relay"
	"chaosctl/internal/stdlib/wait"
)

const (
	// watchInterval is the time between two checks of the ports that no request has asked for.
	watchInterval = 20 * time.Millisecond
	// bypassInterval is longer, because the kernel takes a millisecond to list the connections.
	bypassInterval = 50 * time.Millisecond
)

type plainLab struct {
	*guard
	machine      *machine
	network      *network
	private      map[int]*privateServer // by node
	certificate  *certificate           // nil unless a node needs it
	files        keyring.Memory
	current      atomic.Pointer[cluster.Cluster]
	claims       claim.Set
	isOfTests    func(pid int) bool // may be nil
	stopReaping  func()
	stopWatching func()
	watching     sync.WaitGroup
}

func open(ctx context.Context, service system.Kind, nodes int) (lab.Lab, error) {
	family, isMarked := procs.OwnFamily()
	if !isMarked {
		return nil, errors.New("open the plain lab: no janitor would end the nodes of this process")
	}
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil { // for the exit status of daemons
		return nil, fmt.Errorf("open the plain lab: inherit orphans: %w", err)
	}
	l := &plainLab{private: map[int]*privateServer{}}
	keys, err := keyring.New(l.files.Store)
	if err != nil {
		return nil, err
	}
	endpoints, ofRelays, err := claimEndpoints(ctx, &l.claims, service, nodes)
	if err == nil && slices.ContainsFunc(endpoints, endpoint.usesTLS) {
		l.certificate, err = newCertificate(endpoints, l.files.Store)
	}
	if err != nil {
		l.claims.Release()
		return nil, unavailable(service, err)
	}
	l.guard = newGuard(endpoints, family)
	l.guard.follow = l.follow
	l.machine = newMachine(endpoints, family)
	l.network = newNetwork(l.machine, newRelays(endpoints, ofRelays))
	l.network.keyring = keys
	for node, e := range endpoints {
		l.destinations = append(l.destinations, ofRelays[node].destinations()...)
		if e.isPrivate() {
			l.private[node] = &privateServer{endpoint: e, admits: l.network.admits, logins: mysqllogin.ToSocket(), ports: map[int]relay.Port{}}
		}
	}
	l.stopReaping = procs.ReapOrphans()
	ctx, l.stopWatching = context.WithCancel(context.WithoutCancel(ctx))
	l.watching.Go(func() { l.watch(ctx) })
	l.watching.Go(func() {
		for wait.Sleep(ctx, bypassInterval) {
			l.network.findBypasses()
		}
	})
	return l, nil
}

// watch kills the nodes and the clients after a conflict, because their connections do not pass the guard.
func (l *plainLab) watch(ctx context.Context) {
	for wait.Sleep(ctx, watchInterval) {
		if l.CheckPorts() != nil {
			_, _ = l.family.KillFamily() // the janitor tries again, and reports the error
			return
		}
	}
}

// follow lets the listeners of the lab accept connections only while their nodes do. It gets the addresses at which those listen.
func (l *plainLab) follow(listening [][]netip.AddrPort) {
	nodes := l.current.Load()
	if nodes == nil {
		return
	}
	for node, server := range l.private {
		if !nodes.Nodes()[node].Running() {
			server.refuse()
		}
		listening[node] = server.listening()
	}
	l.network.relays.follow(listening)
}

func (l *plainLab) Address(node int) string {
	if node == l.network.caller() {
		return localhost().String()
	}
	return l.machine.Address(node)
}

func (l *plainLab) Network() lab.Network                            { return l.network }
func (l *plainLab) Rejoin(int) error                                { return nil }
func (l *plainLab) Reaches(context.Context, lab.Link) (bool, error) { return true, nil }

func (l *plainLab) Isolate(int) error {
	if len(l.endpoints) == 1 {
		return nil
	}
	return fmt.Errorf("the plain lab cannot cut a node off: %w", errors.ErrUnsupported)
}

func (l *plainLab) NewCluster(server cluster.Server, configs []cluster.NodeConfig, logDir string) (lab.Cluster, error) {
	if err := l.CheckPorts(); err != nil {
		return nil, err
	}
	l.network.relays.closeAll()
	confinement, err := sandboxlab.Confine(server, configs, confine.Options{IsOwn: l.isOwnAddress, IsOwnProcess: l.isOwnProcess})
	if err != nil {
		return nil, err
	}
	machine := sandboxlab.WithKeyring(confinedMachine{l.machine, confinement}, l.network.keyring, server, configs, l.network.isCalled())
	runtime := guardedRuntime{sandboxlab.NewRuntime(machine, len(configs)), l}
	configs = slices.Clone(configs)
	for i := range configs {
		if l.endpoints[i].usesTLS() {
			configs[i].Certificate = l.certificate.path
		}
		if private := l.private[i]; private != nil {
			runtime.WrapCommand(i, func(*exec.Cmd) error { return private.prepareFolder(configs[i].Dir) })
		}
	}
	nodes, err := cluster.New(server, runtime, l.network.adopt(configs), cluster.Options{LogDir: logDir})
	if err != nil {
		return nil, errors.Join(err, confinement.Close())
	}
	l.current.Store(nodes)
	return plainCluster{nodes, runtime.Nodes(nodes), confinement}, nil
}

// isOwnAddress recognizes the ports of the nodes and their relays, on which no other program may listen.
func (l *plainLab) isOwnAddress(to netip.AddrPort) bool {
	return slices.ContainsFunc(slices.Concat(l.endpoints, l.network.relays.own), func(e endpoint) bool {
		return to.Addr().IsLoopback() && e.hasInSlot(int(to.Port())) || slices.Contains(e.destinations(), to)
	})
}

// AdmitTests lets the nodes reach the mocks of tests that chaosctl has not started. Call it before NewCluster.
func (l *plainLab) AdmitTests(isOfTests func(pid int) bool) { l.isOfTests = isOfTests }

func (l *plainLab) isOwnProcess(pid int) bool {
	return l.family.InFamily(pid) || l.isOfTests != nil && l.isOfTests(pid)
}

func (l *plainLab) Close() error {
	l.stopWatching()
	l.watching.Wait()
	l.current.Store(nil)
	l.network.relays.closeAll()
	for _, server := range l.private {
		server.close()
	}
	l.files.Close()
	l.stopReaping()
	l.claims.Release()
	return nil
}

// guardedRuntime adds AwaitOwnPort to the runtime of the sandbox.
type guardedRuntime struct {
	*sandboxlab.Runtime
	lab *plainLab
}

// AwaitOwnPort waits until a node listens. cluster.Node calls it at each start, before the first request.
func (r guardedRuntime) AwaitOwnPort(ctx context.Context, n cluster.NodeConfig) error {
	l := r.lab
	if server := l.private[n.Index]; server != nil {
		err := server.open(ctx, n, l.backendsOf(n))
		return cmp.Or(l.CheckPorts(), err) // a conflict explains why the port does not open
	}
	err := l.awaitListener(ctx, n)
	for _, bound := range l.checkUDP(n.Index) {
		l.network.relays.passDatagrams(n.Index, bound)
	}
	return cmp.Or(l.CheckPorts(), err) // a conflict explains why a node has exited
}

type plainCluster struct {
	*cluster.Cluster
	nodes       []lab.Node
	confinement *confine.Cluster
}

func (c plainCluster) Close(ctx context.Context) error {
	return errors.Join(c.Cluster.Close(ctx), c.confinement.Close())
}

func (c plainCluster) Nodes() []lab.Node { return c.nodes }
