package checksystem

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/owed"
	"chaosctl/runner/cycle"
)

// checkRestart kills the last node of each role of the service, one after the other.
func (c *cycleCheck) checkRestart(ctx context.Context) (_ string, err error) {
	var e cycle.Experiment
	for node := range c.Nodes {
		isLast := node == c.Nodes-1 || c.roles.Of(node) != c.roles.Of(node+1)
		if isLast && !c.roles.Of(node).External {
			e.Kills = append(e.Kills, []int{node})
		}
	}
	if c.restarted, err = c.mustPass(ctx, e, ""); err != nil {
		return "", err
	}
	result := "and no invariant broke"
	switch {
	case c.system == nil:
		result = "and was found again"
	case c.runner.Workload.Family == history.Queues:
		result = "and the queue accepted a message"
	case c.hasRows() && c.Guarantees.Durable:
		result = "with all keys"
	}
	var all []string
	for _, killed := range slices.Concat(e.Kills...) {
		restarts := c.restarted.history.Restarts
		i := slices.IndexFunc(restarts, func(r history.Restart) bool { return r.Node == killed && r.Ready != history.Never })
		if i < 0 {
			return "", c.restarted.failure(c.roles.Label(killed)+" did not return after its restart", "node", "roles")
		}
		took := (restarts[i].Ready - restarts[i].Started).Round(time.Millisecond)
		all = append(all, fmt.Sprintf("%s answered %v after its restart, %s", c.roles.Label(killed), took, result))
	}
	return strings.Join(all, "; "), nil
}

// checkClientRestart reports on a persistent client, which each cycle on a reused cluster replaces.
func (c *cycleCheck) checkClientRestart(ctx context.Context) (string, error) {
	if _, isPersistent := c.system.(cluster.Connector); !isPersistent || c.attached != nil {
		return "", nil
	}
	const advice = "; this followed a restart of the client, which must keep state such as a token in a file"
	for hadCluster := false; !hadCluster; {
		hadCluster = c.runner.HasCluster()
		if _, err := c.mustPass(ctx, cycle.Experiment{}, advice); err != nil || !c.runner.HasCluster() {
			return "", err
		}
	}
	return "it worked after its own restart", nil
}

// checkFailover kills nodes that the service promises to replace, one at a time.
func (c *cycleCheck) checkFailover(ctx context.Context) (string, error) {
	victims := c.replaceable()
	if c.attached != nil || c.Guarantees.ManualFailover || len(victims) == 0 {
		return "", nil
	}
	o, err := c.experiment(ctx, cycle.Experiment{Kills: victims, NeedsFailover: true})
	if err == nil {
		err = o.failoverErr()
	}
	if err != nil {
		return "", err
	}
	var all []string
	for _, w := range o.history.FaultWindows {
		acked := slices.DeleteFunc(o.history.Acked(), func(op history.Operation) bool { return op.Invoked < w.ActiveFrom })
		took := ""
		if len(acked) > 0 { // drivers send their own requests
			first := slices.MinFunc(acked, func(a, b history.Operation) int { return cmp.Compare(a.Returned, b.Returned) })
			took = fmt.Sprint((first.Returned - w.ActiveFrom).Round(time.Millisecond), " ")
		}
		all = append(all, fmt.Sprintf("a change was acknowledged %safter the kill of %s", took, c.roles.Label(w.Nodes[0])))
	}
	return strings.Join(all, "; "), nil
}

// failoverErr leaves it to a campaign whether the nodes also catch up, and keep their data.
func (o outcome) failoverErr() error {
	for _, s := range o.Record.Failures() {
		if s.Checker == metrics.RecoveryTimeCheck && s.Operation != "" {
			reason := cmp.Or(s.Reason, o.reasonOf(s.Checker))
			return o.failure(reason+"; if no node takes over, say failover: false", "operations."+s.Operation, s.Operation, "operations", "write")
		}
	}
	for _, r := range o.history.Restarts {
		if r.Error != "" {
			return o.failure(o.history.Roles.Label(r.Node)+" did not return after the failover: "+r.Error, "node", "roles")
		}
	}
	if o.StopReason != nil || len(o.history.FaultWindows) == 0 || o.history.Expectations.Family == history.Drivers {
		return o.err("")
	}
	return nil
}

func (o outcome) reasonOf(checker string) string {
	i := slices.IndexFunc(o.Record.Findings, func(f metrics.Finding) bool { return f.Checker == checker })
	return o.Record.Findings[i].Reason
}

// replaceable returns the leader, and the first node of each other group that clients depend on, if the service can spare them.
func (c *cycleCheck) replaceable() (kills [][]int) {
	var nodes []int
	if c.leader != cluster.AnyNode {
		nodes = append(nodes, c.leader)
	}
	for node := range c.Nodes {
		role := c.roles.Of(node)
		isNeeded := (role.Serves || role.HoldsData) && !role.Optional
		if isNeeded && !slices.ContainsFunc(nodes, func(other int) bool { return role.CanReplace(c.roles.Of(other)) }) {
			nodes = append(nodes, node)
		}
	}
	h := &history.History{Roles: c.roles, Expectations: history.Expectations{Nodes: c.Nodes, Quorum: c.Quorum, Guarantees: c.Guarantees}}
	for _, node := range nodes {
		switch {
		case !owed.Survives(h, []int{node}):
		case node == c.leader: // another one may lead this cluster
			kills = append(kills, []int{cycle.Leader})
		default:
			kills = append(kills, []int{node})
		}
	}
	return kills
}

// checkLoss runs the control of a campaign, if that would.
func (c *cycleCheck) checkLoss(ctx context.Context) (string, error) {
	if c.Definition == "" || c.attached != nil || !metrics.NeedsLossControl(c.restarted.Record) {
		return "", nil
	}
	if err := c.runner.StopCluster(ctx, c.cycles+1); err != nil {
		return "", err
	}
	loss := c.runner.CheckSeededLoss(ctx)
	withWarnings := func(text string) string { return strings.Join(append([]string{text}, loss.Warnings...), ". Warning: ") }
	switch {
	case loss.Reported:
		return withWarnings("a loss of acknowledged changes was noticed by " + strings.Join(loss.Checkers, ", ")), nil
	case loss.DataOutside && c.Guarantees.Unsynced:
		return withWarnings("not verified: the data is outside {{.Dir}}, so only kills can test it"), nil
	case loss.Impossible:
		return withWarnings("not verified: " + loss.Reason), nil
	}
	return "", &failure{error: errors.New(withWarnings(loss.Reason))}
}
