package cycle

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/internal/files/filetree"
	"chaosctl/internal/linux/subid"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/event"
	"chaosctl/runner/liveness"
)

// The time limit of the control for refusals is lifeFactor times the age of the original cluster, plus minControlTime.
const (
	lifeFactor     = 4
	minControlTime = time.Minute
)

// lifeOf returns the attempts of an application's operations that the cluster of a cycle has got so far. A throttled one has used
// up nothing, so its repetitions are left out.
func lifeOf(c *cycle) []liveness.Request {
	if c.plan.Workload.Family != history.Applications {
		return nil
	}
	life := slices.Clone(c.deployment.life)
	byTime := func(a, b history.Operation) int { return cmp.Compare(a.Invoked, b.Invoked) }
	wasThrottled := map[liveness.Request]bool{}
	for _, op := range slices.SortedStableFunc(slices.Values(c.rec.history.Operations), byTime) {
		r := liveness.Request{Operation: op.ID, Node: op.Node, Client: op.Process}
		isThrottled := op.Code == http.StatusTooManyRequests
		if !isThrottled || !wasThrottled[r] {
			life = append(life, r)
		}
		wasThrottled[r] = isThrottled
	}
	return life
}

// explainRefusals finds out whether the faults have caused the lasting refusals of a cycle. It sends the same operations to a new cluster
// without faults. If that refuses them too, the application has only run out of something, such as its stock. The cluster of the cycle must
// have ended.
func (r *Runner) explainRefusals(ctx context.Context, c *cycle) {
	refusals := c.rec.history.Refusals
	for i := range refusals {
		if refusals[i].NeedsRate() {
			liveness.CompareWithEarlier(&refusals[i], true)
		}
	}
	var err error
	switch {
	case !slices.ContainsFunc(refusals, lacksCause):
		return
	case c.attached != nil:
		err = errors.New("an existing service has no second cluster")
	case c.rec.hasProblem():
		err = errors.New("the cycle did not reach its end")
	default:
		err = r.sendLifeAgain(ctx, c, refusals)
	}
	if ctx.Err() != nil {
		c.rec.history.Interrupted = true // so that a resumed campaign decides it
	}
	reason := cmp.Or(err, errors.New("a cluster without faults did not finish in time")).Error()
	for i := range refusals {
		switch r := &refusals[i]; {
		case !lacksCause(*r):
		case r.NeedsRate() && ctx.Err() == nil:
			liveness.CompareWithEarlier(r, false)
			r.Evidence += "; " + reason
		default:
			r.Cause = history.RefusedUnknown
			r.Evidence = reason
		}
	}
}

func lacksCause(r history.Refusal) bool { return r.Cause == "" }

func (r *Runner) sendLifeAgain(ctx context.Context, refused *cycle, refusals []history.Refusal) error {
	refused.rec.emit(event.Event{Type: event.ControlStarted, Message: "is the refusal due to the faults?"})
	control := *r
	control.WorkDir = filepath.Join(r.WorkDir, "control")
	control.Emit = func(event.Event) {}
	control.Schedule.Rounds = nil // so that no fault prepares the nodes
	control.Later = nil
	control.Observes = profile.Nothing
	defer subid.RemoveAll(control.WorkDir) //nolint:errcheck // the end of the shard removes the rest
	ctx = control.EnterLab(ctx)
	c := control.begin(refused.plan.number, refused.plan.attempt)

	err := c.startNodes(ctx)
	if err == nil {
		err = c.warmUp(ctx)
	}
	if err == nil {
		c.load.createClients(ctx)
		upSince := refused.nodes.upSince
		life := liveness.Life{Requests: lifeOf(refused), Clients: c.plan.Settings.Clients(), Began: refused.rec.started.Sub(upSince)}
		limit := minControlTime + lifeFactor*time.Since(upSince)
		c.plan.Heartbeat.Allow(c.plan.patience() + limit)
		limited, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		c.liveness.findCauses(limited, life, refusals)
	}
	return errors.Join(err, discard(ctx, c))
}

// discard ends a cycle that gets no record, and removes its files.
func discard(ctx context.Context, c *cycle) error {
	c.undoFaults(ctx)
	c.stopCluster(ctx)
	if c.rec.stopReason != nil {
		return c.rec.stopReason
	}
	return filetree.Remove(c.plan.dir())
}
