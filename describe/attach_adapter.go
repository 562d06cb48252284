package describe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/stdlib/wait"
)

const (
	// removalPatience is how long the removal of keys goes on without progress. The service may still have to elect a leader.
	removalPatience = 10 * time.Second
	removalInterval = 100 * time.Millisecond
)

var (
	_ attach.Server = (*adapter)(nil)
	_ attach.Server = (*clientAdapter)(nil)

	errNoRemoval = errors.New("the description has neither delete nor attach.cleanup")
)

// Attached implements attach.Server.
func (a *adapter) Attached() *attach.Service {
	if a.topology.attach == nil {
		return nil
	}
	return attachedService(a.service, &mistakes{}) // Parse has reported them
}

// probeKey is read to probe a node. It is never written.
func (a *adapter) probeKey() string { return a.topology.attach.Prefix + "-health" }

// Health implements attach.Server.
func (a *adapter) Health(ctx context.Context, n cluster.NodeConfig) error {
	return a.probe(ctx, n, func(ctx context.Context) error {
		if a.requests.read != nil {
			_, _, err := a.read(ctx, n, a.probeKey())
			return err
		}
		v := a.variables(n)
		v.Prefix = a.probeKey()
		v.Page = 1
		_, err := rowsOf(ctx, a.do(ctx, a.requests.readAll, request.Call{Variables: v}), v.Prefix)
		return err
	})
}

// Health implements attach.Server.
func (a *clientAdapter) Health(ctx context.Context, n cluster.NodeConfig) error {
	return a.probe(ctx, n, func(ctx context.Context) (err error) {
		switch {
		case a.program.Offers("ready"):
			return a.program.Ready(ctx, n.Index)
		case a.program.Offers("get"):
			_, _, err = a.program.Get(ctx, n.Index, a.probeKey())
			return err
		}
		return cluster.CheckListening(ctx, n.Address())
	})
}

// probe sends attach.health, or else node.ready, or else a read. An open port alone says little: that of a frozen process is open too.
func (a *adapter) probe(ctx context.Context, n cluster.NodeConfig, read func(context.Context) error) error {
	_, path := a.topology.node(n.Index)
	serves := a.topology.roles.Of(n.Index).Serves
	check := a.requests.starts[path].ready
	if serves {
		check = cmp.Or(a.requests.health, check)
	}
	if check != nil {
		return a.do(ctx, check, request.Call{Variables: a.variables(n), Timeout: attach.ProbeTimeout}).Err()
	}
	reader := cmp.Or(a.requests.read, a.requests.readAll)
	ctx, cancel := wait.ResponseTimeout(ctx, attach.ProbeTimeout)
	defer cancel()
	if serves && (reader != nil || a.driver != nil) {
		return read(ctx)
	}
	return cluster.CheckListening(ctx, n.Address())
}

// keyStore lists and deletes the keys of a service. A function is nil if the service cannot do it.
type keyStore struct {
	leader func(context.Context, []cluster.NodeConfig) (int, error)
	list   func(ctx context.Context, n cluster.NodeConfig, prefix string) (ids []string, err error)
	delete func(context.Context, cluster.NodeConfig, cluster.Deletion) cluster.WriteResult
}

// RemoveKeys implements attach.Server.
func (a *adapter) RemoveKeys(ctx context.Context, nodes []cluster.NodeConfig, prefix string, _ ...string) error {
	store := keyStore{leader: a.Leader, list: a.listKeys}
	if a.requests.delete != nil {
		store.delete = a.Delete
	}
	err := a.removeKeys(ctx, store, nodes, prefix)
	if err == nil {
		a.forgetKeys(prefix)
	}
	return err
}

