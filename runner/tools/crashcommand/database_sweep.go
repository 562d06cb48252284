package crashcommand

import (
	"context"
	"errors"
	"slices"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
)

// After a new difference, at least minConfirmations undisturbed runs must agree with the first one.
const minConfirmations = 2

// databaseSweep is the subject of a task with a cluster. Its points are the commits of the command, and its evidence is the database.
// The files of the command only return to their start for each point.
type databaseSweep struct {
	*sweep

	comparison  *sqlstate.Comparison
	once, twice *databaseRun // an undisturbed run, and a second one after it
	hasRun      bool
	needsItsIDs bool // the command fails if its sequences have gaps
	gappedRuns  int
	confirmed   []metrics.Signature
	logs        logs
	untested    []sqlstate.Counter // that the first run has raised
	idCounters  []sqlstate.Counter // that may have gaps

	// The runs of the newest point. next is nil if the disturbed one has reported success.
	disturbed, next *databaseRun
}

func (d *databaseSweep) try(ctx context.Context, p *Point, l limits) (isReached bool, err error) {
	if err := d.rewind(ctx); err != nil {
		return false, err
	}
	first, err := d.runCommand(ctx, *p, d.newLog(), d.allowRetries(l, p.Fault))
	if err != nil {
		return false, err
	}
	if !first.isHit {
		return false, d.require(first.execution, first.hasSucceeded(), "the command sometimes fails without a fault")
	}
	d.observe(p, first.execution)
	p.Calls = first.log.callsAround()
	p.wasCutShort = first.hasHung
	d.disturbed = first
	d.next = nil
	if !p.HasSucceeded {
		if d.next, err = d.runUndisturbed(ctx); err != nil {
			return false, err
		}
		d.observeRerun(p, d.next.execution)
	}
	if err := d.checkAfter(ctx, p); err != nil {
		return false, err
	}
	d.judge(p)
	return true, nil
}

// record takes back the earlier points whose differences may have turned out to vary by themselves. They have not kept their databases.
func (d *databaseSweep) record(ctx context.Context, p *Point) (again []candidate, err error) {
	hasLearned, err := d.confirm(ctx, p)
	if err != nil {
		return nil, err
	}
	r := d.report
	r.Points = slices.DeleteFunc(r.Points, func(earlier Point) bool {
		isStale := hasLearned && earlier.Verdict != metrics.Pass && len(earlier.Differences) > 0
		if isStale {
			again = append(again, earlier.planned)
		}
		return isStale
	})
	r.markKnown(p)
	r.Points = append(r.Points, *p)
	return again, nil
}

// confirm makes further undisturbed runs if the newest point has a new difference. That may only be a time in minutes, or one of two
// random values.
func (d *databaseSweep) confirm(ctx context.Context, p *Point) (hasLearned bool, err error) {
	isNew := func(problem Problem) bool {
		return problem.isDifference() && !slices.Contains(d.confirmed, problem.Signature)
	}
	began := time.Now()
	for runs := 0; slices.ContainsFunc(p.Problems, isNew); runs++ {
		if runs == maxConfirmations || runs >= minConfirmations && time.Since(began) > slowdown*confirmationTime {
			d.confirmed = withNew(d.confirmed, each.Map(p.Problems, func(problem Problem) metrics.Signature { return problem.Signature })...)
			break
		}
		varies, err := d.findIDCounters(ctx, p)
		if err == nil && !varies {
			varies, err = d.learnVariation(ctx)
		}
		if err != nil && !errors.Is(err, errAdapted) {
			return false, err
		}
		if varies {
			hasLearned = true
			d.judge(p)
		}
	}
	return hasLearned, nil
}

// finish names the parts that the rule could not judge in full.
func (d *databaseSweep) finish(context.Context, bool) error {
	if d.twice == nil {
		return nil
	}
	r := d.report
	counters := each.Map(d.idCounters, func(c sqlstate.Counter) sqlstate.Object { return c.Column })
	for _, o := range withNew(d.comparison.Varying(d.once.state), counters...) {
		name := o.String()
		if o.Kind == sqlstate.KindColumn {
			name = o.Table + "." + o.Name
		}
		r.LeftOut = append(r.LeftOut, name)
	}
	if others := len(d.task.Cluster.Addresses) - len(d.task.Cluster.Servers); others > 0 && d.task.Check == "" {
		r.note("each point restores all nodes, but only the data of PostgreSQL and MySQL is compared")
	}
	return nil
}
