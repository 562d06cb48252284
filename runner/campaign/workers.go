package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/event"
	"chaosctl/runner/fleet"
)

// Programs returns every child process of an executable that runs campaigns with this registry.
func Programs(r runner.Registry) []cluster.Program {
	preflight := runner.ServePreflight(func(c runner.Campaign) (*runner.Plan, error) { return catalog.Plan(r, c) })
	return append(catalog.Programs(r), preflight, fleet.WorkerProgram())
}

// workers are the settings of a campaign with workers. They are stored, so they have no secret. The zero value is the plain loop.
type workers struct {
	Local   int           `json:"local,omitempty"`
	Engine  fleet.Access  `json:"engine,omitzero"`
	Limit   int           `json:"limit,omitempty"` // of cycles at a time; 0 for none
	Timeout time.Duration `json:"timeout,omitempty"`
}

// HasWorkers reports whether the shards of the plan travel over an engine.
func (p *Plan) HasWorkers() bool { return p.workers.Local > 0 || p.workers.Engine.URL != "" }

// UseWorkers applies the settings of a request that are about workers. A stored campaign keeps those that the request does not give.
func (p *Plan) UseWorkers(q Request) error {
	w := &p.workers
	w.Local, w.Limit = or(q, "workers", q.Workers, w.Local), cmp.Or(q.Parallel, w.Limit)
	w.Timeout = or(q, "worker-timeout", q.WorkerTimeout, w.Timeout, fleet.DefaultTimeout)
	if q.Engine == "" && slices.Contains(q.Explicit, "engine") {
		w.Engine = fleet.Access{}
	}
	w.Engine = fleet.Access{
		URL: cmp.Or(q.Engine, w.Engine.URL), CA: or(q, "engine-ca", q.EngineCA, w.Engine.CA), Cert: or(q, "engine-cert", q.EngineCert, w.Engine.Cert),
		Key: or(q, "engine-key", q.EngineKey, w.Engine.Key), Creds: or(q, "engine-creds", q.EngineCreds, w.Engine.Creds),
	}
	switch {
	case w.Local < 0 || w.Local > fleet.MaxWorkers:
		return inputError("--workers: %d must be from 0 to %d", w.Local, fleet.MaxWorkers)
	case w.Timeout < time.Second:
		return inputError("--worker-timeout: %v must be at least 1s", w.Timeout)
	case w.Engine.URL == "" && w.Engine != fleet.Access{}:
		return inputError("--engine-ca, --engine-cert, --engine-key and --engine-creds need --engine")
	case !p.HasWorkers():
		*w = workers{}
		return nil
	case !p.Place.Sandboxed:
		return inputError("--workers and --engine need a sandbox for each cycle, but all workers would share the nodes of the lab %s", p.Place.Name)
	case w.Engine.URL == "":
		return nil
	}
	endpoint, err := w.Engine.Resolve(os.Getenv)
	p.endpoint, w.Engine = &endpoint, endpoint.Access
	return err
}

// checkHosts returns every reason why the cycles cannot run. Workers on other hosts check these themselves.
func (p *Plan) checkHosts(ctx context.Context) error {
	if !p.HasWorkers() {
		return p.Plan.Preflight(ctx)
	}
	var err error
	if p.endpoint == nil && p.workers.Engine.URL != "" { // it was stored
		if err := p.UseWorkers(Request{}); err != nil {
			return err
		}
	}
	if p.workers.Local > 0 {
		err = p.Plan.Preflight(ctx)
	} else {
		err = errors.Join(runner.CheckProgram(p.Service, p.Binary), p.FetchImages(ctx, p.Service, io.Discard))
	}
	switch {
	case err != nil:
	case p.endpoint != nil:
		err = fleet.Check(ctx, *p.endpoint, p.Plan)
	default:
		_, err = findServer(p.Registry)
	}
	return err
}

// findServer returns an executable with the embedded server: this one if its registry has it, or else an installed chaosctl.
func findServer(r runner.Registry) (string, error) {
	executable, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find this program: %w", err)
	}
	if slices.ContainsFunc(r.Programs, func(p cluster.Program) bool { return p.Name == fleet.ServerProgram }) {
		return executable, nil
	}
	for _, name := range []string{filepath.Join(filepath.Dir(executable), "chaosctl"), "chaosctl"} {
		if installed, err := exec.LookPath(name); err == nil && installed != executable {
			return installed, nil
		}
	}
	return "", &fleet.Error{Err: errors.New(
		"this program has no embedded engine: add natsengine.Program() to the Programs of its registry, install chaosctl, or give --engine")}
}

// runOnWorkers is runner.Run with a coordinator.
func (p *Plan) runOnWorkers(ctx context.Context, o Options, options runner.Options) (runner.Result, error) {
	handle, finished := options.Handle, options.Finished
	coordinator, err := p.startWorkers(ctx, o, handle)
	if err != nil {
		return runner.Result{}, err
	}
	if coordinator == nil {
		options.Launcher = stoppedLauncher{}
		return runner.Run(ctx, p.Plan, options)
	}
	options.Launcher = coordinator
	options.Handle = func(e event.Event) error {
		if e.Record != nil {
			coordinator.Count(*e.Record, e.Type == event.CycleRevised)
		}
		return handle(e)
	}
	if finished != nil {
		options.Finished = p.finished(func(r metrics.Record) {
			if coordinator.Count(r, false); o.Resumed != nil {
				o.Resumed(r)
			}
		})
	}
	result, err := runner.Run(ctx, p.Plan, options)
	return result, errors.Join(err, coordinator.Close())
}

// startWorkers returns nil if the user has stopped the campaign meanwhile.
func (p *Plan) startWorkers(ctx context.Context, o Options, handle func(event.Event) error) (*fleet.Coordinator, error) {
	options := fleet.Options{
		Plan: p.Plan, StartedAt: p.startedAt, Engine: p.endpoint, Workers: p.workers.Local, Limit: p.workers.Limit, Timeout: p.workers.Timeout, Heal: o.Heal,
		Notice: func(text string) {
			_ = handle(event.Event{Type: event.WorkersChanged, Time: time.Now(), Message: text}) // the next result meets the error, too
		},
	}
	if p.endpoint == nil {
		var err error
		if options.Server, err = findServer(p.Registry); err != nil {
			return nil, err
		}
	}
	starting, cancel := context.WithCancel(ctx)
	defer cancel()
	wait.AfterFunc(starting, o.Stop, cancel)
	coordinator, err := fleet.Start(starting, options)
	if err != nil && starting.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return coordinator, err
}

// stoppedLauncher runs the shards of a campaign that was stopped before it had workers.
type stoppedLauncher struct{}

func (stoppedLauncher) Launch(context.Context, runner.Shard, <-chan struct{}) (<-chan event.Event, error) {
	events := make(chan event.Event, 1)
	events <- event.Event{Type: event.ShardStopped, Time: time.Now(), StopReason: &event.StopReason{Code: event.Interrupted, Message: "the campaign was interrupted"}}
	close(events)
	return events, nil
}
