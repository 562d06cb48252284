package checksystem

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/unreadable"
)

const (
	checkedRows  = 3
	checkedSpace = "chaos-check"
	readInterval = 20 * time.Millisecond
	readTimeout  = 10 * time.Second // for all keys of one node, as in a campaign
)

// hardToEncode is a part of the first values.
const hardToEncode = `"quoted" \ <b>&amp;</b> 100 % äöü 漢字`

// diagnoses returns the steps that send single requests, and compare each response with the expected one. A cycle would blame the
// service for these mistakes of a description.
func (c *testCluster) diagnoses() []step {
	values := valuesOf("value " + hardToEncode) // that the nodes must show
	var id string                               // of the first key
	var emptyErr error                          // from reading nodes without keys
	c.ids = map[string]string{}
	steps := []step{{name: "start", isBasic: true, run: func(ctx context.Context) (string, error) {
		began := time.Now()
		err := c.start(ctx)
		took := time.Since(began).Round(time.Millisecond)
		if c.Nodes == 1 {
			return fmt.Sprintf("the node was ready after %v", took), err
		}
		return fmt.Sprintf("%d nodes were ready after %v", c.Nodes, took), err
	}}}
	if c.attached != nil {
		steps = c.attachSteps()
	}
	steps = append(steps, step{name: "leader", isBasic: true, run: c.checkLeader})
	_, hasQueues := c.system.(cluster.Queue)
	return append(steps,
		step{name: "write", isBasic: true, applies: c.hasRows, run: func(ctx context.Context) (details string, err error) {
			emptyErr = c.checkEmpty(ctx)
			id, err = c.write(ctx, values)
			return fmt.Sprintf("%d writes were acknowledged", checkedRows), err
		}},
		step{name: "read", applies: c.hasRows, run: func(ctx context.Context) (string, error) { return c.checkRead(ctx, id, values[checkedKey(0)]) }},
		step{name: "read_all", isBasic: true, applies: c.hasRows, run: func(ctx context.Context) (string, error) {
			if unreadable.Is(emptyErr) {
				return "", emptyErr
			}
			details, err := c.checkList(ctx, values)
			return details, cmp.Or(err, emptyErr)
		}},
		step{name: "overwrite", applies: c.hasRows, run: func(ctx context.Context) (string, error) { return c.checkOverwrite(ctx, id, values) }},
		step{name: "queue", isBasic: true, applies: func() bool { return hasQueues || c.partitionedLog() != nil }, run: c.checkQueue},
		step{name: "watch", run: coordinationCheck{c}.checkWatch},
		step{name: "lock", run: coordinationCheck{c}.checkLock},
		step{name: "delete", applies: c.hasRows, run: func(ctx context.Context) (string, error) { return c.checkDelete(ctx, id, values) }},
		step{name: "log", run: func(context.Context) (string, error) { return "", c.checkLogs() }},
	)
}

// hasRows reports whether the started system has keys to check.
func (c *testCluster) hasRows() bool {
	facts := cluster.FactsOf(c.system)
	return c.system != nil && !facts.HasOnlyQueues && !facts.LacksKeys
}

func (c *testCluster) checkOverwrite(ctx context.Context, id string, values map[string]string) (string, error) {
	maps.Copy(values, valuesOf("another value"))
	if _, err := c.write(ctx, values); err != nil {
		return "", err
	}
	hasSwap, err := c.checkSwap(ctx, id, values)
	if err != nil {
		return "", err
	}
	details, err := c.awaitRows(ctx, values)
	if hasSwap {
		details += "; swap changed only the expected value"
	}
	return details, err
}

func checkedKey(i int) string { return fmt.Sprintf("key-%d", i) }

// valuesOf returns a value for each key. They differ, which shows whether a service confuses keys.
func valuesOf(text string) map[string]string {
	values := map[string]string{}
	for i := range checkedRows {
		values[checkedKey(i)] = fmt.Sprintf("%s %d", text, i)
	}
	return values
}

func (c *testCluster) checkLeader(ctx context.Context) (string, error) {
	leader, err := c.awaitLeader(ctx)
	c.leader = leader
	if err == nil && len(c.roles) > 0 && (leader == cluster.AnyNode || !c.roles.Of(leader).Serves) {
		return "every node that serves accepts writes", nil
	}
	if err == nil && leader == cluster.AnyNode {
		return "every node accepts writes", nil
	}
	return c.roles.Label(max(0, leader)) + " accepts writes", err
}

// write writes the values of the first keys. It returns the id of the first key.
func (c *testCluster) write(ctx context.Context, values map[string]string) (id string, err error) {
	for i := range checkedRows {
		node, err := c.primary(ctx)
		if err != nil {
			return "", err
		}
		key := checkedKey(i)
		r := c.system.Write(ctx, node, cluster.Write{Namespace: c.space, Key: key, Value: values[key]})
		if err := explain(r); err != nil {
			return "", err
		}
		c.ids[key] = r.ID
	}
	return c.ids[checkedKey(0)], nil
}

