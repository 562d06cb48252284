package effects

import (
	"context"
	"errors"
	"slices"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/metrics/history"
	"chaosctl/runner/load/application"
	"chaosctl/runner/schedule"
)

// maxRetries allows for a retry that meets a connection which the fault has broken.
const maxRetries = 2

// errLeftOpen ends a round whose damage other rounds judge.
var errLeftOpen = errors.New("the damage is left open")

// Round is a round whose fault is about to begin.
type Round struct {
	*Observer

	before *sqlstate.Sample
	began  time.Duration

	endProof func()         // of Config.BeginProof; nil unless the round has begun to prove damage
	suspect  history.Effect // that damage
}

// Begin waits for the work of the earlier operations. It returns nil if the round cannot be observed.
func (o *Observer) Begin(ctx context.Context, operation string) *Round {
	isKnown := o.Baselines[operation] != nil
	if operation == schedule.AnyOperation {
		isKnown = len(o.Baselines) > 0
	}
	if o.Problem != "" || o.IsSpent || !isKnown {
		o.giveUp()
		return nil
	}
	before, err := o.warmUp(ctx)
	if err != nil {
		o.giveUp()
		return nil
	}
	return &Round{Observer: o, before: before, began: o.Elapsed()}
}

// warmUp returns a sample after which an operation should keep its baseline.
//
// A first run may not, and neither may the first one after operations that have overlapped. Suppose that two messages at once both
// follow the same older one. The next message then joins the two branches, and stores two links in place of one.
func (o *Observer) warmUp(ctx context.Context) (*sqlstate.Sample, error) {
	if o.working != nil {
		if ended, _ := o.Ended(o.settledAt); haveOverlapped(ended) {
			o.sendAll(ctx)
		}
		return o.awaitEarlierWork(ctx)
	}
	cold, err := o.read(ctx)
	if err != nil {
		return nil, err
	}
	o.sendAll(ctx)
	warm, err := o.awaitEarlierWork(ctx)
	if err == nil {
		o.noteWork(changesBetween(cold, warm))
	}
	return warm, err
}

// haveOverlapped takes operations in the order of their ends.
func haveOverlapped(ended []history.Operation) bool {
	var lastEnd time.Duration
	for _, op := range ended {
		if op.Kind == history.Read {
			continue
		}
		if op.Invoked < lastEnd {
			return true
		}
		lastEnd = op.Returned
	}
	return false
}

// Context returns the context for the operations of the round, which can then be retried.
func (r *Round) Context(ctx context.Context) context.Context {
	return application.WithStepObserver(ctx, func() {})
}

// End compares the database after the fault of a window has ended. It reports whether it has left damage open.
func (r *Round) End(ctx context.Context, window string) (isLeftOpen bool) {
	r.settled = nil
	e, err := r.compare(r.Context(ctx))
	if r.endProof != nil {
		r.endProof()
		r.result.HasRepaired = r.result.HasRepaired || err == nil && !r.fails(e)
		if err != nil && r.IsOver() && r.fails(r.suspect) {
			r.suspect.Window = window
			r.result.Unproven = append(r.result.Unproven, r.suspect)
		}
	}
	switch {
	case errors.Is(err, errLeftOpen): // the database is quiet, so the next round need not wait for that
		r.Disturb()
		return true
	case err != nil:
		r.giveUp()
		return false
	}
	r.result.Compared++
	if e.Kind() != "" {
		e.Window = window
		r.result.Effects = append(r.result.Effects, e)
	}
	return false
}

