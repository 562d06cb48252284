package crashpoints

import (
	"cmp"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/tools/crashpoints/calls"
	"chaosctl/runner/tools/crashpoints/crashnode"
)

// Limits of trials.
const (
	// slack multiplies the operations and the time that a call took in the recording, because no two runs are alike.
	slack       = 2
	minPatience = 100 * time.Millisecond
	// minAfter is the number of operations with which a node goes on at least. Many more could rotate a damaged log away.
	minAfter = 4

	// Each distinct call gets each ending within maxTrialTime, and further variants get spareTrialTime of that. Both are estimated.
	// A schedule that has only errors, such as a reproducer, has no limit but the former.
	maxTrialTime   = 5 * time.Minute
	spareTrialTime = 30 * time.Second
)

// trialPlanner derives trials from a recording.
type trialPlanner struct {
	recording
	task    Task
	invoked []time.Duration // of all operations, sorted
}

// trials returns the points that need a node of their own: the errors, and the kills that a drive cannot record. Their numbers follow
// those of the other points. A call gets fewer if it repeats one of a similar phase.
func (r recording) trials(t Task) (points []Point) {
	planner := trialPlanner{recording: r, task: t}
	for _, op := range r.History.Operations {
		planner.invoked = append(planner.invoked, op.Invoked)
	}
	slices.Sort(planner.invoked)
	before := len(r.list(t.For > 0))
	isSeen := map[crashplan.Call]bool{}
	for _, o := range r.Calls {
		isSeen[o.Call] = true
		earlier := o.InSimilarPhase()
		if o.Phase == crashplan.Start || o.Number > 1 && earlier != o.Call && isSeen[earlier] {
			continue
		}
		for _, trial := range planner.trialsAt(o) {
			p := pointOf(trial)
			p.Number = before + len(points) + 1
			p.cost = planner.cost(trial)
			points = append(points, p)
		}
	}
	return points
}

func (p trialPlanner) trialsAt(o calls.Occurrence) (all []crashnode.Trial) {
	base := p.route(o)
	for _, f := range crashplan.FaultsAt(crashplan.Node, o.Call) {
		if !p.needsTrial(f, o) {
			continue
		}
		t := base
		t.Fault = f
		// A kill hides the loss of a failed sync. A power cut hides the removal of a file, and excuses all losses without synced.
		needsCut := f.Ending == crashplan.GoesOn && o.Name == filecall.Sync && !p.task.Campaign.Guarantees.Unsynced
		t.CutsPower = t.IsOnModel && (f.Ending == crashplan.Crashes || needsCut)
		all = append(all, t)
	}
	return all
}

// needsTrial is false for a fault that the recording has already, or that the task or the node rules out.
func (p trialPlanner) needsTrial(f crashplan.Fault, o calls.Occurrence) bool {
	switch {
	case f.Kind == crashplan.PowerCut:
		return false
	case f.Kind == crashplan.Kill:
		return !p.IsModelled()
	case f.Kind == crashplan.DiskFull && (!p.task.FullDisk || o.Number > 1): // it stays full, and so meets the other variants too
		return false
	}
	return p.task.Errors && (f.Ending != crashplan.Stops || p.HasStopped)
}

// route returns a trial with the load that leads to a call. After it, the node goes on until that call should have come again: a failed
// flush of a table often does its damage with the next one.
func (p trialPlanner) route(o calls.Occurrence) crashnode.Trial {
	t := crashnode.Trial{Occurrence: o, IsOnModel: p.IsModelled()}
	began := p.Began[o.Phase]
	first := p.operationsBefore(cmp.Or(p.Began[crashplan.Recovery], p.FlushTime(p.FlushCount()-1)))
	period := 0
	if o.Phase != crashplan.Load {
		t.Before = min(first, max(p.task.Campaign.Writes, slack*p.operationsBefore(p.lastNewCall(o.File))))
	}
	if o.Phase == crashplan.Load || o.Phase == crashplan.LaterLoad {
		inPhase := first
		if o.Phase == crashplan.LaterLoad {
			inPhase = len(p.invoked) - first
		}
		period = inPhase / max(1, o.Total)
		t.Within = slack*(p.operationsBefore(o.At)-p.operationsBefore(began)+period) + t.Before + minAfter
	}
	if o.Phase == crashplan.Reopening {
		t.Within = crashnode.ReopeningOperations
	}
	t.Patience = slack*(o.At-began) + minPatience
	t.After = min(slack*period, first) + minAfter
	t.AfterFor = slack*p.timeOf(t.After) + p.Ready
	return t
}

