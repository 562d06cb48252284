package conformance

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner"
	"chaosctl/runner/cycle"
)

// labPatience bounds each check of a lab.
const labPatience = time.Minute

// Lab is Fault for the lab of a campaign, with the nodes of its system. The registry must be that of the campaign. It kills a node.
func Lab(ctx context.Context, executable string, r runner.Registry, c runner.Campaign) []Result {
	return Fault(ctx, executable, r, c, "")
}

// labTrial is one cluster in the lab under test.
type labTrial struct {
	*bench

	cluster lab.Cluster
	node    lab.Node // the last one
}

// checkLab stops at the first failure, because each check builds on those before it.
func checkLab(ctx context.Context, r runner.Registry, c runner.Campaign, emit func(string, error)) (err error) {
	b, err := newBench(r, c, fault.Fault{})
	if err != nil {
		return err
	}
	if err := checkKind(b.place); err != nil {
		return err
	}
	dir, err := b.tempDir()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	b.settings.Nodes = cmp.Or(b.place.Attached, b.settings.Nodes)
	if b.lab, err = b.place.Open(ctx, b.settings.Nodes); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.lab.Close()) }()
	t, configs := &labTrial{bench: b}, cycle.NodeConfigs(b.lab, b.settings, dir)
	if t.cluster, err = b.lab.NewCluster(b.server, configs, dir); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.cluster.Close(context.WithoutCancel(ctx))) }()
	if connector, ok := b.server.(cluster.Connector); ok {
		disconnect, connectErr := connector.Connect(ctx, configs, dir)
		if connectErr != nil {
			return connectErr
		}
		defer func() { err = errors.Join(err, disconnect()) }()
	}
	for _, check := range []struct {
		name  string
		needs lab.Capability
		run   func(context.Context) error
	}{
		{"start", "", t.checkStart},
		{"pause", lab.Signals, t.checkPause},
		{"kill", lab.Signals, t.checkKill},
		{"restart", lab.Signals, t.checkRestart},
		{"commands", lab.Commands, t.checkCommands},
		{"links", lab.Links, t.checkCut},
		{"close", "", t.checkClose},
	} {
		if check.needs == "" || t.has(check.needs) {
			limited, cancel := context.WithTimeout(ctx, labPatience)
			problem := check.run(limited)
			cancel()
			if emit(check.name, problem); problem != nil {
				break
			}
		}
	}
	return nil
}

func (t *labTrial) has(c lab.Capability) bool { return slices.Contains(t.place.Capabilities, c) }

func checkKind(k lab.Kind) error {
	switch {
	case k.Name == "" || k.Host == nil || k.Open == nil:
		return errors.New("a lab needs Name, Host and Open")
	case k.Attached > 0 && (k.Sandboxed || k.Can(lab.LocalFiles) || k.Can(lab.LocalProcesses)):
		return errors.New("the nodes of an attached lab belong to their owner: remove Sandboxed, LocalFiles and LocalProcesses")
	}
	return nil
}

func (t *labTrial) checkStart(ctx context.Context) error {
	if err := t.cluster.Start(ctx); err != nil {
		return err
	}
	if count := len(t.cluster.Nodes()); count != t.settings.Nodes {
		return fmt.Errorf("the cluster has %d nodes, not %d", count, t.settings.Nodes)
	}
	for i, n := range t.cluster.Nodes() {
		if t.node = n; n.Config().Index != i || !n.Running() || len(n.Exits()) > 0 {
			return fmt.Errorf("node %d must have this index, run, and have no exit", i)
		}
		if pids, err := n.Process().PIDs(); err != nil || len(pids) == 0 {
			return errors.Join(fmt.Errorf("node %d lists no process", i), err)
		}
		log, err := n.Log()
		if err == nil {
			err = errors.Join(log.Close(), t.server.Ready(ctx, n.Config()))
		}
		if err != nil {
			return fmt.Errorf("node %d: %w", i, err)
		}
	}
	return nil
}

