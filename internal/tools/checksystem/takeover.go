package checksystem

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/metrics/owed"
	"chaosctl/metrics/history"
	"chaosctl/runner/load/application"
)

// takeoverCheck tests that the service goes on with a new client, and without a node that it promises to replace.
type takeoverCheck struct {
	*testCluster

	values map[string]string // that the nodes show
}

// checkClientRestart replaces a persistent client, as each cycle on a reused cluster does. The new one lacks the memory of the first.
func (c takeoverCheck) checkClientRestart(ctx context.Context) (string, error) {
	if c.attached != nil || c.disconnect == nil {
		return "", nil
	}
	err := c.closeClients()
	c.disconnect = nil
	if err != nil {
		return "", err
	}
	if err := c.connect(ctx); err != nil {
		return "", fmt.Errorf("the client did not start again: %w", err)
	}
	defer c.supervise(ctx)()
	err = c.awaitChange(ctx)
	if err == nil {
		err = c.awaitContents(ctx, c.values)
	}
	if err != nil {
		return "", fmt.Errorf("after a restart of the client, %w; it must keep state such as a token in a file", err)
	}
	return "it worked after its own restart", nil
}

// checkFailover kills nodes that the service promises to replace, one at a time.
func (c takeoverCheck) checkFailover(ctx context.Context) (string, error) {
	if c.attached != nil || c.Guarantees.ManualFailover {
		return "", nil
	}
	c.restartExited(ctx)
	leader, err := c.awaitLeader(ctx)
	if err != nil {
		return "", err
	}
	var all []string
	for _, node := range c.replaceable(leader) {
		details, err := c.checkFailoverOf(ctx, node, node == leader)
		if err != nil {
			return "", err
		}
		all = append(all, details)
	}
	return strings.Join(all, "; "), nil
}

// replaceable returns the leader, and the first node of each other group that clients depend on, if the service can spare them.
func (c takeoverCheck) replaceable(leader int) []int {
	var nodes []int
	if leader != cluster.AnyNode {
		nodes = append(nodes, leader)
	}
	for node := range c.Nodes {
		role := c.roles.Of(node)
		isNeeded := (role.Serves || role.HoldsData) && !role.Optional
		if isNeeded && !slices.ContainsFunc(nodes, func(other int) bool { return role.CanReplace(c.roles.Of(other)) }) {
			nodes = append(nodes, node)
		}
	}
	h := &history.History{Roles: c.roles, Expectations: history.Expectations{Nodes: c.Nodes, Quorum: c.Quorum, Guarantees: c.Guarantees}}
	return slices.DeleteFunc(nodes, func(node int) bool { return !owed.Survives(h, []int{node}) })
}

func (c takeoverCheck) checkFailoverOf(ctx context.Context, victim int, isLeader bool) (string, error) {
	node := c.nodes.Nodes()[victim]
	if err := node.Kill(ctx); err != nil {
		return "", err
	}
	began := time.Now()
	stop := c.supervise(ctx, victim)
	err := c.awaitChange(ctx)
	stop()
	if err != nil {
		return "", fmt.Errorf("after the kill of %s, %w; if no node takes over, say failover: false", c.roles.Label(victim), err)
	}
	took := time.Since(began).Round(time.Millisecond)
	if isLeader {
		if _, err := c.awaitLeader(ctx); err != nil {
			return "", fmt.Errorf("a node took over from %s, but none is named as the leader: %w", c.roles.Label(victim), err)
		}
	}
	ready, cancel := c.RestartContext(ctx)
	defer cancel()
	if err := node.Start(ready); err != nil {
		return "", fmt.Errorf("%s did not return after the failover: %w", c.roles.Label(victim), err)
	}
	return fmt.Sprintf("a change was acknowledged %v after the kill of %s", took, c.roles.Label(victim)), nil
}

// awaitChange waits until any running node acknowledges a change. Each node has its own client, because requests may hang in an election.
func (c takeoverCheck) awaitChange(ctx context.Context) error {
	limit := max(c.SettleTimeout, c.MaxRecovery)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	nodes := slices.DeleteFunc(c.roles.Serving(c.Nodes), func(node int) bool { return !c.nodes.Nodes()[node].Running() })
	results := make(chan error)
	for _, node := range nodes {
		go func() {
			results <- cluster.Await(ctx, leaderInterval, func(ctx context.Context) error {
				attempt, cancel := context.WithTimeout(ctx, limit/2)
				defer cancel()
				if err := c.change(attempt, c.configs()[node]); err != nil {
					return fmt.Errorf("at %s, %w", c.roles.Label(node), err)
				}
				return nil
			})
		}()
	}
	isServed := false
	last := errors.New("no node that serves is running")
	for range nodes {
		last = <-results
		if last == nil {
			isServed = true
			cancel()
		}
	}
	if isServed {
		return nil
	}
	return fmt.Errorf("no change was acknowledged within %v: %w", limit, last)
}

// change sends a change to a node. A write repeats the value of its key, so that its outcome does not matter to later steps.
func (c takeoverCheck) change(ctx context.Context, node cluster.NodeConfig) error {
	if c.hasOnlyQueues() {
		return explain(c.enqueue(ctx, node, "again"))
	}
	if app, ok := c.server.(application.Server); ok && c.lacksKeys() {
		return c.performAny(ctx, app, node)
	}
	key := checkedKey(checkedRows - 1)
	return explain(c.system.Write(ctx, node, cluster.Write{Namespace: c.space, Key: key, Value: c.values[key]}))
}

// performAny tries operations until one is acknowledged. Reads count only if the application has nothing else.
func (c takeoverCheck) performAny(ctx context.Context, app application.Server, node cluster.NodeConfig) (err error) {
	operations := slices.DeleteFunc(app.Operations(), func(o application.Operation) bool { return o.IsRead })
	if len(operations) == 0 {
		operations = app.Operations()
	}
	if len(operations) == 0 {
		return runDrivers(ctx, c.server, node, false)
	}
	for _, o := range operations {
		seed := rand.Uint32()
		call := application.Call{Name: o.Name, Key: fmt.Sprintf("%s-%s.%d", c.space, o.Name, seed), Seed: uint64(seed)<<16 | 1}
		err = explain(app.Perform(ctx, node, call, func() {}).WriteResult)
		if err == nil {
			break
		}
	}
	return err
}
