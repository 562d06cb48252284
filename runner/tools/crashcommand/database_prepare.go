package crashcommand

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
)

const (
	// firstRunTimeout bounds the first run on a database, whose duration nothing predicts.
	firstRunTimeout = 10 * time.Minute
	// hangFactor times the duration of the first run must pass before a later one counts as hanging.
	hangFactor = 10
	firstGap   = 6
)

// prepare learns what undisturbed runs do to the database.
func (d *databaseSweep) prepare(ctx context.Context) ([]candidate, error) {
	d.limits = limits{total: cmp.Or(d.task.Timeout, firstRunTimeout), afterExit: cmp.Or(d.task.Timeout, minPatience)}
	if err := d.rewind(ctx); err != nil {
		return nil, err
	}
	start, err := sqlstate.Read(ctx, d.task.Cluster.Servers)
	if err != nil {
		return nil, fmt.Errorf("read the database: %w", err)
	}
	d.comparison = sqlstate.NewComparison(start, d.isIgnored)
	wait.Sleep(ctx, clockStep) // so that new times differ from those of the setup
	if d.once, err = d.runFirst(ctx); err != nil {
		return nil, err
	}
	d.prepared = time.Now()
	if d.untested, err = sqlstate.FindCounters(ctx, d.task.Cluster.Servers, start, d.once.state); err != nil {
		return nil, fmt.Errorf("read the database: %w", err)
	}
	if err := d.findInstantCommits(ctx); err != nil {
		return nil, err
	}
	if err := d.requireUsable(d.once); err != nil {
		return nil, err
	}
	d.limits.total = cmp.Or(d.task.Timeout, DefaultTimeout+hangFactor*d.once.took)
	d.limits.afterFault = cmp.Or(d.task.Timeout, minPatience+slowdown*d.once.took)
	if d.task.Check != "" {
		check, err := d.runCheck(ctx, true, nil)
		if err == nil {
			err = d.require(check, check.hasSucceeded(), "the check fails after an undisturbed run")
		}
		if err != nil {
			return nil, err
		}
	}
	if d.twice, err = d.runUndisturbed(ctx); err != nil {
		return nil, err
	}
	if _, err := d.learnVariation(ctx); err != nil {
		return nil, err
	}
	work := d.comparison.Differences(start, d.once.state)
	d.logs = findLogs(work, d.once)
	isRebuild := slices.ContainsFunc(d.once.log.requests, func(r request) bool { return r.canBeCanceled }) // as REINDEX CONCURRENTLY is
	if d.task.Check == "" && !isRebuild && len(work) == 0 {
		d.report.Output = d.once.Output
		return nil, errors.New("the command changes nothing in the database that can be compared; let setup fill in data for it to work on")
	}
	transactions := transactionsOf(d.once.log.requests)
	d.report.Calls = len(slices.Concat(transactions...))
	d.report.Commits = len(transactions)
	return d.task.selected(listRequestPoints(transactions, d.task.Suspects)), nil
}

// findInstantCommits lets each write of the first run count as a commit if a table has no transactions.
func (d *databaseSweep) findInstantCommits(ctx context.Context) error {
	lacksTransactions, err := sqlstate.LacksTransactions(ctx, d.task.Cluster.Servers)
	if err != nil {
		return fmt.Errorf("read the database: %w", err)
	}
	if lacksTransactions {
		d.report.note("a table has an engine without transactions, such as MyISAM, so each write counts as a commit")
		for i := range d.once.log.requests {
			d.once.log.requests[i].mayCommit = true
		}
	}
	return nil
}

