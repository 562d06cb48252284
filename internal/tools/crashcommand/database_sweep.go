package crashcommand

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"chaosctl/internal/sys/each"
	"chaosctl/internal/sys/sqlstate"
	"chaosctl/metrics"
)

// After a new difference, at least minConfirmations undisturbed runs must agree with the first one.
const minConfirmations = 2

// databaseSweep fills the report of a task with a cluster. Its points are the commits of the command, and its evidence is the database.
// The files of the command only return to their start for each point.
type databaseSweep struct {
	*sweep

	comparison  *sqlstate.Comparison
	once, twice *databaseRun // an undisturbed run, and a second one after it
	hasRun      bool
	needsItsIDs bool // the command fails if its sequences have gaps
	gappedRuns  int
	confirmed   []metrics.Signature
	hasLearned  bool // since the last point
}

// run returns why the sweep could not go on.
func (d *databaseSweep) run(ctx context.Context) error {
	err := adapting(func() error {
		d.report.Notes = nil
		return d.prepare(ctx)
	})
	if err == nil {
		err = d.checkPoints(ctx)
	}
	if d.twice != nil {
		d.noteVariation()
	}
	return err
}

func (d *databaseSweep) checkPoints(ctx context.Context) error {
	r := d.report
	transactions := transactionsOf(d.once.log.requests)
	r.Calls = len(d.once.log.requests)
	r.Commits = len(transactions)
	planned := slices.DeleteFunc(listRequestPoints(transactions, d.task.Suspects), func(p requestPoint) bool { return !d.task.selects(p.Fault, p.Number) })
	if r.Total = len(planned); r.Total == 0 {
		return errNoPoint
	}
	began := time.Now()
	for queue := planned; len(queue) > 0 && d.mayGoOn(began, r.worstVerdict(), queue[0].turn, len(queue)); {
		p, isReached, err := d.checkPoint(ctx, queue[0].Point)
		queue = queue[1:]
		if err := cmp.Or(err, d.progress(Progress{Checked: r.Total - len(queue), Total: r.Total})); err != nil {
			return err
		}
		if d.hasLearned {
			d.hasLearned = false
			queue = slices.Concat(d.takeBackDifferences(planned), queue)
		}
		if isReached {
			r.Points = append(r.Points, p)
		} else {
			r.Unreached++
		}
	}
	return nil
}

// takeBackDifferences removes the points from the report whose differences may have turned out to vary by themselves, and returns them.
func (d *databaseSweep) takeBackDifferences(planned []requestPoint) (again []requestPoint) {
	d.report.Points = slices.DeleteFunc(d.report.Points, func(p Point) bool {
		if p.Verdict == metrics.Pass || len(p.Differences) == 0 {
			return false
		}
		again = append(again, planned[slices.IndexFunc(planned, func(other requestPoint) bool { return other.Number == p.Number })])
		return true
	})
	return again
}

func (d *databaseSweep) checkPoint(ctx context.Context, planned Point) (p Point, isReached bool, err error) {
	for range attempts {
		err = adapting(func() (err error) {
			p, isReached, err = d.try(ctx, planned)
			return err
		})
		if err != nil || isReached {
			break
		}
	}
	return p, isReached, err
}

// try runs a point once, and judges it.
func (d *databaseSweep) try(ctx context.Context, p Point) (_ Point, isReached bool, err error) {
	began := time.Now()
	if err := d.rewind(ctx); err != nil {
		return p, false, err
	}
	var o outcome
	if o.disturbed, err = d.runCommand(ctx, p, d.newLog()); err != nil {
		return p, false, err
	}
	if !o.disturbed.isHit {
		return p, false, d.require(o.disturbed.execution, o.disturbed.hasSucceeded(), "the command sometimes fails without a fault")
	}
	if !o.disturbed.hasSucceeded() {
		if o.next, err = d.runCommand(ctx, Point{}, d.newLog()); err != nil {
			return p, false, err
		}
	}
	if d.task.Check != "" {
		if o.check, err = d.check(ctx, o.disturbed.hasSucceeded()); err != nil {
			return p, false, err
		}
	}
	p.DurationMS = metrics.Milliseconds(time.Since(began))
	judged := d.judge(p, o)
	if err := d.confirm(ctx, &judged, func() Point { return d.judge(p, o) }, d.hasCommittedAll(o)); err != nil {
		return p, false, err
	}
	d.report.markKnown(&judged)
	return judged, true, nil
}

// confirm makes further undisturbed runs if a point has a new difference. That may only be a time in minutes, or one of two random values.
func (d *databaseSweep) confirm(ctx context.Context, p *Point, judge func() Point, runsTwice bool) error {
	isNew := func(problem Problem) bool {
		return problem.isDifference() && !slices.Contains(d.confirmed, problem.Signature)
	}
	began := time.Now()
	for runs := 0; slices.ContainsFunc(p.Problems, isNew); runs++ {
		if runs == maxConfirmations || runs >= minConfirmations && time.Since(began) > slowdown*confirmationTime {
			d.confirmed = withNew(d.confirmed, each.Map(p.Problems, func(problem Problem) metrics.Signature { return problem.Signature })...)
			break
		}
		hasLearned, err := d.learnVariation(ctx, runsTwice)
		if err != nil && !errors.Is(err, errAdapted) {
			return err
		}
		if hasLearned {
			d.hasLearned = true
			*p = judge()
		}
	}
	return nil
}

// noteVariation names what the rule could not judge in full.
func (d *databaseSweep) noteVariation() {
	r := d.report
	for _, o := range d.comparison.Varying(d.once.state) {
		name := o.String()
		if o.Kind == sqlstate.KindColumn {
			name = o.Table + "." + o.Name
		}
		r.LeftOut = append(r.LeftOut, name)
	}
	if others := len(d.task.Cluster.Addresses) - len(d.task.Cluster.Servers); others > 0 && d.task.Check == "" {
		r.note("each point restores all nodes, but only the data of PostgreSQL and MySQL is compared")
	}
}
