package profiler

import (
	"cmp"
	"context"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/sys/tracer"
	"chaosctl/internal/sys/wait"
	"chaosctl/metrics/history"
)

// armTimeout bounds the wait for a tracer. A node goes on without it afterwards.
const armTimeout = 5 * time.Second

// stepWatch has the tracers of one period.
type stepWatch struct {
	cancel func()
	ended  <-chan struct{} // closed by cancel
	spawn  func(task func(context.Context))
	runs   sync.WaitGroup

	hasLostNode atomic.Bool

	mu                 sync.Mutex // guards the fields below
	steps              map[profile.Place]profile.Step
	gaps               []string
	running, restarted history.Roles // those with a traced node
}

func startStepWatch(ctx context.Context, nodes []lab.Node) *stepWatch {
	ctx, cancel := context.WithCancel(ctx)
	w := &stepWatch{cancel: cancel, ended: ctx.Done(), steps: map[profile.Place]profile.Step{}}
	w.spawn = func(task func(context.Context)) { w.runs.Go(func() { task(ctx) }) }
	var armed sync.WaitGroup
	for _, n := range nodes {
		wait.AfterFunc(ctx, n.Process().Exited(), func() { w.hasLostNode.Store(true) })
		if !n.Running() || !w.claim(&w.running, n) {
			continue
		}
		pids, _ := n.Process().PIDs() // it has none if it has just ended
		armed.Add(1)
		w.spawn(func(ctx context.Context) { w.trace(ctx, n, pids, sync.OnceFunc(armed.Done), w.phaseOfSurvivor) })
	}
	armed.Wait()
	return w
}

// claim reports whether a node is the first of its kind in a list of roles, and adds its role. Third parties are never traced.
func (w *stepWatch) claim(traced *history.Roles, n lab.Node) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	role := n.Config().Roles.Of(n.Config().Index)
	if role.External || slices.ContainsFunc(*traced, role.CanReplace) {
		return false
	}
	*traced = append(*traced, role)
	return true
}

// traceStart delays a command until its tracer is ready.
func (w *stepWatch) traceStart(n lab.Node, cmd *exec.Cmd) error {
	if !w.claim(&w.restarted, n) {
		return nil
	}
	gate, err := tracer.NewGate()
	if err != nil {
		return err
	}
	gate.Wrap(cmd)
	w.spawn(func(ctx context.Context) {
		defer gate.Close()
		if pid, ok := gate.Await(ctx); ok {
			w.trace(ctx, n, []int{pid}, gate.Open, phaseAfterRestart)
		}
	})
	return nil
}

func (w *stepWatch) phaseOfSurvivor(tracer.Step) profile.Phase {
	if w.hasLostNode.Load() {
		return profile.Failover
	}
	return profile.Load
}

func phaseAfterRestart(s tracer.Step) profile.Phase {
	if s.HasSent {
		return profile.CatchUp
	}
	return profile.Start
}

// trace follows one run of a node until it ends, or ctx does. It calls proceed at least once.
func (w *stepWatch) trace(ctx context.Context, n lab.Node, pids []int, proceed func(), phaseOf func(tracer.Step) profile.Phase) {
	defer proceed()
	defer time.AfterFunc(armTimeout, proceed).Stop()
	config := n.Config()
	session, err := tracer.Start(ctx, tracer.Task{Processes: tracer.Identify(pids), Dir: config.Dir, ReportsSteps: true})
	if err != nil {
		w.addGap(err.Error())
		return
	}
	run := runSteps{role: config.Roles.Of(config.Index).Name, phaseOf: phaseOf, began: time.Now(), seen: map[profile.Place]sightings{}}
	for e := range session.Until(ctx) {
		if e.Refusal != "" {
			w.addGap("a node cannot be traced: " + e.Refusal)
			w.claim(&w.restarted, n) // its own tracer, such as strace, would fail at a traced start
		}
		proceed()
		run.add(e.Steps)
	}
	if err := session.Close(); err != nil {
		w.addGap(err.Error())
	}
	w.addRun(run)
}

// runSteps are the steps of one run of a node.
type runSteps struct {
	role    string
	phaseOf func(tracer.Step) profile.Phase
	began   time.Time
	seen    map[profile.Place]sightings
}

type sightings struct{ calls, reports int }

func (r runSteps) add(report []tracer.StepCount) {
	for _, s := range report {
		place := profile.Place{Role: r.role, Phase: r.phaseOf(s.Step), Call: s.Call, File: s.File}
		if before, isKnown := r.seen[place]; isKnown || len(r.seen) < profile.MaxSteps {
			r.seen[place] = sightings{before.calls + s.Count, before.reports + 1}
		}
	}
}

func (w *stepWatch) addRun(run runSteps) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for place, seen := range run.seen {
		step := profile.Step{Place: place, Count: seen.calls, IntervalMS: time.Since(run.began).Milliseconds() / int64(seen.reports)}
		other, isKnown := w.steps[place]
		if isKnown {
			step.Count += other.Count
			step.IntervalMS = min(step.IntervalMS, other.IntervalMS)
		}
		if isKnown || len(w.steps) < profile.MaxSteps {
			w.steps[place] = step
		}
	}
}

func (w *stepWatch) addGap(reason string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if gap := "no profile of files: " + reason; !slices.Contains(w.gaps, gap) {
		w.gaps = append(w.gaps, gap)
	}
}

// stop detaches the tracers. Of the steps during a failover, it keeps those that the load alone did not cause.
func (w *stepWatch) stop() (steps []profile.Step, gaps []string) {
	w.cancel()
	w.runs.Wait()
	for place, step := range w.steps {
		place.Phase = profile.Load
		if _, isUsual := w.steps[place]; !isUsual || step.Phase != profile.Failover {
			steps = append(steps, step)
		}
	}
	slices.SortFunc(steps, func(a, b profile.Step) int {
		return cmp.Or(cmp.Compare(a.Role, b.Role), cmp.Compare(a.Phase, b.Phase), cmp.Compare(a.File, b.File), cmp.Compare(a.Call, b.Call))
	})
	return steps, w.gaps
}