// lastNewCall returns when the first load had shown each kind of call on some files. A shorter load would leave no such files behind.
func (p trialPlanner) lastNewCall(file string) (at time.Duration) {
	for _, o := range p.Calls {
		if o.Phase == crashplan.Load && o.File == file && o.Number == 1 {
			at = o.At
		}
	}
	return at
}

func (p trialPlanner) operationsBefore(at time.Duration) int {
	count, _ := slices.BinarySearch(p.invoked, at)
	return count
}

// timeOf returns how long some operations took on average.
func (p trialPlanner) timeOf(operations int) time.Duration {
	if len(p.invoked) == 0 {
		return 0
	}
	return (p.invoked[len(p.invoked)-1] - p.invoked[0]) / time.Duration(len(p.invoked)) * time.Duration(operations)
}

// cost estimates the time of a trial, which starts the node at least twice.
func (p trialPlanner) cost(t crashnode.Trial) time.Duration {
	start := p.Ready
	if recovered, ok := p.Began[crashplan.LaterLoad]; ok { // the first start includes the planning of a long workload
		start = min(start, recovered-p.Began[crashplan.Recovery])
	}
	cost := 2*start + p.timeOf(t.Before) + t.At - p.Began[t.Phase]
	if t.Ending == crashplan.GoesOn {
		cost += p.timeOf(t.After)
	}
	return cost
}

// trialKind is shared by the trials that differ only in their variant.
type trialKind struct {
	crashplan.Call
	crashplan.Fault
}

func kindOf(p Point) trialKind { return trialKind{p.call(), p.trial.Fault} }

// orderTrials lets the variants and the endings of each call take turns.
func orderTrials(points []Point) []Point { return crashplan.InTurns(points, Point.call, kindOf) }

// Weights of drawTrials.
const (
	goesOnWeight = 4 // only that ending lets damage spread, on a disk that works again
	shortWeight  = 3 // the error of a short write is mostly handled like any other, and leaves more behind
)

// drawTrials orders the trials for a time that suffices for one or two of each call. One comes early with a chance that grows with its
// weight, and shrinks with its cost. Similar phases share their turns.
func drawTrials(points []Point, seed uint64) []Point {
	random := rand.New(rand.NewPCG(seed, 0))
	delays := map[int]float64{}
	for _, p := range points {
		delays[p.Number] = random.ExpFloat64() * p.cost.Seconds()
		if p.Ending == crashplan.GoesOn && p.Fault == crashplan.DiskError {
			delays[p.Number] /= goesOnWeight
		}
		if p.IsShort {
			delays[p.Number] /= shortWeight
		}
	}
	slices.SortFunc(points, func(a, b Point) int { return cmp.Compare(delays[a.Number], delays[b.Number]) })
	return crashplan.InTurns(points, func(p Point) crashplan.Call { return p.call().InSimilarPhase() }, func(Point) bool { return true })
}

// affordable returns those of some ordered trials that fit into the time for a whole sweep.
func affordable(points []Point, spare time.Duration) []Point {
	var spent time.Duration
	hasTrial := map[trialKind]bool{}
	return slices.DeleteFunc(points, func(p Point) bool {
		isFurther := hasTrial[kindOf(p)]
		if spent > maxTrialTime || isFurther && spare <= 0 {
			return true
		}
		if isFurther {
			spare -= p.cost
		}
		hasTrial[kindOf(p)] = true
		spent += p.cost
		return false
	})
}

// aimedBy returns the errors at the call and the file that a fault states. If the node no longer makes that call, the errors
// at all others take its place.
func aimedBy(f faultexpr.Fault, points []Point) []Point {
	aimed := slices.Clone(points)
	if calls := f.Param("call"); calls != "" && calls != "any" {
		aimed = slices.DeleteFunc(aimed, func(p Point) bool { return !slices.Contains(strings.Split(calls, "+"), p.Call) })
	}
	if file := f.Param("file"); file != "" {
		aimed = slices.DeleteFunc(aimed, func(p Point) bool {
			matchesName, _ := path.Match(file, path.Base(p.File)) // the fault has checked the pattern
			return file != p.File && !matchesName
		})
	}
	if len(aimed) == 0 {
		return points
	}
	return aimed
}
