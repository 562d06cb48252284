package profiler

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
)

// armTimeout bounds the wait for a tracer. A node goes on without it afterwards.
const armTimeout = 5 * time.Second

// stepWatch has the watches of one period.
type stepWatch struct {
	cancel func()
	runs   sync.WaitGroup

	hasLostNode atomic.Bool

	mu                 sync.Mutex // guards the fields below
	steps              map[profile.Place]profile.Step
	gaps               []string
	running, restarted history.Roles // those with an observed node
}

func startStepWatch(ctx context.Context, nodes []hookedNode) *stepWatch {
	ctx, cancel := context.WithCancel(ctx)
	w := &stepWatch{cancel: cancel, steps: map[profile.Place]profile.Step{}}
	var armed sync.WaitGroup
	for _, n := range nodes {
		wait.AfterFunc(ctx, n.Process().Exited(), func() { w.hasLostNode.Store(true) })
		if n.hook == nil {
			continue
		}
		gate := n.hook.NewGate()
		w.runs.Go(func() { w.watchStart(ctx, n, gate) })
		if n.Running() && w.claim(&w.running, n) {
			armed.Add(1)
			w.runs.Go(func() { w.watchRunning(ctx, n, sync.OnceFunc(armed.Done)) })
		}
	}
	armed.Wait()
	return w
}

// claim reports whether a node is the first of its kind in a list of roles, and adds its role.
func (w *stepWatch) claim(observed *history.Roles, n lab.Node) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	role := n.Config().Roles.Of(n.Config().Index)
	if slices.ContainsFunc(*observed, role.CanReplace) {
		return false
	}
	*observed = append(*observed, role)
	return true
}

func (w *stepWatch) watchRunning(ctx context.Context, n hookedNode, armed func()) {
	defer armed()
	pids, _ := n.Process().PIDs() // it has none if it has just ended
	task := n.task()
	task.Processes = tracer.Identify(pids)
	watch, err := n.hook.Watch(task)
	if err != nil {
		w.addGap(err.Error())
		return
	}
	w.follow(ctx, n, watch, armed, w.phaseOfSurvivor)
}

// watchStart observes the next start of a node from its first instruction, unless its role has had one.
func (w *stepWatch) watchStart(ctx context.Context, n hookedNode, gate *diskcalls.Gate) {
	defer gate.Open()
	run := gate.Await(ctx)
	if run == nil || !w.claim(&w.restarted, n) {
		return
	}
	watch, err := n.hook.WatchStart(run, n.task())
	if err != nil {
		w.addGap(err.Error())
		return
	}
	w.follow(ctx, n, watch, gate.Open, phaseAfterRestart)
}

func (w *stepWatch) phaseOfSurvivor(filecall.Step) profile.Phase {
	if w.hasLostNode.Load() {
		return profile.Failover
	}
	return profile.Load
}

func phaseAfterRestart(s filecall.Step) profile.Phase {
	if s.HasSent {
		return profile.CatchUp
	}
	return profile.Start
}

// follow records one run of a node until it ends, or ctx does. It calls proceed once it sees the calls.
func (w *stepWatch) follow(ctx context.Context, n lab.Node, session callhook.Watch, proceed func(), phaseOf func(filecall.Step) profile.Phase) {
	defer time.AfterFunc(armTimeout, proceed).Stop()
	config := n.Config()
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
	phaseOf func(filecall.Step) profile.Phase
	began   time.Time
	seen    map[profile.Place]sightings
}

type sightings struct{ calls, reports int }

func (r runSteps) add(report []filecall.StepCount) {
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
	w.gaps = each.AppendNew(w.gaps, "no profile of files: "+reason)
}

// stop ends the watches. Of the steps during a failover, it keeps those that the load alone did not cause.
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