// RemoveKeys implements attach.Server.
func (a *clientAdapter) RemoveKeys(ctx context.Context, nodes []cluster.NodeConfig, prefix string, _ ...string) error {
	store := keyStore{leader: a.Leader}
	if a.program.Offers("list") {
		store.list = func(ctx context.Context, n cluster.NodeConfig, prefix string) ([]string, error) {
			values, err := a.program.List(ctx, n.Index, prefix)
			return slices.Collect(maps.Keys(values)), err
		}
	} else if a.program.Offers("get") {
		store.list = a.listKeys
	}
	if a.program.Offers("delete") {
		store.delete = a.Delete
	}
	return a.removeKeys(ctx, store, nodes, prefix)
}

// removeKeys deletes keys until no node lists any, or until that makes no progress.
func (a *adapter) removeKeys(ctx context.Context, store keyStore, nodes []cluster.NodeConfig, prefix string) error {
	if a.requests.cleanup == nil && (store.list == nil || store.delete == nil) {
		return errNoRemoval
	}
	fewest := -1
	deadline := time.Now().Add(removalPatience)
	ticks := time.Tick(removalInterval)
	for {
		found, err := a.sweep(ctx, store, nodes, prefix)
		if found == 0 && err == nil {
			return nil
		}
		if found > 0 && (fewest < 0 || found < fewest) {
			fewest = found
			deadline = time.Now().Add(removalPatience)
		}
		if time.Now().After(deadline) {
			return cmp.Or(err, fmt.Errorf("the nodes still list %d of them", found))
		}
		if !wait.For(ctx, ticks) {
			return context.Cause(ctx)
		}
	}
}

// sweep tries once to remove the keys from every node, and returns how many it has found. It goes on after an error, because other
// nodes may work.
func (a *adapter) sweep(ctx context.Context, store keyStore, nodes []cluster.NodeConfig, prefix string) (found int, err error) {
	leader, _ := store.leader(ctx, nodes) // without one, any node may pass the request on
	isCleaned := false
	for _, i := range a.topology.roles.Serving(len(nodes)) {
		writer := nodes[i]
		if leader >= 0 && a.topology.roles.Of(leader).Serves {
			writer = nodes[leader]
		}
		var problem error
		if cleanup := a.requests.cleanup; cleanup != nil && !isCleaned {
			v := a.variables(writer)
			v.Prefix = prefix
			problem = a.do(ctx, cleanup, request.Call{Variables: v}).Err()
			if problem != nil {
				problem = fmt.Errorf("attach.cleanup: %w", problem)
			}
			isCleaned = problem == nil
		}
		count, deleteErr := a.deleteListed(ctx, store, nodes[i], writer, prefix)
		found += count
		problem = cmp.Or(problem, deleteErr)
		if problem != nil && err == nil {
			err = fmt.Errorf("node %d: %w", i, problem)
		}
	}
	return found, err
}

// deleteListed deletes the keys that one node lists at another one, and returns their number.
func (a *adapter) deleteListed(ctx context.Context, store keyStore, lister, writer cluster.NodeConfig, prefix string) (int, error) {
	if store.list == nil {
		return 0, nil
	}
	limited, cancel := wait.ResponseTimeout(ctx, max(a.requests.readAll.Spec().Timeout, removalPatience))
	defer cancel()
	ids, err := store.list(limited, lister, prefix)
	if store.delete == nil {
		return len(ids), err
	}
	var hasFailed atomic.Bool // a node that does not answer would cost a timeout for every key
	var group errgroup.Group
	group.SetLimit(concurrentReads)
	for _, id := range ids {
		group.Go(func() error {
			if hasFailed.Load() {
				return nil
			}
			r := store.delete(ctx, writer, cluster.Deletion{ID: id})
			if r.Outcome == cluster.Acknowledged || r.NotFound {
				return nil
			}
			hasFailed.Store(true)
			return fmt.Errorf("delete %s: %w", id, cmp.Or(r.Err, fmt.Errorf("response %d: %s", r.Code, r.Body)))
		})
	}
	return len(ids), cmp.Or(err, group.Wait())
}
