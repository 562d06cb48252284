// Package each applies a function to the items of a slice.
package each

import "slices"

// Map returns the result for each item, in order, or nil if there are none.
func Map[T, R any](items []T, convert func(T) R) []R {
	results := slices.Grow([]R(nil), len(items))
	for _, item := range items {
		results = append(results, convert(item))
	}
	return results
}
