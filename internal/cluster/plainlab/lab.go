package plainlab

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/internal/cluster/sandboxlab"
	"chaosctl/internal/sys/claim"
	"chaosctl/internal/sys/procs"
	"chaosctl/internal/sys/wait"
)

// watchInterval is the time between two checks of the ports that no request has asked for.
const watchInterval = 20 * time.Millisecond

type plainLab struct {
	*guard
	machine      *machine
	claims       claim.Set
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
	l := &plainLab{}
	endpoints, err := claimEndpoints(ctx, &l.claims, service, nodes)
	if err != nil {
		l.claims.Release()
		return nil, unavailable(service, err)
	}
	l.guard = newGuard(endpoints, family)
	l.machine = newMachine(endpoints, family)
	l.stopReaping = procs.ReapOrphans()
	ctx, l.stopWatching = context.WithCancel(context.WithoutCancel(ctx))
	l.watching.Go(func() { l.watch(ctx) })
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

func (l *plainLab) Address(node int) string                         { return l.machine.Address(node) }
func (l *plainLab) Network() lab.Network                            { return nil }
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
	runtime := guardedRuntime{sandboxlab.NewRuntime(l.machine, len(configs)), l.guard}
	nodes, err := cluster.NewFor(server, runtime, configs, cluster.Options{LogDir: logDir})
	if err != nil {
		return nil, err
	}
	return plainCluster{nodes, runtime.Nodes(nodes)}, nil
}

func (l *plainLab) Close() error {
	l.stopWatching()
	l.watching.Wait()
	l.machine.spawner.Close()
	l.stopReaping()
	l.claims.Release()
	return nil
}

// guardedRuntime adds AwaitOwnPort to the runtime of the sandbox.
type guardedRuntime struct {
	*sandboxlab.Runtime
	*guard
}

type plainCluster struct {
	*cluster.Cluster
	nodes []lab.Node
}

func (c plainCluster) Nodes() []lab.Node { return c.nodes }
