package liveness

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// users knows which clients have yet to show that they are served. The other steps of a check act as a spare user. They would miss a
// customer whose basket one lost request has blocked for good.
type users struct {
	seen int            // the number of ended operations that open reflects
	open map[debt]claim // empty until an operation of a client fails
	// mayDecline has the operations whose refusals need no further test: one has passed by itself, or awaits the control.
	mayDecline map[string]bool
	excused    sync.Map // the clients of Monitor.ExcuseUser
}

// ExcuseUser ends the checks of a client whose failure another checker has proven.
func (m *Monitor) ExcuseUser(client int) { m.users.excused.Store(client, true) }

// debt is an operation that a client must get served.
type debt struct {
	client    int
	operation string
}

// claim is the reason for a debt.
type claim struct {
	node      int
	hasFailed bool // otherwise the service has only refused it
}

func newUsers() *users { return &users{open: map[debt]claim{}, mayDecline: map[string]bool{}} }

// update takes all operations that have ended. One with an unknown outcome may have left its user in any state, so it puts each of the
// steps in doubt: a failed "add to cart" may block the checkout.
func (u *users) update(ended []history.Operation, steps []load.Step) {
	for _, op := range ended[u.seen:] {
		d := debt{op.Process, op.ID}
		switch {
		case op.Outcome == history.OK:
			delete(u.open, d)
		case op.Outcome == history.Unknown && !op.Mismatch:
			for _, step := range steps {
				u.open[debt{op.Process, step.Operation}] = claim{node: op.Node, hasFailed: true}
			}
		default:
			isFailure := op.Code == 0 || op.Code >= http.StatusInternalServerError
			u.open[d] = claim{node: op.Node, hasFailed: isFailure || u.open[d].hasFailed}
		}
	}
	u.seen = len(ended)
}

// awaitUsers tries the open operations of each client as that client. It takes one at a time, so that the check adds little load.
func (c *check) awaitUsers(ctx context.Context, steps []load.Step) {
	steps = slices.DeleteFunc(slices.Clone(steps), func(step load.Step) bool { return !step.HasUsers })
	if len(steps) == 0 || c.config.IsPaced { // at a fixed rate, no client returns
		return
	}
	c.users.update(c.config.Clients.Ended(0), steps)
	byClient := func(a, b debt) int { return cmp.Or(a.client-b.client, cmp.Compare(a.operation, b.operation)) }
	for _, d := range slices.SortedFunc(maps.Keys(c.users.open), byClient) {
		i := slices.IndexFunc(steps, func(step load.Step) bool { return step.Operation == d.operation })
		if ctx.Err() != nil || i >= 0 && !c.awaitUser(ctx, d, steps[i]) {
			return
		}
	}
}

// awaitUser returns false if the user keeps failing. One such user proves the outage, and each further one would cost the limit again.
func (c *check) awaitUser(ctx context.Context, d debt, step load.Step) bool {
	open := c.users.open[d]
	node, isOwed := c.debtorLike(step, open.node)
	insists := c.insistsOnUsers(d.operation)
	_, isExcused := c.users.excused.Load(d.client)
	if isExcused || !isOwed || !open.hasFailed && !insists {
		return true
	}
	t := newStepRetrier(c, task{asUser(step, d.client), node}, c.config.Elapsed(), newLane(c, node).candidates(step))
	t.insists = insists
	t.wait.OfUser = true
	t.wait.Total = false
	last, isServed := t.run(ctx)
	if ctx.Err() == nil && !isServed {
		t.wait.OfUser = attempt(ctx, c.config, step, t.nodes[0]).isFinal() // the whole service may have failed meanwhile
	}
	t.record(last)
	isAccepted := last.outcome == served || last.isListed
	if ctx.Err() == nil && t.wait.Declined {
		c.users.mayDecline[d.operation] = true
	}
	if isAccepted {
		delete(c.users.open, d)
	} else if last.outcome == declined {
		c.users.open[d] = claim{node: open.node}
	}
	return isServed || t.wait.Declined
}

// insistsOnUsers reports whether a refusal of one user is suspect: it follows a fault, and the service accepts the operation from others.
func (c *check) insistsOnUsers(operation string) bool {
	servesOthers := c.evidence.lastServer(operation) != cluster.AnyNode
	return c.config.hasHadFault() && c.view.Occasion == load.AfterLoad && servesOthers && !c.users.mayDecline[operation]
}

// asUser returns a step whose attempts belong to one client. They do not overlap, as those of a real user would not. After a failure,
// the user also does other work, such as filling the cart that a checkout needs. It does not after status 429: that work would use up its
// allowance.
func asUser(step load.Step, client int) load.Step {
	own := step
	own.IsPatient = true
	own.IsRequired = false
	var needsWork atomic.Bool
	own.Try = func(ctx context.Context, node int) load.Attempt {
		ctx = load.WithClient(ctx, client)
		if needsWork.Load() && step.Prepare != nil {
			step.Prepare(ctx, node)
		}
		a := step.Try(ctx, node)
		needsWork.Store(a.Code != http.StatusTooManyRequests)
		return a
	}
	return own
}

// servesOtherUser reports whether a node accepts a step from the first client, after the spare user has failed it.
func (c *check) servesOtherUser(ctx context.Context, step load.Step, node int) bool {
	return step.HasUsers && !c.config.IsPaced && attempt(load.WithClient(ctx, 0), c.config, step, node).outcome == served
}

// debtorLike returns a node if it owes a step, or else cluster.AnyNode. It returns false if no node does.
func (c *check) debtorLike(step load.Step, node int) (debtor int, isOwed bool) {
	debtors := c.baseline.debtors(step, c.period.owing)
	if slices.Contains(debtors, node) {
		return node, true
	}
	return cluster.AnyNode, len(debtors) > 0
}
