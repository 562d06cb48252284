package checksystem

import (
	"context"
	"errors"
	"fmt"

	"chaosctl/cluster"
)

// checkSwap tries compare-and-set on the first key, with a wrong value and then with the right one. It reports whether the system has it.
func (c *testCluster) checkSwap(ctx context.Context, id string, values map[string]string) (bool, error) {
	swapper, ok := c.system.(cluster.Swapper)
	if !ok {
		return false, nil
	}
	node, err := c.primary(ctx)
	if err != nil {
		return true, err
	}
	switch r := swapper.Swap(ctx, node, cluster.Swap{ID: id, Expected: "a value that it never had", Value: "wrong"}); {
	case r.Code < 0:
		return false, nil
	case r.Outcome == cluster.Acknowledged:
		return true, errors.New("swap was acknowledged, although the key had another value than the expected one")
	case !r.Mismatch:
		return true, fmt.Errorf("swap of a key with another value must count as a mismatch, but %w", explain(r))
	}
	for _, value := range []string{hardToEncode, "swapped"} { // so that the expected value is hard to encode, too
		if err := explain(swapper.Swap(ctx, node, cluster.Swap{ID: id, Expected: values[checkedKey(0)], Value: value})); err != nil {
			return true, fmt.Errorf("swap of a key with the expected value: %w", err)
		}
		values[checkedKey(0)] = value
	}
	return true, nil
}