func (r *Round) compare(ctx context.Context) (history.Effect, error) {
	attempts, _, err := r.attemptsSince(r.began)
	all := r.comparisons(attempts)
	if err != nil || len(all) == 0 {
		return history.Effect{}, errUndecided
	}
	for i := range all {
		all[i].isDoubtful = r.doubtAbout(attempts)
	}
	c, e, err := r.awaitEffect(ctx, all, r.quietAfter(all[0].subject, attempts))
	switch {
	case err != nil:
		return e, err
	case e.Kind() == history.HalfDone && r.LeavesOpen(e): // a retry cannot make it another kind
		return e, errLeftOpen
	case e.Kind() == history.HalfDone:
		e, err = r.retry(ctx, c, e)
	default:
		e, err = r.awaitRepair(ctx, all, e)
	}
	if err == nil && e.Kind() == "" && e.IsAcknowledged && len(attempts) == 1 {
		e, err = r.compareAmounts(ctx, c, e)
	}
	if err != nil || e.Kind() == "" {
		return e, err
	}
	if err := r.beginProof(e); err != nil {
		return e, err
	}
	e.Ended = r.Elapsed()
	r.suspect = e
	r.owed = append(r.owed, r.Baselines[e.Operation].Late...)
	return r.confirm(ctx, attempts, e)
}

// beginProof precedes each wait for an effect that may fail the cycle. It ends the round if the campaign needs no such proof.
func (r *Round) beginProof(e history.Effect) error {
	switch {
	case !r.fails(e), r.endProof != nil:
	case r.LeavesOpen(e):
		return errLeftOpen
	default:
		r.endProof = r.BeginProof(e)
		r.suspect = e
	}
	return nil
}

// doubtAbout returns comparison.isDoubtful. Only the tables of workers can get the work of an earlier round.
func (r *Round) doubtAbout(attempts []attempt) func(sqlstate.Object) bool {
	isRecent := time.Since(r.disturbed) < r.limit()
	owed := r.owed
	return func(table sqlstate.Object) bool {
		isLate := slices.ContainsFunc(attempts, func(a attempt) bool { return slices.Contains(r.Baselines[a.ID].Late, table) })
		mayBeOwed := isRecent || slices.Contains(owed, table)
		return isLate && mayBeOwed
	}
}

func (r *Round) quietAfter(subject attempt, attempts []attempt) time.Duration {
	if r.mayWorkLater(attempts...) {
		return r.Quiet
	}
	if subject.isAcknowledged() {
		return minQuiet
	}
	return min(r.Quiet, minQuiet)
}

// awaitEffect ends early only if everything is done. Nothing may be the state before a worker begins.
func (r *Round) awaitEffect(ctx context.Context, all []comparison, quiet time.Duration) (comparison, history.Effect, error) {
	w, err := r.watch(ctx, quietFor(quiet), func(w watch) bool {
		found := changesBetween(r.before, w.last)
		_, e := firstDifference(all, found)
		return e.Kind() == "" && len(e.Lacking()) == 0
	})
	if err != nil {
		return comparison{}, history.Effect{}, err
	}
	r.settleAt(w.last)
	c, e := firstDifference(all, changesBetween(r.before, w.last))
	return c, e, nil
}

func (o *Observer) settleAt(s *sqlstate.Sample) {
	o.settled = s
	o.settledAt = o.Elapsed()
}

// awaitRepair gives the service its time to mend a difference. It also waits for a job that is still in its table, because a worker
// that has lost its claim may do that job again.
func (r *Round) awaitRepair(ctx context.Context, all []comparison, first history.Effect) (history.Effect, error) {
	open := func(s *sqlstate.Sample) string {
		found := changesBetween(r.before, s)
		c, e := firstDifference(all, found)
		if e.Kind() != "" {
			return describe(e)
		}
		if waiting := c.waitingRows(found); len(waiting) > 0 && r.mayWorkLater(c.subject) {
			return c.subject.ID + " waits in " + waiting[0]
		}
		return ""
	}
	if open(r.settled) == "" {
		return first, nil
	}
	if err := r.awaitEnd(ctx, all[0].subject, first, open); err != nil {
		return first, err
	}
	_, e := firstDifference(all, changesBetween(r.before, r.settled))
	return e, nil
}

// awaitEnd watches the database until a function names no open difference, or the service has had its time. It leaves a difference to
// the invariants if they see one too, because they would wait for the same time again.
func (r *Round) awaitEnd(ctx context.Context, subject attempt, e history.Effect, open func(*sqlstate.Sample) string) error {
	if !r.InvariantsHold(ctx) {
		return errUndecided
	}
	if err := r.beginProof(e); err != nil {
		return err
	}
	w, err := r.watch(ctx, lasting(r.patienceFor(subject, r.fails(e), open(r.settled))), func(w watch) bool { return open(w.last) == "" })
	if err != nil {
		return err
	}
	r.settleAt(w.last)
	name := open(w.last)
	if name == "" {
		r.repairs = true
		return nil
	}
	for table, moments := range w.moments {
		if len(moments) > maxMoments {
			r.leaveOut(history.LeftOut{Place: history.Place{Table: table.Table}})
		}
	}
	r.lasting = withKey(r.lasting, name)
	return nil
}

