package describe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/process/container"
	"chaosctl/describe/internal/expand"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

const (
	// setupPatience is how long a step of setup is repeated. Nodes that are ready may still have to elect a leader.
	setupPatience = 10 * time.Second
	setupInterval = 200 * time.Millisecond
)

var _ cluster.Provisioner = (*adapter)(nil)

// starter starts nodes, and waits until they are ready.
type starter struct {
	*session

	containers *containerStates
}

// Command implements cluster.System.
func (s starter) Command(n cluster.NodeConfig) *exec.Cmd {
	v := s.variables(n)
	node, _ := s.topology.node(n.Index)
	var cmd *exec.Cmd
	if node.Image != "" {
		cmd = s.launcher.containerCommand(container.Node, node.Command, v, s.containers.on(n.Dir).cgroups)
	} else {
		cmd = s.launcher.nodeCommand(node.Command, v)
	}
	cmd.Err = errors.Join(cmd.Err, writeFiles(v.Dir, node.Files, v))
	cmd.Err = errors.Join(cmd.Err, s.launcher.setUser(cmd, v), s.leaveRoot(cmd, v))
	return cmd
}

// Init implements cluster.Provisioner. A node that has lost its disk is initialized again.
func (s starter) Init(ctx context.Context, n cluster.NodeConfig, run cluster.RunFunc) error {
	if err := s.awaitBackEnds(ctx, n); err != nil {
		return err
	}
	node, path := s.topology.node(n.Index)
	steps := s.requests.starts[path].init
	if len(steps) == 0 || !s.needsInit(n) {
		return nil
	}
	if n.HasRun && !n.Remote && hasData(n.Dir) { // programs such as initdb refuse the rest of their last attempt
		if err := filetree.Empty(n.Dir); err != nil {
			return err
		}
	}
	s.state.setInit(n.Index, initUnfinished)
	v := s.variables(n)
	if err := writeFiles(v.Dir, node.Files, v); err != nil {
		return err
	}
	for _, r := range steps {
		stop := s.watchStart(n, r.Path())
		err := s.provision(ctx, r, &v, run)
		stop()
		if err != nil {
			return fmt.Errorf("%s: %w", r.Path(), err)
		}
	}
	if err := syncFiles(n.Dir); err != nil {
		return err
	}
	s.state.setInit(n.Index, initLeftNoFiles)
	if hasData(n.Dir) {
		s.state.setInit(n.Index, initLeftFiles)
	}
	return nil
}

// needsInit does not take an empty folder for a lost disk. A front end may never write a file, or lose all of them in a power cut, and its
// seed would fail on a database that has the rows already. A fault that does not declare its wipe shows by the missing files of init.
func (s starter) needsInit(n cluster.NodeConfig) bool {
	last := s.state.initOf(n.Index)
	if !n.HasRun || last == initUnfinished {
		return true
	}
	return (n.WasEmptied || last == initLeftFiles) && !hasData(n.Dir)
}

// awaitBackEnds delays the first start of a front end until the nodes that hold data are ready. Applications often exit without them.
func (s starter) awaitBackEnds(ctx context.Context, n cluster.NodeConfig) error {
	roles := s.topology.roles
	if n.HasRun || !roles.Of(n.Index).IsFrontEnd() || s.topology.compose != nil { // the graph of a Compose file has its own order
		return nil
	}
	for _, index := range roles.Holding(roles.Size()) {
		if len(s.topology.dependencies(roles.Of(index).Name)) > 0 && s.topology.isDependency(roles.Of(n.Index).Name) { // it may wait for this node
			continue
		}
		s.report(s.variables(n), roles.Label(index))
		other := n
		other.Index = index
		other.Dir = filepath.Join(filepath.Dir(n.Dir), history.NodeName(index))
		if err := s.awaitReady(ctx, other); err != nil {
			return fmt.Errorf("wait for %s: %w", roles.Label(index), err)
		}
	}
	return nil
}

// Setup implements cluster.Provisioner. The steps run on the first node of their role.
func (s starter) Setup(ctx context.Context, n cluster.NodeConfig, run cluster.RunFunc) error {
	if s.topology.hasImage(n.Index) { // its entry point does the work of init
		if err := container.SyncDisk(n.Dir); err != nil {
			return err
		}
	}
	if err := s.resumeStarts(ctx); err != nil {
		return err
	}
	if !s.topology.isFirst(n.Index) {
		return nil
	}
	v := s.variables(n)
	_, path := s.topology.node(n.Index)
	for _, r := range s.requests.starts[path].setup {
		stop := s.watchStart(n, r.Path())
		err := retrySetup(ctx, max(setupPatience, r.Timeout()), func() error { return s.provision(ctx, r, &v, run) })
		stop()
		if err != nil {
			return fmt.Errorf("%s: %w", r.Path(), err)
		}
		if err := s.resumeStarts(ctx); err != nil {
			return err
		}
	}
	return nil
}

