package conformance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/runner"
	"chaosctl/runner/cycle"
	"chaosctl/runner/injection"
	"chaosctl/runner/load"
	"chaosctl/runner/tools/doctor"
)

const (
	injectTimeout = 30 * time.Second // as in a cycle
	pollInterval  = 10 * time.Millisecond
)

// bench starts a new cluster for each injection of a fault.
type bench struct {
	fault         fault.Fault
	settings      cycle.Settings
	place         lab.Kind
	lab           lab.Lab
	server        cluster.Server
	service       *system.Kind // nil for idle nodes
	program, next string       // as in fault.Setup
	workload      *load.Kind   // nil for idle nodes

	injectTime time.Duration // of the last injection that succeeded
}

func newBench(r runner.Registry, c runner.Campaign, f fault.Fault) (b *bench, err error) {
	s := c.Settings
	s.Nodes = cmp.Or(s.Nodes, runner.DefaultNodes)
	s.QuorumTimeout, s.Writes, s.Concurrency = cmp.Or(s.QuorumTimeout, runner.DefaultQuorumTimeout), 1, 1
	b = &bench{fault: f, server: doctor.IdleFor(f), next: doctor.NextIdleProgram()}
	if c.System != "" || c.Definition != "" {
		service, err := r.System(c.System)
		if err != nil {
			return nil, err
		}
		if err := runner.CheckProgram(service, c.Binary); err != nil {
			return nil, err
		}
		b.program, b.next = c.Binary, cmp.Or(c.NextBinary, c.Binary)
		values, err := runner.SystemSettings(service, c.SetWithSecrets())
		if err != nil {
			return nil, err
		}
		d := service.Defaults
		s.Quorum, s.ReadyTimeout = cmp.Or(s.Quorum, d.Copies), cmp.Or(s.ReadyTimeout, d.ReadyTimeout)
		b.service, b.server = &service, service.Open(system.Options{Program: c.Binary, Timeout: time.Second, Settings: values})
		b.workload = &r.Workloads[max(0, slices.Index(r.WorkloadNames(), cmp.Or(s.Workload, d.Workload)))]
	}
	s.Quorum = cmp.Or(s.Quorum, cycle.Majority(s.Nodes))
	b.settings = s
	b.place, err = r.Lab(c.Lab)
	return b, err
}

// injectionRun is one injection into a cluster of its own.
type injectionRun struct {
	*bench
	nodes     lab.Cluster
	configs   []cluster.NodeConfig
	harness   *injection.Harness
	spy       *spy
	cleanup   []func(context.Context) error
	seed      uint64
	primary   int
	injection fault.Injection // nil until one has succeeded
	killed    []int           // by the check
}

// run returns the error of a check, and what the fault has left behind.
func (b *bench) run(ctx context.Context, check func(*injectionRun) error) (err, left error) {
	before := b.processes()
	t := &injectionRun{bench: b}
	if err = t.start(ctx); err == nil {
		if err = check(t); err == nil {
			left = t.checkHealthy(ctx)
		}
	}
	for _, step := range slices.Backward(t.cleanup) {
		left = errors.Join(left, step(context.WithoutCancel(ctx)))
	}
	return err, errors.Join(left, b.checkLinks(ctx), b.checkProcesses(ctx, before))
}

func (t *injectionRun) push(step func(context.Context) error) { t.cleanup = append(t.cleanup, step) }

func (b *bench) tempDir() (string, error) {
	parent := ""
	if b.place.HasPrivateMounts() {
		parent = "/run" // it ends with the sandbox
	}
	dir, err := os.MkdirTemp(parent, "chaosctl-conformance")
	if err != nil {
		return "", err
	}
	return dir, os.Chmod(dir, 0o755) // a node may run as another user
}