// explain returns an error unless a change was acknowledged.
func explain(r cluster.WriteResult) error {
	switch r.Outcome {
	case cluster.Acknowledged:
		return nil
	case cluster.Refused:
		return fmt.Errorf("it counts as refused: %w", answerOf(r))
	default:
		return fmt.Errorf("its outcome is unknown: %w", answerOf(r))
	}
}

// answerOf returns the answer to a change that was not acknowledged, or why there is none.
func answerOf(r cluster.WriteResult) error {
	if r.Err != nil {
		return r.Err
	}
	return fmt.Errorf("response %d %s", r.Code, r.Body)
}

func (c *testCluster) checkRead(ctx context.Context, id, value string) (string, error) {
	reader, ok := c.system.(cluster.RowReader)
	if !ok {
		return "not described: clients do not read single keys", nil
	}
	node, err := c.primary(ctx)
	if err != nil {
		return "", err
	}
	row, found, err := reader.Read(ctx, node, id)
	switch {
	case err != nil:
		return "", err
	case !found:
		return "", fmt.Errorf("the key %s was written but not found", id)
	case row.Value != value:
		return "", fmt.Errorf("the value is %q instead of %q", row.Value, value)
	}
	const works = "a read returned what was written"
	if strings.HasSuffix(id, checkedKey(0)) { // else the service chooses the ids, and may refuse another form
		if _, found, err := reader.Read(ctx, node, id+"-missing"); found || err != nil {
			problem := fmt.Errorf("a missing key is not recognized, so campaigns may be inconclusive; describe its response under read.not_found, "+
				"with a code or words that only this response has: %w", cmp.Or(err, errors.New("it counts as a value")))
			if c.service.ReadsSingleKeys { // one missing key then makes the whole node unreadable
				return "", problem
			}
			return fmt.Sprintf("%s. Warning: %v", works, problem), nil
		}
	}
	return works, nil
}

// awaitRows waits until all nodes show exactly these values by key. It lets a slow reading finish.
func (c *testCluster) awaitRows(ctx context.Context, values map[string]string) (string, error) {
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, c.SettleTimeout)
	defer cancel()
	await := func(compare func() error) error {
		var last error
		if cluster.Await(limited, readInterval, func(context.Context) error { last = compare(); return last }) != nil {
			return fmt.Errorf("after %v, %w", time.Since(began).Round(time.Second), last)
		}
		return nil
	}
	if c.service.Sharded {
		err := await(func() error { return c.compareShards(ctx, values) })
		return fmt.Sprintf("all keys had their copies after %v", time.Since(began).Round(time.Millisecond)), err
	}
	for _, i := range c.roles.Serving(c.Nodes) {
		err := await(func() error {
			n := c.configs()[i]
			rows, err := c.listRows(ctx, n)
			if err != nil {
				return err
			}
			return compareRows(c.roles.Label(i), rows, withoutEvicted(ctx, c, n, rows, values))
		})
		if err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("all nodes showed the values after %v", time.Since(began).Round(time.Millisecond)), nil
}

func (c *testCluster) listRows(ctx context.Context, n cluster.NodeConfig) ([]cluster.Row, error) {
	limit := cmp.Or(c.service.ReadTimeout, readTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("%s did not list its keys within %v", c.roles.Label(n.Index), limit))
	defer cancel()
	contents, err := c.system.ReadAll(ctx, n, c.space)
	if errors.Is(err, cluster.ErrNotLeader) {
		if leader, leaderErr := c.primary(ctx); leaderErr == nil {
			contents, err = c.system.ReadAll(ctx, leader, c.space)
		}
	}
	return contents.Rows, err
}

func compareRows(node string, rows []cluster.Row, values map[string]string) error {
	if len(rows) < len(values) {
		return &missingRows{node, len(rows), len(values)}
	}
	for _, row := range rows {
		switch value, exists := values[row.Key]; {
		case !exists:
			return fmt.Errorf("%s shows %s, which was deleted, or whose write was refused", node, row.Key)
		case row.Value != value:
			return fmt.Errorf("%s shows %q instead of %q under %s", node, row.Value, value, row.Key)
		}
	}
	if len(rows) > len(values) {
		return fmt.Errorf("%s shows %d rows for %d keys", node, len(rows), len(values))
	}
	return nil
}

// checkDelete deletes the first row, also from the values, and expects the others.
func (c *testCluster) checkDelete(ctx context.Context, id string, values map[string]string) (string, error) {
	node, err := c.primary(ctx)
	if err != nil {
		return "", err
	}
	r := c.system.Delete(ctx, node, cluster.Deletion{ID: id})
	if r.Code < 0 {
		return "not described: clients do not delete", nil
	}
	if err := explain(r); err != nil {
		return "", err
	}
	delete(values, checkedKey(0))
	_, err = c.awaitRows(ctx, values)
	return "a deleted key disappeared from all nodes", err
}