// patienceFor spends the whole limit only where it can change the result. A correct service always gets it, because none of its
// differences lasts. One that has left a difference for that long, and has no worker to mend it, gets a second for the next.
func (r *Round) patienceFor(subject attempt, mayFail bool, difference string) time.Duration {
	switch {
	case r.lasting[difference] && !mayFail:
		return 0
	case len(r.lasting) == 0, mayFail, r.HasWorkers, r.repairs, r.mayWorkLater(subject):
		return r.limit()
	}
	return min(timerTime, r.Patience)
}

func withKey(set map[string]bool, key string) map[string]bool {
	if set == nil {
		set = map[string]bool{}
	}
	set[key] = true
	return set
}

// retry lets the same user try again after an error that has left a part. It returns the effect without parts if that has mended it.
// A retry that fails is repeated once the service has had its time, because the first attempt may have held a lock with a lease.
func (r *Round) retry(ctx context.Context, c comparison, first history.Effect) (history.Effect, error) {
	if r.spoiling[c.subject.ID] || !r.InvariantsHold(ctx) {
		return first, errUndecided
	}
	again := c
	again.followsError = true
	open := func(s *sqlstate.Sample) string {
		if e := afterRetry(c, again, first, changesBetween(r.before, s)); e.Kind() != "" {
			return describe(e)
		}
		return ""
	}
	result := func() history.Effect { return afterRetry(c, again, first, changesBetween(r.before, r.settled)) }
	for _, isLast := range []bool{false, true} {
		if err := r.sendRetry(ctx, c.subject, &again.subject, open); err != nil {
			return first, err
		}
		isRefusedForGood := isLast && !again.subject.isAcknowledged()
		if open(r.settled) != "" && !isRefusedForGood {
			if err := r.awaitEnd(ctx, c.subject, result(), open); err != nil {
				return first, err
			}
		}
		if open(r.settled) == "" || again.subject.isAcknowledged() {
			break
		}
	}
	return result(), nil
}

// sendRetry stores the attempt in retried, and waits for its work.
func (r *Round) sendRetry(ctx context.Context, failed attempt, retried *attempt, open func(*sqlstate.Sample) string) error {
	began := r.Elapsed()
	for range maxRetries {
		*retried = newAttempt(r.Retry(ctx, failed.Operation))
		if !retried.IsServerError() {
			break
		}
	}
	w, err := r.watch(ctx, quietFor(r.quietAfter(*retried, []attempt{*retried})), func(w watch) bool {
		return retried.isAcknowledged() && open(w.last) == ""
	})
	if err != nil {
		return err
	}
	r.settleAt(w.last)
	if r.HasInvariants && !slices.Contains(r.Retried, failed.ID) && !r.InvariantsHold(ctx) { // they may rely on a single attempt
		r.result.SpoiledFrom = began
		r.spoiling = withKey(r.spoiling, failed.ID)
		r.IsSpent = true
		return errUndecided
	}
	return nil
}

// afterRetry completes the effect of a failed attempt with the result of its retry.
func afterRetry(failed, again comparison, e history.Effect, found changes) history.Effect {
	both := again.effect(found)
	beside := again.effectBeside(failed, found)
	if both.Kind() == "" || beside.Kind() == "" {
		e.Parts = nil
		return e
	}
	e.Damage = again.damageAfter(e, both)
	if both.IsAcknowledged && len(beside.Damage) == 0 {
		e.Damage = nil
	}
	e.Retry = history.RetryFailed
	if both.IsAcknowledged {
		e.Retry = history.RetryOK
		if len(both.Lacking()) == 0 {
			e.Surplus = both.Places(history.PartTwice)
		}
	}
	return e
}
