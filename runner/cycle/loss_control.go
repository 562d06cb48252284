package cycle

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// lossControlCycle is the number of a cycle with a seeded loss. Cycles of a campaign start at 1.
const lossControlCycle = 0

const (
	blindAdvice   = "check for data outside {{.Dir}}, a cache, or an invariant that selects nothing or only asks for an id that is given out again"
	outsideAdvice = "the data is outside {{.Dir}}, where no fault of a disk reaches it: pass that folder to the service"
	cacheAdvice   = "a role without data, such as a cache or a front end, responds in their place: read the data past it"
)

// lossControl runs the experiments of Runner.CheckSeededLoss, each on a new cluster.
type lossControl struct{ *Runner }

func (r lossControl) run(ctx context.Context) metrics.SeededLoss {
	if obstacle := r.lossObstacle(); obstacle != "" {
		return metrics.SeededLoss{Checkers: []string{}, Impossible: true, Reason: obstacle}
	}
	var holders, others []int
	for node := range r.Settings.Nodes {
		switch role := r.System.Roles.Of(node); {
		case role.External:
		case role.HoldsData:
			holders = append(holders, node)
		default:
			others = append(others, node)
		}
	}
	first := r.seedLoss(ctx, Experiment{Kills: [][]int{holders}, watchesFiles: true})
	if first.reconnectsSlowly && ctx.Err() == nil {
		first = r.seedLoss(ctx, Experiment{Kills: [][]int{holders}, watchesFiles: true, reconnectsSlowly: true})
	}
	mayHaveLeftovers := first.mayHaveLeftovers
	if first.Impossible && !first.staysDown && ctx.Err() == nil { // the watch or a busy host may be to blame
		first = r.seedLoss(ctx, first.next(holders))
	}
	result := first.SeededLoss
	if !first.Reported && !first.Impossible {
		result = r.explainSurvival(ctx, first, holders, others)
		result.Warnings = first.Warnings
	}
	if result.Reported && mayHaveLeftovers {
		result.UnsyncedOutside = r.FindUnsyncedOutside(ctx, holders)
	}
	return result
}

func (r lossControl) lossObstacle() string {
	_, knowsFiles := r.Server.(cluster.Inspector)
	switch {
	case !r.Place.IsDisposable():
		return "the files of an existing service belong to its owner"
	case !r.Place.Can(lab.LocalFiles) && !knowsFiles:
		return "the files of the nodes are not on this host"
	}
	return ""
}

// explainSurvival finds out why no checker has noticed a loss. Either the service has rebuilt its data from another role, which is correct,
// or a cache has responded in place of the holders, which makes the checkers blind.
//
// Two more experiments tell these apart. The first resets the other roles together with the holders, and must lose the data. The second
// resets the holders, and the other roles only after that. If the data survives the second one, the holders have really got it back.
func (r lossControl) explainSurvival(ctx context.Context, first lossTrial, holders, others []int) metrics.SeededLoss {
	if len(others) > 0 {
		together := r.seedLoss(ctx, first.next(slices.Concat(holders, others)))
		if together.Impossible {
			return r.explainOutside(ctx, first, holders)
		}
		if together.Reported {
			inTurn := r.seedLoss(ctx, first.next(holders, others))
			if inTurn.Reported || inTurn.Impossible {
				return unnoticed(first, cacheAdvice)
			}
			return together.SeededLoss
		}
	}
	hasExternal := slices.ContainsFunc(r.System.Roles, func(role history.Role) bool { return role.External })
	switch {
	case first.sparedData != "":
		return impossible(first, first.sparedData)
	case hasExternal && len(first.Warnings) == 0 && !first.asksOnlyExternal:
		return impossible(first, "the nodes lost their files and still had the data, perhaps from an external role, which keeps its own")
	}
	return r.explainOutside(ctx, first, holders)
}

// explainOutside explains an unnoticed loss if no other role does. The nodes may keep their data outside their folders, which the control
// does not reset.
func (r lossControl) explainOutside(ctx context.Context, first lossTrial, holders []int) metrics.SeededLoss {
	if len(first.Warnings) > 0 {
		r.seedLoss(ctx, Experiment{Kills: [][]int{holders}, readsRealData: &first.DataOutside})
	}
	if first.DataOutside {
		return unnoticed(first, outsideAdvice)
	}
	return unnoticed(first, blindAdvice)
}

