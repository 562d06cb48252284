package custom

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/sys/container"
	"chaosctl/metrics/history"
)

// runJobsBefore runs the jobs that a node waits for. They use its network, which no fault has touched before its first start.
func (a *adapter) runJobsBefore(ctx context.Context, n cluster.NodeConfig, run cluster.RunFunc) error {
	if a.service.Compose == nil || n.HasRun {
		return nil
	}
	return a.runJobs(ctx, n, run, a.service.Compose.project.Needs(a.service.roles.Of(n.Index).Name))
}

// runRemainingJobs runs the jobs that no node waits for. A role that no other one needs is set up once all nodes are ready.
func (a *adapter) runRemainingJobs(ctx context.Context, n cluster.NodeConfig, run cluster.RunFunc) error {
	c := a.service.Compose
	if c == nil || a.service.isDependency(a.service.roles.Of(n.Index).Name) {
		return nil
	}
	var names []string
	for _, job := range c.Jobs {
		names = append(append(names, c.project.Needs(job)...), job)
	}
	return a.runJobs(ctx, n, run, names)
}

// runJobs runs the jobs among some services in their order, each once per cluster.
func (a *adapter) runJobs(ctx context.Context, n cluster.NodeConfig, run cluster.RunFunc, services []string) error {
	for _, name := range slices.DeleteFunc(services, func(name string) bool { return !a.service.Compose.isJob(name) }) {
		a.report(a.service.variables(n), "the job "+name)
		disk := filepath.Join(filepath.Dir(n.Dir), "job-"+name)
		_, err, _ := a.jobs.Do(disk, func() (any, error) {
			mark := filepath.Join(disk, "completed")
			if _, err := os.Stat(mark); err == nil {
				return nil, nil
			}
			if err := a.runJob(ctx, name, disk, run); err != nil {
				return nil, err
			}
			return nil, os.WriteFile(mark, nil, 0o600)
		})
		if err != nil {
			return fmt.Errorf("the job %s: %w", name, err)
		}
	}
	return nil
}

func (a *adapter) runJob(ctx context.Context, name, disk string, run cluster.RunFunc) (err error) {
	d := a.service
	s := d.Compose.project.Service(name)
	t := container.Task{Spec: d.Compose.container(name), Mode: container.Once, Image: d.imageFolders[s.Image], Disk: disk}
	var filled []string
	for i, m := range t.Mounts {
		if owner := d.Compose.project.Sharing(d.Compose.isJob).Owner(m); m.Kind == container.Volume && m.Source != "" {
			t.Mounts[i].Disk = filepath.Join(filepath.Dir(disk), history.NodeName(d.roles.Members(owner)[0]))
			filled = append(filled, t.Mounts[i].Disk)
		}
	}
	attempt := func(ctx context.Context) error {
		return (&step{Command: name}).judge(capture(ctx, t.Command(), bounded.MaxAnswer, run))
	}
	if s.Restarts {
		err = cluster.Await(ctx, setupInterval, attempt)
	} else {
		err = attempt(ctx)
	}
	for _, dir := range filled {
		if syncErr := syncFiles(dir); !errors.Is(syncErr, fs.ErrNotExist) { // a running node removes files
			err = errors.Join(err, syncErr)
		}
	}
	return err
}

// awaitExposedPort waits until a node listens on one of the ports that its image exposes. Compose files rarely repeat those of a database.
func (a *adapter) awaitExposedPort(ctx context.Context, n cluster.NodeConfig) error {
	node, path := a.service.node(n.Index)
	if !node.awaitsExposedPort {
		return nil
	}
	name, _ := a.service.imageName(node) // Parse has checked it
	ports, err := container.ExposedPorts(a.service.imageFolders[name])
	if err != nil || len(ports) == 0 {
		return err
	}
	return cluster.Await(ctx, readyInterval, func(ctx context.Context) error {
		limited, cancel := withLimit(ctx, askTimeout)
		defer cancel()
		for _, port := range ports {
			if cluster.CheckListening(limited, net.JoinHostPort(hostOf(n.Address()), port)) == nil {
				return nil
			}
		}
		return fmt.Errorf("no port of the image is open (%v): if the service uses another one, set %s.port", list(ports), path)
	})
}