func (t *injectionRun) start(ctx context.Context) error {
	dir, err := t.tempDir()
	if err != nil {
		return err
	}
	t.push(func(context.Context) error { return os.RemoveAll(dir) })
	t.configs = cycle.NodeConfigs(t.lab, t.settings, dir)
	t.harness, err = injection.Build(injection.Blueprint{
		Lab: t.lab, Server: t.server, Configs: t.configs, LogDir: dir, Program: t.program, NextProgram: t.next,
	})
	if err != nil {
		return err
	}
	t.push(t.harness.Close)
	if connector, ok := t.server.(cluster.Connector); ok {
		disconnect, err := connector.Connect(ctx, t.configs, dir)
		if err != nil {
			return err
		}
		t.push(func(context.Context) error { return disconnect() })
	}
	t.nodes = t.harness.Cluster
	prepared, err := t.harness.Prepare(ctx, t.fault)
	if err != nil {
		return err
	}
	t.spy = &spy{fault: prepared}
	ready, cancel := t.settings.ReadyContext(ctx)
	defer cancel()
	if err := t.nodes.Start(ready); err != nil {
		return fmt.Errorf("start the nodes: %w", err)
	}
	if t.service == nil {
		return doctor.WriteData(t.nodes)
	}
	return t.startWrites(ctx, ready)
}

// startWrites keeps the system busy with the warm-up of its workload. It returns once a write was acknowledged.
func (t *injectionRun) startWrites(ctx, ready context.Context) error {
	env := cycle.Env(t.settings, t.server, t.service.Traits(), t.configs, 1)
	env.Rand = rand.New(rand.NewPCG(0, 0))
	w, err := t.workload.New(env)
	if err != nil {
		return fmt.Errorf("the workload %s does not suit %s: %w", t.workload.Name, t.service.Name, err)
	}
	try := 0
	write := func(ctx context.Context) error {
		if try++; w.WarmUp == nil {
			return nil
		}
		if r := w.WarmUp(ctx, t.configs[t.primary], env.Namespace, try); r.Outcome != cluster.Acknowledged {
			return fmt.Errorf("no write is acknowledged: %+v", r)
		}
		return nil
	}
	err = cluster.Await(ready, pollInterval, func(ctx context.Context) error {
		leader, err := t.server.Leader(ctx, t.configs)
		if err != nil {
			return fmt.Errorf("find the leader: %w", err)
		}
		t.primary = min(max(leader, 0), len(t.configs)-1)
		return write(ctx)
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	var writer sync.WaitGroup
	writer.Go(func() {
		for ticks := time.Tick(pollInterval); ctx.Err() == nil; <-ticks {
			_ = write(ctx) // the fault makes it fail
		}
	})
	t.push(func(context.Context) error { cancel(); writer.Wait(); return nil })
	return nil
}

// inject injects the fault, again and again while it finds no target.
func (t *injectionRun) inject(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, injectTimeout, fmt.Errorf("not injected within %v", injectTimeout))
	t.push(func(context.Context) error { cancel(); return nil }) // as in a cycle, the context outlives the injection
	f := t.spy.fault
	f.Injector = t.spy
	start := time.Now()
	moment := injection.Moment{
		Primary: t.primary, Requests: doctor.OneRequest{}, ReadyTimeout: t.settings.RestartLimit(), Elapsed: func() time.Duration { return time.Since(start) },
	}
	for ticks := time.Tick(pollInterval); ; <-ticks {
		began := time.Now()
		moment.Rand = rand.New(rand.NewPCG(t.seed, 0))
		injecting, cancel := context.WithCancel(ctx)
		t.spy.cancel = cancel
		if t.injection, err = t.harness.Inject(injecting, f, moment); err == nil {
			t.injectTime = time.Since(began)
		}
		if _, hasNoTarget := errors.AsType[*fault.NoTargetError](err); !hasNoTarget || time.Since(start) > maxHold {
			return err
		}
	}
}

// spy stands between the harness and a fault, to bring about what the harness would spare it.
type spy struct {
	fault.Injection // of the fault itself
	fault           fault.Fault
	cancel          context.CancelFunc // ends the context of Inject
	cancelAfter     *time.Duration
	cancelsHeal     bool
}

func (s *spy) DisksLost(quorum int) int { return s.fault.DisksLost(quorum) }

func (s *spy) Inject(ctx context.Context, t fault.Target) (_ fault.Injection, err error) {
	switch {
	case s.cancelAfter == nil:
	case *s.cancelAfter == 0:
		s.cancel()
	default:
		defer time.AfterFunc(*s.cancelAfter, s.cancel).Stop()
	}
	if s.Injection, err = s.fault.Injector.Inject(ctx, t); err != nil || s.Injection == nil {
		return nil, err
	}
	return s, nil
}

func (s *spy) Heal(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if s.cancelsHeal {
		cancel()
	}
	return s.Injection.Heal(ctx)
}
