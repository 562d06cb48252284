package cycle

import (
	"cmp"
	"context"
	"slices"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/schedule"
)

// Experiment is a short cycle that tests the description of a service, and not the service. Its nodes end while no request is in flight.
type Experiment struct {
	Kills [][]int // groups of nodes; each group is restarted before the next one is killed
	// NeedsFailover lets clients work while a group is down.
	NeedsFailover bool
	// Fault is healed right after its injection. It may be nil.
	Fault        *fault.Fault
	SkipsDrivers bool
	Observes     profile.Subject // as in Try
	Operations   int             // the number of operations in each round; 0 for operationsPerLoad

	losesData    bool // the killed nodes return without the changes of the cycle
	watchesFiles bool // watch the writes outside the nodes' folders; without losesData, also the reads
	// hasOtherFiles is set if an earlier experiment has seen the nodes change files outside their folders.
	hasOtherFiles bool
	// reconnectsSlowly is set if an earlier experiment has seen that the service needs its whole recovery limit to reconnect. lossRecovery
	// then restarts no other nodes.
	reconnectsSlowly bool
	// readsRealData gets the result of a readControl. It is nil in other experiments.
	readsRealData *bool
}

// Leader stands in Experiment.Kills for the node that leads at that time.
const Leader = -1

// operationsPerLoad is the length of each round of an experiment.
const operationsPerLoad = 16

// loads returns the number of rounds of load. A loss has one round before it and two after it. So the later operations reuse any IDs that
// the loss has freed, which exposes an invariant that only asks whether an ID exists.
func (e *Experiment) loads() int {
	switch {
	case e.losesData && e.readsRealData == nil:
		return 3
	case e.NeedsFailover:
		return 1 + len(e.Kills)
	}
	return 1
}

// RunExperiment runs an experiment in place of the schedule. Like any cycle, it may leave its cluster to the next one.
func (r *Runner) RunExperiment(ctx context.Context, number int, e Experiment) Result {
	planned := r.Try
	defer func() { r.Try = planned }()
	r.Try = Try{
		Schedule:   schedule.Schedule{Name: "control", Rounds: make([]schedule.Round, e.loads()), Options: schedule.Options{Work: planned.Schedule.Work}},
		Settings:   planned.Settings,
		Workload:   planned.Workload,
		Policy:     Policy{IsControl: true, SingleAttempt: true, SkipsDrivers: e.SkipsDrivers, SkipsDatabase: true},
		Observes:   e.Observes,
		experiment: &e,
	}
	r.Settings.Writes = cmp.Or(e.Operations, operationsPerLoad) * e.loads()
	r.Settings.Guarantees.Bounded = false // so few operations show no leak
	return r.Run(ctx, number, 1)
}

// CheckSeededLoss takes acknowledged changes from all nodes that hold data, and reports whether the checkers notice. The runner must have
// no cluster.
func (r *Runner) CheckSeededLoss(ctx context.Context) metrics.SeededLoss {
	result := lossControl{r}.run(ctx)
	if !result.Reported && ctx.Err() != nil {
		return metrics.SeededLoss{Checkers: []string{}, Reason: "the control for losses was interrupted; if the time ran out, raise --for"}
	}
	return result
}

// FindUnsyncedOutside returns a file outside their folders that some nodes write without a sync and read after a restart, or "". It kills
// the nodes without taking their data, because after a loss they no longer know of such files. The runner must have no cluster.
func (r *Runner) FindUnsyncedOutside(ctx context.Context, nodes []int) string {
	if r.Settings.Guarantees.Unsynced {
		return ""
	}
	_, reached := lossControl{r}.runAlone(ctx, Experiment{Kills: [][]int{nodes}, watchesFiles: true})
	return r.Redactor.Text(reached.readLeftover)
}

// StopCluster ends the cluster that a cycle has left, if no other cycle follows after all.
func (r *Runner) StopCluster(ctx context.Context, number int) error {
	if !r.HasCluster() {
		return nil
	}
	return discard(ctx, r.begin(number, 1))
}

// experimentStages returns the stages of an experiment between its warm-up and its final read.
func (c *cycle) experimentStages(load, settleA stage, recovery []stage) []stage {
	e := c.plan.experiment
	var all []stage
	if e.losesData {
		all = append(all, stage{name: "warmup", run: c.killer.rememberData})
	}
	if e.watchesFiles {
		all = append(all, stage{name: "warmup", run: c.killer.watchFiles})
	}
	all = append(all, load)
	eachOperation := stage{name: history.LoadStage, run: c.killer.sendEachOperation}
	if e.losesData || e.watchesFiles {
		all = append(all, eachOperation, stage{name: history.LoadStage, run: c.killer.addBacklog})
	}
	all = append(all, settleA)
	if e.Fault != nil {
		all = append(all, stage{name: "fault", run: func(ctx context.Context) error { return c.killer.tryFault(ctx, *e.Fault) }})
		all = slices.Concat(all, recovery, []stage{{name: history.RecoverStage, run: c.checkLiveness}, settleA})
	}
	for i, group := range e.Kills {
		all = append(all, stage{name: "kill", run: func(ctx context.Context) error { return c.killer.kill(ctx, group) }})
		if e.NeedsFailover {
			all = append(all, load, settleA)
		}
		if e.readsRealData != nil {
			reads := &readControl{scope: c.scope, load: c.load, observer: c.observer, isReal: e.readsRealData}
			all = append(all, stage{name: "kill", run: reads.readWhileDead})
			return slices.Concat(all, recovery, []stage{{name: history.RecoverStage, run: reads.readAfterReturn}})
		}
		if !e.losesData {
			all = append(all, recovery...)
			continue
		}
		afterLoss := &lossRecovery{plan: c.plan, rec: c.rec, liveness: c.liveness, killer: c.killer}
		all = append(all, afterLoss.stages(group, recovery[0])...)
		if i == len(e.Kills)-1 { // the nodes settle only after the later operations, which show that they have caught up
			all = append(all, load, eachOperation, load)
		}
		all = append(all, recovery[len(recovery)-1])
	}
	return all
}