func unnoticed(t lossTrial, advice string) metrics.SeededLoss {
	t.Reason = fmt.Sprintf("a loss would not be noticed: a control took %d acknowledged changes from all nodes with data, and passed: %s", t.taken, advice)
	return t.SeededLoss
}

func impossible(t lossTrial, reason string) metrics.SeededLoss {
	t.Impossible = true
	t.Reason = reason
	return t.SeededLoss
}

// lossTrial is the result of one experiment with a loss.
type lossTrial struct {
	metrics.SeededLoss
	reach
	taken            int
	asksOnlyExternal bool // each invariant asks an external role
}

// next returns a further experiment with what this one has learned, so it need not watch the files again.
func (t *lossTrial) next(kills ...[]int) Experiment {
	return Experiment{Kills: kills, hasOtherFiles: len(t.changedOutside) > 0, reconnectsSlowly: t.reconnectsSlowly}
}

// runAlone runs an experiment on a new cluster, and keeps none of its files.
func (r lossControl) runAlone(ctx context.Context, e Experiment) (Result, reach) {
	e.SkipsDrivers = r.Workload.Family != history.Drivers
	control := *r.Runner
	control.Reuse = 0
	control.Replayed = nil
	control.DataDir = nil
	control.LogDir = func(int) string { return WorkDir(r.WorkDir, lossControlCycle, 0) + "-logs" }
	defer os.RemoveAll(control.LogDir(lossControlCycle))
	result := control.RunExperiment(ctx, lossControlCycle, e)
	return result, control.reach
}

func (r lossControl) seedLoss(ctx context.Context, e Experiment) lossTrial {
	e.losesData = true
	result, reached := r.runAlone(ctx, e)
	t := lossTrial{reach: reached}
	t.reconnectsSlowly = t.reconnectsSlowly || e.reconnectsSlowly
	t.Checkers = []string{}
	t.Warnings = reached.changedOutside
	_, h, err := history.Decode(bytes.NewReader(result.History))
	if err != nil {
		t.SeededLoss = impossible(t, err.Error())
		return t
	}
	t.describeTaken(&h)
	losses := metrics.ReportedLosses(&h, result.Record.Findings)
	switch {
	case reached.reconnectsSlowly:
		t.SeededLoss = impossible(t, result.Problem())
	case t.taken > 0 && len(losses) > 0:
		t.Reported = true
		t.Checkers = each.Map(losses, func(f metrics.Finding) string { return f.Checker })
		t.Key = cmp.Or(firstKey(losses), t.Key)
		t.Warnings = append(t.Warnings, blindInvariants(&h)...)
	case t.staysDown:
		t.SeededLoss = impossible(t, "the service has served no change since the loss")
	case result.Record.Verdict != metrics.Pass || t.taken == 0:
		t.SeededLoss = impossible(t, "its cycle did not get that far: "+cmp.Or(result.Problem(), "no change was acknowledged"))
	}
	return t
}

func (t *lossTrial) describeTaken(h *history.History) {
	for _, op := range takenOperations(h) {
		t.taken++
		t.Key = op.Key
	}
	t.asksOnlyExternal = len(h.Invariants) > 0 && !slices.ContainsFunc(h.Invariants, func(v history.Invariant) bool {
		return v.At == "" || !h.Roles.Of(h.Roles.Members(v.At)[0]).External
	})
}

// blindInvariants returns a warning for each invariant that has found all operations of its kind, although some were taken.
func blindInvariants(h *history.History) (warnings []string) {
	for _, v := range h.Invariants {
		wasTaken := slices.ContainsFunc(takenOperations(h), func(op history.Operation) bool { return op.ID == v.Each })
		if broken, _ := v.Violation(); v.Each != "" && wasTaken && broken == nil {
			warnings = append(warnings, fmt.Sprintf("the invariant %s did not notice the loss of a control, so it may not test %s", v.Name, v.Each))
		}
	}
	return warnings
}

func takenOperations(h *history.History) []history.Operation {
	return slices.DeleteFunc(h.Acked(), func(op history.Operation) bool {
		return len(h.FaultWindows) == 0 || op.Returned > h.FaultWindows[0].InjectStarted
	})
}

func firstKey(findings []metrics.Finding) string {
	for _, f := range findings {
		if len(f.Keys) > 0 {
			return f.Keys[0]
		}
	}
	return ""
}
