package custom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/sys/container"
	"chaosctl/metrics/history"
)

const (
	// provisionTimeout is the default of ready_timeout for nodes with an image, init or setup.
	provisionTimeout = time.Minute
	// setupPatience is how long a step of setup is repeated. Nodes that are ready may still have to elect a leader.
	setupPatience = 10 * time.Second
	setupInterval = 200 * time.Millisecond
)

var _ cluster.Provisioner = (*adapter)(nil)

// Init implements cluster.Provisioner. A node that has lost its disk is initialized again.
func (a *adapter) Init(ctx context.Context, n cluster.NodeConfig, run cluster.RunFunc) error {
	if err := a.awaitBackEnds(ctx, n); err != nil {
		return err
	}
	if err := a.runJobsBefore(ctx, n, run); err != nil {
		return err
	}
	node, path := a.service.node(n.Index)
	if len(node.Init) == 0 || n.HasRun && hasData(n.Dir) {
		return nil
	}
	v := a.service.variables(n)
	if err := writeFiles(v.Dir, node.Files, v); err != nil {
		return err
	}
	for i, s := range node.Init {
		name := stepName(path+".init", i, node.Init)
		a.report(v, name)
		if err := a.provision(ctx, &s, v, run); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return syncFiles(n.Dir)
}

// awaitBackEnds delays the first start of a front end until the nodes that hold data are ready. Applications often exit without them.
func (a *adapter) awaitBackEnds(ctx context.Context, n cluster.NodeConfig) error {
	roles := a.service.roles
	if n.HasRun || !roles.Of(n.Index).IsFrontEnd() {
		return nil
	}
	for _, index := range roles.Holding(roles.Size()) {
		if len(a.DependsOn(index)) > 0 && a.service.isDependency(roles.Of(n.Index).Name) { // it may wait for this node
			continue
		}
		a.report(a.service.variables(n), roles.Label(index))
		other := n
		other.Index, other.Dir = index, filepath.Join(filepath.Dir(n.Dir), history.NodeName(index))
		if err := a.awaitReady(ctx, other); err != nil {
			return fmt.Errorf("wait for %s: %w", roles.Label(index), err)
		}
	}
	return nil
}

// Setup implements cluster.Provisioner. The steps run on the first node of their role.
func (a *adapter) Setup(ctx context.Context, n cluster.NodeConfig, run cluster.RunFunc) error {
	if a.service.hasImage(n.Index) { // its entry point does the work of init
		if err := container.SyncDisk(n.Dir); err != nil {
			return err
		}
	}
	if !a.service.isFirst(n.Index) {
		return nil
	}
	if err := a.runRemainingJobs(ctx, n, run); err != nil {
		return err
	}
	v := a.service.variables(n)
	node, path := a.service.node(n.Index)
	for i, s := range node.Setup {
		name := stepName(path+".setup", i, node.Setup)
		a.report(v, name)
		patient, cancel := context.WithTimeout(ctx, setupPatience)
		var last error
		err := cluster.Await(patient, setupInterval, func(context.Context) error {
			last = a.provision(ctx, &s, v, run) // an attempt may outlast the patience
			return last
		})
		if cancel(); err != nil {
			return fmt.Errorf("%s: %w", name, last)
		}
	}
	return nil
}

func stepName(key string, i int, all []step) string {
	if len(all) == 1 {
		return key
	}
	return fmt.Sprintf("%s.%d", key, i+1)
}

// provision runs a step as the user of the node. A command that is blank for this node is left out.
func (a *adapter) provision(ctx context.Context, s *step, v variables, run cluster.RunFunc) error {
	if s.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = withLimit(ctx, s.Timeout)
		defer cancel()
	}
	err := a.step(ctx, s, v, func(ctx context.Context, cmd *exec.Cmd) error {
		if err := a.service.setUser(cmd, v); err != nil {
			return err
		}
		return run(ctx, cmd)
	})
	if errors.Is(err, errBlank) {
		return nil
	}
	return err
}

func hasData(dir string) bool {
	entries, _ := os.ReadDir(dir) // a missing folder has none
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" })
}

// syncFiles makes a folder survive a power cut, like that of a service that was installed long ago.
func syncFiles(dir string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() && !entry.Type().IsRegular() {
			return err
		}
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		return errors.Join(file.Sync(), file.Close())
	})
}

// Ready implements cluster.System.
func (a *adapter) Ready(ctx context.Context, n cluster.NodeConfig) error {
	a.client.CloseIdle() // connections to an earlier process of the node
	node, path := a.service.node(n.Index)
	if node.FormCluster != nil && a.service.isFirst(n.Index) && !n.HasRun {
		if err := a.formCluster(ctx, n); err != nil {
			return fmt.Errorf("form the cluster: %w", err)
		}
	}
	if node.isReadyAtOnce() {
		return nil
	}
	awaited := path + ".ready"
	if node.Ready == nil {
		awaited = fmt.Sprint("port ", a.service.portOf(n.Index))
	}
	if node.Ready == nil && node.hasNoPort {
		awaited = "its container"
	}
	a.report(a.service.variables(n), awaited)
	return a.awaitReady(ctx, n)
}

func (a *adapter) awaitReady(ctx context.Context, n cluster.NodeConfig) error {
	node, path := a.service.node(n.Index)
	if node.isReadyAtOnce() {
		return nil
	}
	if node.Ready == nil && !node.hasNoPort {
		if err := awaitPort(ctx, a.service.address(n, n.Index)); err != nil || node.Image == "" {
			return err
		}
	}
	if node.Ready == nil {
		if err := a.awaitExposedPort(ctx, n); err != nil {
			return err
		}
		return a.awaitHealthy(ctx, n)
	}
	err := cluster.Await(ctx, readyInterval, func(ctx context.Context) error {
		limited, cancel := withLimit(ctx, cmp.Or(node.Ready.Timeout, askTimeout))
		defer cancel()
		return a.ask(limited, n, node.Ready)
	})
	if err != nil {
		return fmt.Errorf("%s.ready: %w", path, err)
	}
	return nil
}

// formCluster connects the nodes of a new cluster, or of one of its roles. It does not wait for ready, which may need the cluster.
func (a *adapter) formCluster(ctx context.Context, n cluster.NodeConfig) error {
	v := a.service.variables(n)
	node, path := a.service.node(n.Index)
	a.report(v, "the ports of all nodes")
	for _, address := range append(list{v.Address}, v.Peers...) {
		if err := awaitPort(ctx, address); err != nil {
			return fmt.Errorf("wait until all ports are open: %w", err)
		}
	}
	a.report(v, path+".form_cluster")
	err := cluster.Await(ctx, readyInterval, func(ctx context.Context) error { return a.ask(ctx, n, node.FormCluster) })
	if err != nil {
		return fmt.Errorf("%s.form_cluster: %w", path, err)
	}
	return nil
}

func awaitPort(ctx context.Context, address string) error {
	return cluster.Await(ctx, readyInterval, func(ctx context.Context) error {
		limited, cancel := withLimit(ctx, askTimeout)
		defer cancel()
		return cluster.CheckListening(limited, address)
	})
}

// report says what the start of a node waits for.
func (a *adapter) report(v variables, awaited string) {
	if a.progress != nil {
		a.progress(a.service.roles.LabelOf(v.Name) + " waits for " + awaited)
	}
}