// retrySetup lets an attempt outlast the patience. It also reports the first error, because a script that has stopped halfway fails
// differently the next time, as with "table already exists".
func retrySetup(ctx context.Context, patience time.Duration, attempt func() error) error {
	patient, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var first, last error
	err := cluster.Await(patient, setupInterval, func(context.Context) error {
		last = attempt()
		first = cmp.Or(first, last)
		return last
	})
	if last != nil && first.Error() != last.Error() {
		return fmt.Errorf("%w; at the first attempt: %s", last, first.Error())
	}
	return cmp.Or(last, err)
}

// Ready implements cluster.System.
func (s starter) Ready(ctx context.Context, n cluster.NodeConfig) error {
	s.CloseIdle() // connections to an earlier process of the node
	defer s.ExpireLogins()
	node, path := s.topology.node(n.Index)
	if node.FormCluster != nil && s.topology.isFirst(n.Index) && !n.HasRun {
		if err := s.formCluster(ctx, n); err != nil {
			return fmt.Errorf("form the cluster: %w", err)
		}
	}
	if node.isReadyAtOnce() {
		return nil
	}
	awaited := path + ".ready"
	if node.Ready == nil {
		awaited = fmt.Sprint("port ", s.topology.portAt(n.Index, n.Address()))
	}
	if node.Ready == nil && node.hasNoPort {
		awaited = "its container"
	}
	defer s.watchStart(n, awaited)()
	return s.awaitReady(ctx, n)
}

func (s starter) awaitReady(ctx context.Context, n cluster.NodeConfig) error {
	node, path := s.topology.node(n.Index)
	if node.isReadyAtOnce() {
		return nil
	}
	if s.awaitsSetup(n) {
		return s.awaitOwnPort(ctx, n)
	}
	if node.Ready == nil && !node.hasNoPort {
		if err := awaitPort(ctx, s.topology.address(n, n.Index)); err != nil || node.Image == "" {
			return err
		}
	}
	if node.Ready == nil {
		if err := s.awaitExposedPort(ctx, n); err != nil {
			return err
		}
		return s.awaitHealthy(ctx, n)
	}
	err := cluster.Await(ctx, readyInterval, func(ctx context.Context) error {
		return s.noteAttempt(n.Index, s.ask(ctx, s.requests.starts[path].ready, n).Err())
	})
	if err != nil {
		return fmt.Errorf("%s.ready: %w", path, err)
	}
	return nil
}

// formCluster connects the nodes of a new cluster, or of one of its roles. It does not wait for ready, which may need the cluster.
func (s starter) formCluster(ctx context.Context, n cluster.NodeConfig) error {
	v := s.variables(n)
	_, path := s.topology.node(n.Index)
	s.report(v, "the ports of all nodes")
	for _, address := range append(expand.List{v.Address}, v.Peers...) {
		if err := awaitPort(ctx, address); err != nil {
			return fmt.Errorf("wait until all ports are open: %w", err)
		}
	}
	defer s.watchStart(n, path+".form_cluster")()
	err := cluster.Await(ctx, readyInterval, func(ctx context.Context) error {
		return s.noteAttempt(n.Index, s.ask(ctx, s.requests.starts[path].formCluster, n).Err())
	})
	if err != nil {
		return fmt.Errorf("%s.form_cluster: %w", path, err)
	}
	return nil
}

func awaitPort(ctx context.Context, address string) error {
	return cluster.Await(ctx, readyInterval, func(ctx context.Context) error {
		limited, cancel := wait.ResponseTimeout(ctx, askTimeout)
		defer cancel()
		return cluster.CheckListening(limited, address)
	})
}

// awaitExposedPort waits until a node listens on one of the ports that its image exposes. Compose files rarely repeat those of a database.
func (s starter) awaitExposedPort(ctx context.Context, n cluster.NodeConfig) error {
	node, path := s.topology.node(n.Index)
	if !node.awaitsExposedPort {
		return nil
	}
	name, _ := s.launcher.imageName(node) // Parse has checked it
	ports, err := container.ExposedPorts(s.launcher.imageFolders[name])
	if err != nil || len(ports) == 0 {
		return err
	}
	return cluster.Await(ctx, readyInterval, func(ctx context.Context) error {
		limited, cancel := wait.ResponseTimeout(ctx, askTimeout)
		defer cancel()
		for _, port := range ports {
			if cluster.CheckListening(limited, net.JoinHostPort(expand.HostOf(n.Address()), port)) == nil {
				return nil
			}
		}
		return fmt.Errorf("no port of the image is open (%v): if the service uses another one, set %s.port", expand.List(ports), path)
	})
}
