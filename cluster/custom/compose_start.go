package custom

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sync/singleflight"

	"chaosctl/cluster"
	"chaosctl/cluster/custom/internal/request"
	"chaosctl/internal/sys/container"
	"chaosctl/metrics/history"
)

// jobRunner runs the jobs of a Compose file.
type jobRunner struct {
	*session

	running singleflight.Group // by the folders of the jobs
}

// runJobsBefore runs the jobs that a node waits for. They use its network, which no fault has touched before its first start.
func (j *jobRunner) runJobsBefore(ctx context.Context, n cluster.NodeConfig, run cluster.RunFunc) error {
	if j.topology.compose == nil || n.HasRun {
		return nil
	}
	return j.runJobs(ctx, n, run, j.topology.compose.project.Needs(j.topology.roles.Of(n.Index).Name))
}

// runRemainingJobs runs the jobs that no node waits for. A role that no other one needs is set up once all nodes are ready.
func (j *jobRunner) runRemainingJobs(ctx context.Context, n cluster.NodeConfig, run cluster.RunFunc) error {
	c := j.topology.compose
	if c == nil || j.topology.isDependency(j.topology.roles.Of(n.Index).Name) {
		return nil
	}
	var names []string
	for _, job := range c.Jobs {
		names = append(append(names, c.project.Needs(job)...), job)
	}
	return j.runJobs(ctx, n, run, names)
}

// runJobs runs the jobs among some services in their order, each once per cluster.
func (j *jobRunner) runJobs(ctx context.Context, n cluster.NodeConfig, run cluster.RunFunc, services []string) error {
	for _, name := range slices.DeleteFunc(services, func(name string) bool { return !j.topology.compose.isJob(name) }) {
		j.report(j.topology.variables(n), "the job "+name)
		disk := filepath.Join(filepath.Dir(n.Dir), "job-"+name)
		_, err, _ := j.running.Do(disk, func() (any, error) {
			mark := filepath.Join(disk, "completed")
			if _, err := os.Stat(mark); err == nil {
				return nil, nil
			}
			if err := j.runJob(ctx, name, disk, run); err != nil {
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

func (j *jobRunner) runJob(ctx context.Context, name, disk string, run cluster.RunFunc) (err error) {
	c := j.topology.compose
	s := c.project.Service(name)
	t := container.Task{Spec: c.container(name), Mode: container.Once, Image: j.launcher.imageFolders[s.Image], Disk: disk}
	var filled []string
	for i, m := range t.Mounts {
		if owner := c.project.Sharing(c.isJob).Owner(m); m.Kind == container.Volume && m.Source != "" {
			t.Mounts[i].Disk = filepath.Join(filepath.Dir(disk), history.NodeName(j.topology.roles.Members(owner)[0]))
			filled = append(filled, t.Mounts[i].Disk)
		}
	}
	attempt := func(ctx context.Context) error {
		return request.RunCommand(ctx, t.Command(), run)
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
