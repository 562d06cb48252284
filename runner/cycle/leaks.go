package cycle

import (
	"context"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/growth"
	"chaosctl/runner/clients"
)

// maxRepetition bounds the length of one repetition of the load.
const maxRepetition = 10 * time.Second

// releaseTime lets a service free what it keeps only for a while, such as idle connections, before that counts as a leak.
const releaseTime = 5 * time.Second

// leakChecker repeats the load on the settled cluster, to learn whether a rise of resource usage goes on.
type leakChecker struct {
	rec     *recorder
	nodes   *nodeSet
	load    *loadDriver
	usage   *usageSampler
	settler *settler
}

// isNeeded reports whether some resource usage has risen, and it is still open whether that is a leak. It returns false while the nodes
// disagree, because they may still be working off a backlog.
func (l *leakChecker) isNeeded() bool {
	isSettled := l.settler.hasAgreed || l.load.workload.Read == nil
	return l.rec.history.RepeatsLoad && isSettled && l.undecided() != nil
}

// undecided returns the slowest rise of a running process, which needs the most load. It returns nil once a leak is proven.
func (l *leakChecker) undecided() (slowest *growth.Rise) {
	l.usage.record()
	for _, r := range growth.Rises(&l.rec.history) {
		if r.State == growth.Leak {
			return nil
		}
		n := l.nodes.node(r.Node)
		isRunning := n.Running() && n.Process().PID() == r.From.PID
		if r.State != growth.Undecided || !isRunning {
			continue
		}
		if slowest == nil || r.Share() > slowest.Share() {
			slowest = &r
		}
	}
	return slowest
}

func (l *leakChecker) run(ctx context.Context) error {
	l.usage.sample(ctx)                  // the settling may have freed a backlog
	for range 3 * growth.Confirmations { // a repetition may begin a rise on another node, such as a new leader
		r := l.undecided()
		if r == nil || ctx.Err() != nil {
			break
		}
		length := time.Duration(r.Share() * float64(r.Until.At-r.From.At))
		repetition := clients.Repetition{
			From: r.From.At, Until: r.Until.At, Length: min(length, maxRepetition), Limit: 2 * maxRepetition, Down: l.nodes.down(),
		}
		repetition.Run(ctx, l.load.clients)
		l.load.recordOperations()
		if r.NeedsLastConfirmation() {
			wait.Sleep(ctx, releaseTime)
		}
		l.usage.sampleRepetition(ctx)
	}
	return context.Cause(ctx)
}