// requireUsable returns why the first run gives no points.
func (d *databaseSweep) requireUsable(r *databaseRun) error {
	if !r.hasReached {
		d.report.note("the command has not connected to the cluster; it finds that at localhost with the usual port, or at $CHAOS_ADDRESS")
	}
	if err := d.require(r.execution, r.hasSucceeded(), "the command fails without a fault"); err != nil {
		return err
	}
	switch {
	case r.log.isOpaque:
		return errors.New("the requests of the command cannot be read; turn off TLS and compression for the cluster")
	case r.log.isFull:
		return fmt.Errorf("a run makes more than %d requests: give the command less work", maxCalls)
	case len(transactionsOf(r.log.requests)) == 0:
		d.report.Output = r.Output
		return errors.New("the command commits nothing in the cluster, so nothing was tested")
	}
	return nil
}

// learnVariation makes a further undisturbed run, and reports whether it differs from the first in a new way.
//
// It runs at least a second after that one, so that timestamps differ. Each sequence skips some values before the command uses it, as it
// does after a rollback. So all values that derive from generated ids differ too, even without a foreign key.
func (d *databaseSweep) learnVariation(ctx context.Context) (hasLearned bool, err error) {
	wait.Sleep(ctx, clockStep-time.Since(d.prepared))
	again, err := d.runWithGaps(ctx)
	if err == nil && !again.hasSucceeded() && !d.needsItsIDs {
		d.needsItsIDs = true
		again, err = d.runWithGaps(ctx)
	}
	if err == nil {
		err = d.require(again.execution, again.hasSucceeded(), "the command sometimes fails without a fault")
	}
	if err != nil {
		return false, err
	}
	return d.comparison.Learn(d.once.state, again.state), nil
}

// findIDCounters tests the counters of the tables that a point has found wrong, and reports whether one hands out ids.
func (d *databaseSweep) findIDCounters(ctx context.Context, p *Point) (hasFound bool, err error) {
	isWrong := func(c sqlstate.Counter) bool {
		return slices.ContainsFunc(p.Problems, func(problem Problem) bool { return problem.Table == c.Column.Table })
	}
	for _, c := range each.Filter(d.untested, isWrong) {
		if err := d.rewind(ctx); err != nil {
			return hasFound, err
		}
		d.hasRun = true
		if c.Skip(ctx, d.task.Cluster.Servers, 0) != nil { // such as for a foreign key, which no table of ids has
			continue
		}
		skipped, err := d.runUndisturbed(ctx)
		if err != nil {
			return hasFound, err
		}
		if !skipped.hasSucceeded() || !d.comparison.HandsOutIDs(c, d.once.state, skipped.state) {
			continue
		}
		hasFound = true
		d.idCounters = append(d.idCounters, c)
		for _, r := range []*databaseRun{d.once, d.disturbed, cmp.Or(d.next, d.disturbed), skipped} {
			r.state.Erase(d.idCounters)
		}
		d.comparison.Learn(d.once.state, skipped.state)
	}
	d.untested = slices.DeleteFunc(d.untested, isWrong)
	return hasFound, nil
}

func (d *databaseSweep) runWithGaps(ctx context.Context) (*databaseRun, error) {
	if err := d.rewind(ctx); err != nil {
		return nil, err
	}
	log := d.newLog()
	if !d.needsItsIDs {
		d.gappedRuns++
		gaps := sqlstate.Gaps{Size: firstGap + d.gappedRuns}                       // one size alone would not change id % size
		log.afterMigration = func() { _ = gaps.Make(ctx, d.task.Cluster.Servers) } // the columns of sequences are left out in any case
		log.afterMigration()
		for _, c := range d.idCounters {
			_ = c.Skip(ctx, d.task.Cluster.Servers, gaps.Size) // it has worked in findIDCounters
		}
	}
	return d.runCommand(ctx, Point{}, log, d.limits)
}

// bookkeeping returns the columns of migration tools that vary, although undisturbed runs may not show it. Knex and Laravel number their
// runs. Flyway and Doctrine note whole milliseconds, which are often equal.
func bookkeeping() []string { return []string{"*migrations.batch", "*.execution_time"} }

func (d *databaseSweep) isIgnored(o sqlstate.Object) bool {
	return o.Matches(append(bookkeeping(), d.task.Ignored...))
}
