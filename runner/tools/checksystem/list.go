package checksystem

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"chaosctl/cluster"
	"chaosctl/internal/input/unreadable"
)

const (
	// listedRows is more than lists usually return in one page.
	listedRows = 150
	// concurrentWrites is as many as in a campaign.
	concurrentWrites = 8
)

// missingRows is the error of a node that shows too few rows.
type missingRows struct {
	node        string
	shown, want int
}

func (e *missingRows) Error() string {
	return fmt.Sprintf("%s shows %d of %d keys", e.node, e.shown, e.want)
}

// checkEmpty reads nodes without keys, which a service may answer in another way.
func (c *testCluster) checkEmpty(ctx context.Context) error {
	_, err := c.awaitRows(ctx, nil)
	if err == nil || unreadable.Is(err) {
		return err
	}
	return fmt.Errorf(`without any keys, %w: describe this answer in read_all, such as not_found: [404], or [""] if it has no text`, err)
}

// checkList expects the values on all nodes. Then it adds many keys, because a list may return only its first page.
func (c *testCluster) checkList(ctx context.Context, values map[string]string) (string, error) {
	details, err := c.awaitRows(ctx, values)
	c.mayEvict = !c.Guarantees.Durable
	if err != nil || c.service.ReadsSingleKeys {
		return details, err
	}
	refusals, err := c.writeMany(ctx, values)
	if err != nil {
		return "", err
	}
	details, err = c.awaitRows(ctx, values)
	if missing, ok := errors.AsType[*missingRows](err); ok {
		return "", fmt.Errorf("read_all shows only %d of %d keys on %s: is it paginated? Ask for larger pages, or describe the pages with next, {{.Page}} or {{.Offset}}",
			missing.shown, missing.want, missing.node)
	}
	return strings.Join(append([]string{details}, refusals...), "; "), err
}

// withoutEvicted returns the values that a node must list. A cache need not list a key, unless a single read still finds it.
func withoutEvicted(ctx context.Context, c *testCluster, n cluster.NodeConfig, rows []cluster.Row, values map[string]string) map[string]string {
	if !c.mayEvict {
		return values
	}
	reader, canRead := c.system.(cluster.RowReader)
	kept := maps.Clone(values)
	maps.DeleteFunc(kept, func(key, value string) bool {
		isListed := slices.ContainsFunc(rows, func(row cluster.Row) bool { return row.Key == key })
		if isListed || !canRead {
			return !isListed
		}
		row, isFound, _ := reader.Read(ctx, n, c.ids[key]) // the step read reports an error
		return !isFound || row.Value != value
	})
	return kept
}

// writeMany writes more keys and adds the acknowledged ones to the values. A slow service gets as many, or they would fit into one
// page. It returns a message about refused writes, if there are any.
func (c *testCluster) writeMany(ctx context.Context, values map[string]string) (refusals []string, err error) {
	var mu sync.Mutex // guards the values and the variables below
	var refused int
	var reason error // of the last refusal
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentWrites)
	for i := checkedRows; i < listedRows && groupCtx.Err() == nil; i++ {
		group.Go(func() error {
			node, err := c.primary(groupCtx)
			if err != nil {
				return err
			}
			key, value := checkedKey(i), fmt.Sprintf("value %d", i)
			r := c.system.Write(groupCtx, node, cluster.Write{Namespace: c.space, Key: key, Value: value})
			mu.Lock()
			defer mu.Unlock()
			switch r.Outcome {
			case cluster.Acknowledged:
				values[key] = value
				c.ids[key] = r.ID
			case cluster.Refused:
				refused, reason = refused+1, answerOf(r)
			default:
				return fmt.Errorf("%d clients wrote at once: %w", concurrentWrites, explain(r))
			}
			return nil
		})
	}
	err = group.Wait()
	if refused > 0 {
		refusals = []string{fmt.Sprintf("%d writes were refused: %v", refused, reason)}
	}
	return refusals, err
}
