package attach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/claim"
	"chaosctl/internal/stdlib/joined"
)

// Defaults of a Service.
const (
	DefaultKeyBase        = "chaos"
	DefaultHealthInterval = 500 * time.Millisecond
	ProbeTimeout          = 2 * time.Second
)

// removalTimeout bounds the removal of one namespace's keys from a system without a description.
const removalTimeout = time.Minute

// For returns the guards of a system in a lab, or nil if the lab starts the nodes itself. Only the lab decides that.
func For(place lab.Kind, server cluster.Server) Server {
	if place.IsDisposable() {
		return nil
	}
	if described := Of(server); described != nil {
		return described
	}
	_, hasRows := server.(cluster.System)
	return &foreign{server, Service{KeyBase: DefaultKeyBase, HealthInterval: DefaultHealthInterval, CanRemove: hasRows}}
}

// Adapter returns the adapter behind the guards, with its optional methods.
func Adapter(s Server) cluster.Server {
	if f, ok := s.(*foreign); ok {
		return f.Server
	}
	return s
}

// foreign guards a system in a user's lab. Its Service has no Nodes, because they are available only after Open.
type foreign struct {
	cluster.Server

	service Service
}

func (f *foreign) Attached() *Service { return &f.service }

func (f *foreign) Health(ctx context.Context, n cluster.NodeConfig) error {
	ctx, cancel := context.WithTimeout(ctx, ProbeTimeout)
	defer cancel()
	return f.Ready(ctx, n)
}

// RemoveKeys deletes rows until no node lists any. A System lists only whole namespaces.
func (f *foreign) RemoveKeys(ctx context.Context, nodes []cluster.NodeConfig, prefix string, namespaces ...string) error {
	system, ok := f.Server.(cluster.System)
	if !ok {
		return errors.New("the system cannot list and delete rows")
	}
	return joined.First(namespaces, func(_ int, namespace string) error {
		if !strings.HasPrefix(namespace, prefix) {
			return fmt.Errorf("the workload has also used the namespace %q, which is left as it is", namespace)
		}
		ctx, cancel := context.WithTimeout(ctx, removalTimeout)
		defer cancel()
		return cluster.Await(ctx, DefaultHealthInterval, func(ctx context.Context) error { return sweep(ctx, system, nodes, namespace) })
	})
}

func sweep(ctx context.Context, system cluster.System, nodes []cluster.NodeConfig, namespace string) (problem error) {
	leader, err := system.Leader(ctx, nodes)
	if err != nil {
		return err
	}
	for _, n := range nodes {
		contents, err := system.ReadAll(ctx, n, namespace)
		if problem = cmp.Or(problem, err); leader != cluster.AnyNode {
			n = nodes[leader]
		}
		for _, row := range contents.Rows {
			if r := system.Delete(ctx, n, cluster.Deletion{ID: row.ID, Sent: func() {}}); r.Outcome != cluster.Acknowledged && !r.NotFound {
				return fmt.Errorf("delete %s: %w", row.Key, cmp.Or(r.Err, fmt.Errorf("response %d", r.Code)))
			}
		}
	}
	return problem
}

// Hold claims the nodes of a user's lab on this machine. Without a holder, it only checks. An Inspector claims its nodes on their hosts.
func Hold(ctx context.Context, l lab.Lab, nodes int, holder string) (release func(), _ error) {
	var claims claim.Set
	_, isOwn := l.(Inspector)
	for node := 0; node < nodes && !isOwn; node++ {
		if err := claims.Take(ctx, l.Address(node), holder); err != nil {
			claims.Release()
			return nil, &lab.UnavailableError{Err: fmt.Errorf("node %d (%s): %w", node, l.Address(node), err)}
		}
	}
	return claims.Release, nil
}
