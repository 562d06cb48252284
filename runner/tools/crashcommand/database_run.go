package crashcommand

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/sqlstate"
	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/wait"
)

// databaseRun is one run of a command on the cluster.
type databaseRun struct {
	*execution
	log        *requestLog
	hasReached bool // it has connected to a node
	// state is that of the databases afterwards.
	state *sqlstate.State
}

// rewind returns the files and the nodes to their start.
func (d *databaseSweep) rewind(ctx context.Context) error {
	if err := d.space.reset(); err != nil || !d.hasRun {
		return err
	}
	if err := d.task.Cluster.API.Restore(ctx); err != nil {
		return fmt.Errorf("restore the data of the cluster: %w", err)
	}
	return nil
}

func (d *databaseSweep) newLog() *requestLog {
	return &requestLog{
		databases: d.space.gateway.databases(), counts: map[string]int{}, inFlight: map[requestID]sentRequest{},
		sources: map[string]bool{}, pooled: map[int]bool{},
	}
}

func (d *databaseSweep) runUndisturbed(ctx context.Context) (*databaseRun, error) {
	return d.runCommand(ctx, Point{}, d.newLog(), d.limits)
}

// runFirst is runUndisturbed, and also asks the servers which requests write.
func (d *databaseSweep) runFirst(ctx context.Context) (*databaseRun, error) {
	writes, err := sqlstate.WatchWrites(ctx, d.task.Cluster.Servers)
	if err != nil {
		return nil, fmt.Errorf("read the database: %w", err)
	}
	log := d.newLog()
	log.hasWritten = func() bool { return writes.HasNew(ctx) }
	r, err := d.runCommand(ctx, Point{}, log, d.limits)
	return r, cmp.Or(err, writes.Close())
}

// runCommand runs the command with the fault of a point, if that has one, and reads the databases.
func (d *databaseSweep) runCommand(ctx context.Context, p Point, log *requestLog, l limits) (*databaseRun, error) {
	d.hasRun = true
	servers := d.task.Cluster.Servers
	log.wanted = p.Address
	x := newExecution(d.space, Point{})
	x.ignoresFiles = true
	passage := d.space.gateway.open(log)
	var rule *proxy.ActiveRule
	var before int // sessions
	if p.Fault != "" {
		before, _ = d.countSessions(ctx) // the read of the state reports a failure
	}
	canceler := sqlstate.Canceler{Servers: servers, OnCancel: x.announceHit}
	if p.IsCancel {
		log.aroundWanted = func() func() { return canceler.Begin(ctx) }
	} else if p.Fault != "" {
		rule = passage.proxy.Apply(d.ruleOf(p, log, x))
		running, ended := context.WithCancel(ctx)
		defer ended()
		if p.Fault != kill {
			wait.AfterFunc(running, rule.FirstHit(), x.announceHit)
		}
	}
	err := x.run(ctx, d.space.command, l)
	passage.close(ctx)
	log.close()
	if err := cmp.Or(err, canceler.Err); err != nil {
		return nil, err
	}
	if p.Fault != "" {
		x.isHit = canceler.HasCanceled || rule != nil && rule.Result().Count > 0
		d.awaitEndOfSessions(ctx, before)
	}
	r := &databaseRun{execution: x, log: log, hasReached: passage.wasUsed.Load()}
	if r.state, err = sqlstate.Read(ctx, servers); err != nil {
		return nil, fmt.Errorf("read the database: %w", err)
	}
	r.state.Erase(d.idCounters)
	d.report.addContacts(x)
	return r, nil
}

// ruleOf hits the one request that the log finds. A kill ends all processes before they can notice the lost connection.
func (d *databaseSweep) ruleOf(p Point, log *requestLog, x *execution) proxy.Rule {
	rule := proxy.Rule{
		Links: d.space.gateway.links(), Request: "*", Count: 1, Outcome: proxy.RequestLost,
		Selects: func(q *protocol.Request) bool { return q == log.found.Load() },
	}
	switch {
	case p.Fault == serverError:
		rule.Outcome = proxy.ServerError
		rule.Error = protocol.AnyError
	case p.IsAfter:
		rule.Outcome = proxy.ResponseLost
	}
	if p.Fault == kill {
		rule.BeforeDisconnect = x.kill
	}
	return rule
}

// countSessions leaves out the idle ones if the command uses a pooler, which keeps those for its next client.
func (d *databaseSweep) countSessions(ctx context.Context) (int, error) {
	all, busy, err := sqlstate.CountSessions(ctx, d.task.Cluster.Servers)
	if len(d.once.log.pooled) > 0 {
		return busy, err
	}
	return all, err
}

// awaitEndOfSessions keeps the next run from meeting the locks of the last one. It gives up if other nodes have opened sessions meanwhile.
func (d *databaseSweep) awaitEndOfSessions(ctx context.Context, before int) {
	const interval = 5 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, sessionPatience)
	defer cancel()
	_ = cluster.Await(ctx, interval, func(ctx context.Context) error {
		now, err := d.countSessions(ctx)
		if err == nil && now > before {
			return fmt.Errorf("%d sessions are left", now)
		}
		return err
	})
}
