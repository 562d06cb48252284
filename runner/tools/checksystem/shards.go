package checksystem

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// compareShards expects the promised copies of each value, on any nodes, and nothing else.
func (c *testCluster) compareShards(ctx context.Context, values map[string]string) error {
	copies, needed := map[string]int{}, c.Quorum
	for i, n := range c.configs() {
		if role := c.roles.Of(i); !role.Serves {
			if role.HoldsData { // it may have one
				needed--
			}
			continue
		}
		rows, err := c.listRows(ctx, n)
		if err != nil {
			return err
		}
		own := map[string]string{}
		for _, row := range rows {
			if value, exists := values[row.Key]; exists {
				own[row.Key] = value
				copies[row.Key]++
			}
		}
		if err := compareRows(c.roles.Label(i), rows, own); err != nil {
			return err
		}
	}
	if len(copies) < len(values) && !c.mayEvict {
		return &missingRows{"the cluster", len(copies), len(values)}
	}
	for _, key := range slices.Sorted(maps.Keys(copies)) {
		if copies[key] < needed && !c.mayEvict {
			return fmt.Errorf("%s has %d of %d copies: a node must also list the keys of which it is a replica", key, copies[key], c.Quorum)
		}
	}
	return nil
}
