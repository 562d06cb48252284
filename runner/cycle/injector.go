package cycle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/runner/injection"
	"chaosctl/runner/leases"
)

// injector finds free nodes for the faults of a round, and injects each while requests are in flight.
type injector struct {
	scope
	logs     *logScanner
	attached *attachment
	leases   *leases.Table
	roundLoad
	liveness *livenessChecker

	faults  []scheduledFault // of the round
	isTimed bool
	closed  <-chan struct{} // ends the wait for a node
}

// inject injects a fault. An existing service must be healthy first.
func (in *injector) inject(ctx context.Context, f *scheduledFault) (fault.Injection, error) {
	return in.attached.inject(ctx, f.Fault, func() (fault.Injection, error) { return in.injectWhenFree(ctx, f) })
}

// abandon frees the nodes of a fault whose injection has failed.
func (in *injector) abandon(f *scheduledFault) { in.leases.Release(&f.Fault) }

// stepsTimeout bounds a fault that works in steps. The built-in ones bound each step, too.
const stepsTimeout = 2 * time.Hour

// injectSteps injects a fault that works in steps. It calls begun first, so that later faults of the round begin during its steps.
func (in *injector) injectSteps(ctx context.Context, f *scheduledFault, begun func()) (fault.Injection, error) {
	limited, cancel := context.WithTimeoutCause(ctx, stepsTimeout, fmt.Errorf("its steps took more than %v", stepsTimeout))
	defer cancel()
	p := &pacer{plan: in.plan, roundLoad: in.roundLoad, liveness: in.liveness}
	if !in.isTimed {
		p.held = in.part.Pace()
	}
	defer p.Release(1)
	begun()
	f.pacer = p
	return in.inject(limited, f)
}

// injectWhenFree injects a fault once its nodes are free. If it finds no target, it is tried again with the next write.
func (in *injector) injectWhenFree(ctx context.Context, f *scheduledFault) (fault.Injection, error) {
	waiting, cancel := until(ctx, in.closed, nil)
	defer cancel()
	moment := injection.Moment{
		Rand:         in.plan.stream(f.purpose(forFault)),
		Elapsed:      in.rec.elapsed,
		Pacer:        f.pacer,
		ReadyTimeout: in.plan.Settings.RestartLimit(),
		Choose:       func(shuffled []int, count int) ([]int, error) { return in.choose(f, shuffled, count) },
	}
	for {
		moment.Primary = in.primary(ctx, f)
		aim := f.Aim(in.plan.Settings.Nodes, moment.Primary)
		if aim.Count == 1 && len(f.preferred) == 1 && slices.Contains(aim.Among, f.preferred[0]) {
			aim.Among = f.preferred
		}
		if conflict := in.leases.Acquire(&f.Fault, aim); conflict != nil {
			if err := conflict.Await(waiting); err != nil {
				return nil, err
			}
			continue // the primary may have changed
		}
		in.awaitTarget(waiting, f, aim)
		f.avoided = in.namedByOthers(f, moment.Primary)
		injected, err := in.injectIntoLoad(ctx, f, moment)
		if _, isEarly := errors.AsType[*fault.NoTargetError](err); !isEarly {
			return injected, err
		}
		in.abandon(f)
		if waiting.Err() != nil {
			return nil, err
		}
		if waitErr := in.part.AwaitSent(waiting, in.part.Sent()+1); waitErr != nil {
			return nil, err
		}
	}
}

// leaderPatience bounds the search for the leader before a fault that has a planned moment and does not aim at the leader. A slow response
// must not delay that fault.
const leaderPatience = 50 * time.Millisecond

func (in *injector) primary(ctx context.Context, f *scheduledFault) int {
	if len(f.start) > 0 && f.ignoresPrimary(in.plan.Settings.Nodes) {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, leaderPatience)
		defer cancel()
	}
	if len(in.rec.history.Writers) == 0 {
		return in.nodes.leader(ctx, in.part.Primary())
	}
	if len(in.plan.System.Roles) > 0 {
		in.nodes.askLeader(ctx) // for the history: a node behind the front ends may lead
	}
	return in.nodes.firstWriter()
}

// namedByOthers returns the nodes that other faults of the round name explicitly, if those faults begin together with this one and cannot
// share a node with it.
func (in *injector) namedByOthers(f *scheduledFault, primary int) (nodes []int) {
	for i := range in.faults {
		other := &in.faults[i]
		isConflicting := other != f && other.Spec.ConflictKey == f.Spec.ConflictKey
		if isConflicting && len(other.start) == 0 {
			if aim := other.Aim(in.plan.Settings.Nodes, primary); aim.Count == len(aim.Among) {
				nodes = append(nodes, aim.Among...)
			}
		}
	}
	return nodes
}

// injectIntoLoad injects a fault while requests are in flight. A round with a fixed number of operations could use them up before a lasting
// fault is active. So it holds some of them back until then.
func (in *injector) injectIntoLoad(ctx context.Context, f *scheduledFault, m injection.Moment) (fault.Injection, error) {
	m.Requests = in.part
	lasts := f.Spec.Coverage.Contained || f.Duration > 0
	if lasts && !in.isTimed && !f.Spec.Steps {
		held := in.part.Held()
		defer held.Release()
		m.Requests = held
	}
	if !f.Spec.Coverage.MidWrite { // it must not miss its moment
		in.logs.mark()
	}
	switch {
	case !in.isTimed, in.solo != "":
	case len(f.preferred) > 0: // a fault that follows an event starts without delay
		in.part.Burst(ctx, 0)
	case in.bursts != nil: // the burst around a fault has one change for every two clients
		in.part.Burst(ctx, 1+in.plan.stream(f.purpose(forMoment)).IntN((in.plan.Settings.Clients()+1)/2))
	default:
		in.part.Burst(ctx, 1+in.plan.stream(f.purpose(forMoment)).IntN(in.plan.Settings.Clients()))
	}
	return in.nodes.harness.Inject(ctx, f.WithDrawn(in.plan.Drawn[in.plan.windowID(f)]), m)
}

// choose is fault.Target.Choose. It prefers the node of the fault's event, and then those that no other fault of the round names.
func (in *injector) choose(f *scheduledFault, shuffled []int, count int) ([]int, error) {
	rank := func(node int) int {
		switch {
		case slices.Contains(f.preferred, node):
			return 0
		case slices.Contains(f.avoided, node):
			return 2
		}
		return 1
	}
	ranked := slices.SortedStableFunc(slices.Values(shuffled), func(a, b int) int { return rank(a) - rank(b) })
	nodes, conflict := in.leases.Choose(&f.Fault, ranked, count)
	if conflict != nil || len(nodes) < count {
		return nil, &fault.NoTargetError{Reason: "other faults held the nodes"}
	}
	return nodes, nil
}
