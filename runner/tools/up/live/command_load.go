package live

import (
	"context"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/wait"
)

// commandLoad is the fault.Requests and the fault.Pacer of a run. The user's command takes the place of the workload.
type commandLoad struct {
	run        *run
	primary    int
	unanswered int
}

func (l commandLoad) Release(float64)                        { l.run.begin() }
func (commandLoad) AwaitReleased(context.Context)            {}
func (commandLoad) AwaitRecentRequest(context.Context) error { return nil }
func (l commandLoad) Unanswered() int                        { return l.unanswered }
func (l commandLoad) Drain(context.Context) (int, error)     { return l.unanswered, nil }

// Finished makes the parameter wait count from the heal.
func (l commandLoad) Finished() <-chan struct{} { return l.run.healNow }

func (l commandLoad) AwaitService(ctx context.Context) {
	_, _ = l.run.deployment.awaitPrimary(ctx) // the test notices an outage
}

// AwaitAcked cannot count the writes of the command. A fault that takes a number of them gets all until its heal. Others follow the
// writes that the test has made before.
func (l commandLoad) AwaitAcked(ctx context.Context, _ int) (node int, err error) {
	if slices.ContainsFunc(l.run.Spec.Params, func(p fault.Param) bool { return p.Name == "writes" }) {
		l.run.begin()
		wait.For(ctx, l.run.healNow)
	}
	return l.primary, ctx.Err()
}

// withholdResponse returns once the primary has responded to the next request of the command, which never gets that response.
func (l commandLoad) withholdResponse(ctx context.Context) (release func(), err error) {
	d := l.run.deployment
	link := proxy.Link{From: d.Settings.Nodes, To: l.primary}
	dropping := d.proxy.Inject(proxy.Settings{Kind: proxy.DropAcks, Links: map[proxy.Link]bool{link: true}})
	release = func() { _ = dropping.Heal(context.WithoutCancel(ctx)) } // it holds no message
	l.run.begin()
	for !dropping.HadEffect() {
		if wait.IsClosed(l.run.healNow) || !wait.Sleep(ctx, time.Millisecond) {
			release()
			return nil, missError("the command sent no request to the primary")
		}
	}
	return release, nil
}
