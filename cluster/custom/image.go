package custom

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/sys/container"
	"chaosctl/internal/sys/image"
	"chaosctl/internal/sys/procs"
)

// healthInterval replaces the interval of a health check, which would count as the time that a node needs to start.
const healthInterval = 50 * time.Millisecond

// WithImages returns the definition with the folders of its unpacked images, by the names in Kind.Images.
func (d *Definition) WithImages(folders map[string]string) *Definition {
	changed := *d
	changed.imageFolders = folders
	return &changed
}

func (d *Definition) imageName(n *Node) (string, error) {
	return expand(n.Image, variables{Vars: valuesOf(d.varsAsParams()), Folder: "."}) // the folder differs on workers
}

// images returns the names of all images, sorted.
func (d *Definition) images() []string {
	names := map[string]bool{}
	for _, n := range d.nodes() {
		if name, _ := d.imageName(n); name != "" { // Parse has checked it
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

func (d *Definition) checkImages(m *mistakes) {
	for path, n := range d.nodes() {
		switch name, err := d.imageName(n); {
		case n.Image == "":
		case d.Attach != nil:
			m.add(path+".image", "attach describes an existing service: remove image or attach")
		case err != nil:
			m.addTemplate(path+".image", err)
		case name == n.Image: // a var may get its value later
			m.addTemplate(path+".image", image.CheckName(name))
		}
	}
}

func (d *Definition) hasImage(index int) bool {
	n, _ := d.node(index)
	return n.Image != ""
}

// containerTask returns the container of a node.
func (d *Definition) containerTask(n *Node, v variables) (container.Task, error) {
	name, _ := d.imageName(n) // Parse has checked it
	t := container.Task{Spec: n.container, Image: d.imageFolders[name], Disk: v.disk}
	if t.Image == "" {
		return t, fmt.Errorf("the image %q was not fetched: give the file of the description as the system of a campaign", name)
	}
	t.User, t.Env, t.Hosts = cmp.Or(n.User, t.User), slices.Clone(t.Env), slices.Clone(t.Hosts)
	for name, text := range n.Env {
		value, err := expand(text, v)
		if err != nil {
			return t, err
		}
		t.Env = append(t.Env, name+"="+value)
	}
	if d.namesFolder {
		t.Mounts = append(slices.Clip(t.Mounts), container.Mount{Kind: container.Bind, Source: d.tlsFolder, Target: d.tlsFolder})
	}
	return t, nil
}

// containerCommand returns the command that starts the container of a node, or that runs a step in it.
func (d *Definition) containerCommand(mode container.Mode, text string, v variables) *exec.Cmd {
	n, _ := d.node(v.Node)
	t, err := d.containerTask(n, v)
	if err == nil && text != "" {
		t.Args, err = words(text, v)
	}
	if err != nil {
		return &exec.Cmd{Err: err}
	}
	if t.Mode = mode; mode == container.Step && strings.Contains(text, ".PID") {
		t.Mode = container.Outer
	}
	return t.Command()
}

// awaitHealthy waits until the container of a node runs and passes its health check.
func (a *adapter) awaitHealthy(ctx context.Context, n cluster.NodeConfig) error {
	return cluster.Await(ctx, healthInterval, func(ctx context.Context) error {
		t := container.Task{Mode: container.Probe, Disk: n.Dir}
		health, err := t.HealthCheck()
		if t.Args = health.Test; err != nil || len(t.Args) == 0 {
			return err
		}
		ctx, cancel := withLimit(ctx, health.Timeout)
		defer cancel()
		check := &step{Command: t.Args[0]}
		if err := check.judge(capture(ctx, t.Command(), bounded.MaxAnswer, runProbe)); err != nil {
			return fmt.Errorf("the health check of the image: %w", err)
		}
		return nil
	})
}

// runProbe is a cluster.RunFunc for a command that enters the node by itself, and whose output is no part of the node's log.
func runProbe(ctx context.Context, cmd *exec.Cmd) error {
	cmd.WaitDelay = askTimeout
	if err := cmd.Start(); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { procs.KillTrees(cmd.Process.Pid) })()
	return cmd.Wait()
}
