package live

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/faults/proxy"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/files/private"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/cycle"
	"chaosctl/runner/injection"
	"chaosctl/runner/tools/up/api"
)

const (
	pollInterval = 10 * time.Millisecond
	closeTimeout = 15 * time.Second
)

// deployment is one cluster of a session, from its first start until a reset.
type deployment struct {
	Config
	dir        string
	began      time.Time
	configs    []cluster.NodeConfig
	harness    *injection.Harness
	proxy      *proxy.Proxy // nil if the nodes have none
	disconnect func() error // of a cluster.Connector

	claims claims
	keeper *keeper
	spared *sparedData

	closing chan struct{}
	runs    sync.WaitGroup
}

// deploy starts a cluster on empty data, and returns once it serves.
func deploy(ctx context.Context, c Config, dir string) (*deployment, error) {
	d := &deployment{Config: c, dir: dir, began: time.Now(), closing: make(chan struct{}), disconnect: func() error { return nil }}
	d.configs = cycle.NodeConfigs(c.Blueprint.Lab, c.Settings, dir, c.Catalog.Service.Roles...)
	if err := d.build(); err != nil {
		return nil, err
	}
	if err := d.start(ctx); err != nil {
		return nil, errors.Join(&api.Error{Code: api.NotReady, Message: err.Error()}, d.close(ctx))
	}
	return d, nil
}

func (d *deployment) build() (err error) {
	b := d.Blueprint
	b.Configs = d.configs
	b.LogDir = d.dir
	if b.Lab.Network() != nil {
		wider := d.Settings
		wider.Nodes++
		b.Caller = &cycle.NodeConfigs(b.Lab, wider, d.dir, d.Catalog.rolesWithCaller()...)[d.Settings.Nodes]
	}
	d.harness, err = injection.Build(b)
	d.keeper = newKeeper(d.harness, b.Server, d.Settings, &d.claims)
	return err
}

func (d *deployment) start(ctx context.Context) error {
	if connector, ok := d.Blueprint.Server.(cluster.Connector); ok {
		disconnect, err := connector.Connect(ctx, d.configs, d.dir)
		if err != nil {
			return err
		}
		d.disconnect = disconnect
	}
	for _, f := range d.Catalog.standby() {
		if _, err := d.harness.Prepare(ctx, f); err != nil {
			d.Catalog.refuse(f, err)
		}
	}
	d.proxy = d.harness.RunningProxy(ctx)
	if d.proxy != nil && d.Callers != nil {
		d.proxy.IdentifyCallers(d.Settings.Nodes, d.Callers.Identify)
	}
	d.spared = watchSparedData(d.harness)
	ready, cancel := d.Settings.ReadyContext(ctx)
	defer cancel()
	if err := d.harness.Cluster.Start(ready); err != nil {
		return err
	}
	_, err := d.awaitPrimary(ctx)
	d.harness.SyncDisks() // the files of the first start and of the setup count as installed
	d.spared.begin()
	return err
}

// unreported returns the crashes and the failed power cuts since its last call.
func (d *deployment) unreported() error {
	return errors.Join(d.keeper.takeCrashes(), d.spared.recheck())
}

// endFaults heals all, and restarts no node.
func (d *deployment) endFaults() {
	close(d.closing)
	d.runs.Wait()
}

// close follows endFaults. It ends the nodes, and removes their files.
func (d *deployment) close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	return errors.Join(d.disconnect(), d.harness.Close(ctx), d.keepLogs(ctx), filetree.Remove(d.dir))
}

// keepLogs copies them, because the user's folder may be on another file system.
func (d *deployment) keepLogs(ctx context.Context) error {
	if d.Logs == "" {
		return nil
	}
	redacted := filepath.Join(d.dir, "logs")
	kept := filepath.Join(d.Logs, filepath.Base(d.dir))
	if err := errors.Join(cycle.KeepLogs(d.dir, redacted, d.Redactor), private.MkdirAll(kept, private.FolderMode)); err != nil {
		return err
	}
	defer private.GiveAll(kept)
	return filetree.Copy(ctx, redacted, kept)
}

// askPrimary returns the leader if that serves clients, or else the first running node that does.
func (d *deployment) askPrimary(ctx context.Context) (int, error) {
	leader, err := d.Blueprint.Server.Leader(ctx, d.configs)
	if err != nil {
		return 0, err
	}
	nodes := d.harness.Cluster.Nodes()
	if leader >= 0 && leader < len(nodes) && d.Catalog.roles.Of(leader).Serves {
		if !nodes[leader].Running() {
			return 0, fmt.Errorf("the leader, %s, is down", d.configs[leader].Label())
		}
		return leader, nil
	}
	serving := d.Catalog.roles.Serving(len(nodes))
	for _, node := range serving {
		if nodes[node].Running() {
			return node, nil
		}
	}
	return serving[0], nil
}

func (d *deployment) awaitPrimary(ctx context.Context) (primary int, err error) {
	ctx, cancel := d.Settings.RestartContext(ctx)
	defer cancel()
	err = cluster.Await(ctx, pollInterval, func(ctx context.Context) (err error) {
		primary, err = d.askPrimary(ctx)
		return err
	})
	if err != nil {
		return 0, &api.Error{Code: api.NotReady, Message: fmt.Sprintf("the cluster had no leader within %v: %v", d.Settings.RestartLimit(), err)}
	}
	return primary, nil
}

// awaitQuietLinks lets the last packets of the command's earlier requests arrive. A fault that met only those would count as effective.
func (d *deployment) awaitQuietLinks(ctx context.Context) {
	const limit = 500 * time.Millisecond // TCP delays an acknowledgement by 40 ms, and first repeats a lost packet after 200 ms
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	host, ok := d.Blueprint.Lab.(sandboxlab.CallerHost)
	for ok && host.HasPacketsInFlight(ctx, d.Settings.Nodes) {
		ok = wait.Sleep(ctx, pollInterval)
	}
}