func (t *labTrial) checkPause(ctx context.Context) error {
	p := t.node.Process()
	send := func(sig syscall.Signal) error {
		if err := p.Signal(sig); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, fault.HealTimeout)
		defer cancel()
		return cluster.Await(ctx, pollInterval, func(context.Context) error {
			states, err := p.ThreadStates()
			if err == nil && (len(states) == 0 || slices.ContainsFunc(states, func(s byte) bool { return s == 'T' != (sig == syscall.SIGSTOP) })) {
				err = fmt.Errorf("after %s, the threads have the states %q", unix.SignalName(sig), states)
			}
			return err
		})
	}
	return errors.Join(send(syscall.SIGSTOP), send(syscall.SIGCONT))
}

func (t *labTrial) checkKill(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, fault.HealTimeout)
	defer cancel()
	p, earlier := t.node.Process(), len(t.node.Exits())
	if err := p.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	if !wait.For(ctx, p.Exited()) {
		return errors.New("after SIGKILL, Exited stays open")
	}
	if exits := t.node.Exits(); len(exits) != earlier+1 || !exits[earlier].Killed {
		return fmt.Errorf("after SIGKILL, Exits must have one more, with Killed: it has %+v", exits)
	}
	for i, n := range t.cluster.Nodes() {
		if isLast := i == t.settings.Nodes-1; n.Running() == isLast {
			return fmt.Errorf("after SIGKILL of the last node, Running of node %d is %t", i, isLast)
		}
	}
	return nil
}

func (t *labTrial) checkRestart(ctx context.Context) error {
	if err := t.node.Start(ctx); err != nil {
		return err
	}
	if !t.node.Running() || wait.IsClosed(t.node.Process().Exited()) {
		return errors.New("after Start, the node must run with a new Process")
	}
	return t.server.Ready(ctx, t.node.Config())
}

func (t *labTrial) checkCommands(ctx context.Context) error {
	var output bytes.Buffer
	cmd := exec.Command("sh", "-c", "echo hello; exit 3")
	cmd.Stdout = &output
	if err := t.node.Run(ctx, cmd); err == nil || output.String() != "hello\n" {
		return errors.Join(fmt.Errorf("a command that prints hello and fails must give that output and an error: it gave %q", &output), err)
	}
	return nil
}

// checkCut accepts a lab that cannot probe its links.
func (t *labTrial) checkCut(ctx context.Context) error {
	link := lab.Link{From: 0, To: t.settings.Nodes - 1}
	if t.lab.Network() == nil || link.To == 0 {
		return errors.New("this check needs a Network, and two nodes")
	}
	want := func(passes bool) error {
		if reaches, err := t.lab.Reaches(ctx, link); err == nil && reaches != passes {
			return fmt.Errorf("a link must pass packets only while it is not cut: Reaches is %t, want %t", reaches, passes)
		}
		return nil
	}
	cut, err := t.lab.Network().Cut(ctx, []lab.Link{link})
	if err != nil {
		return err
	}
	err = errors.Join(want(false), cut.Heal(ctx), cut.Heal(ctx), want(true))
	if watched, ok := cut.(lab.Watched); ok {
		err = errors.Join(err, watched.Leak())
	}
	_, countErr := cut.Packets(ctx)
	return errors.Join(err, countErr)
}

// checkClose leaves a killed node to an attached cluster.
func (t *labTrial) checkClose(ctx context.Context) error {
	isAttached := !t.place.IsDisposable()
	if isAttached && t.has(lab.Signals) {
		if err := t.checkKill(ctx); err != nil {
			return err
		}
	}
	if err := errors.Join(t.cluster.Close(ctx), t.cluster.Close(ctx)); err != nil {
		return err
	}
	return joined.First(t.cluster.Nodes(), func(i int, n lab.Node) error {
		switch {
		case n.Running() != isAttached:
			return fmt.Errorf("after Close, only attached nodes run, and all of them: Running of node %d is %t", i, n.Running())
		case isAttached:
			return t.server.Ready(ctx, n.Config())
		}
		return nil
	})
}
