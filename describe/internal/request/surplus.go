package request

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"chaosctl/describe/internal/jq"
)

// maxSmallerResponses bounds the evaluations for one response, which may be a long list.
const maxSmallerResponses = 32

// HasSurplus reports whether a response that has broken a condition would be right with less in one place.
//
// A condition does not say what it counts. But if {"charges": 2} breaks it and {"charges": 1} does not, the charge is not lost.
func (r *Request) HasSurplus(ctx context.Context, got Response, call Call) bool {
	value, err := jq.Decode(got.asJSON())
	if err != nil {
		return false
	}
	return slices.ContainsFunc(smaller(value), func(less any) bool {
		return !slices.ContainsFunc(r.conditions, func(c condition) bool {
			in, err := c.input(got, call)
			in.Response = less
			return err != nil || !c.holdsFor(ctx, got, in)
		})
	})
}

// smaller returns copies of a JSON value in which one number or one list is cut to its half, or to one. It cuts nothing to zero:
// a backlog that should be empty is undone work.
func smaller(value any) (all []any) {
	switch v := value.(type) {
	case json.Number:
		if n, _ := v.Float64(); n > 1 {
			all = []any{1, n / 2}
		}
	case string: // Redis has no other numbers
		if n, _ := strconv.Atoi(v); n > 1 {
			all = []any{"1", strconv.Itoa(n / 2)}
		}
	case []any:
		if len(v) > 1 {
			all = []any{v[:1], v[:len(v)/2]}
		}
		for i := 0; i < len(v) && len(all) < maxSmallerResponses; i++ {
			for _, less := range smaller(v[i]) {
				all = append(all, slices.Replace(slices.Clone(v), i, i+1, less))
			}
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if len(all) >= maxSmallerResponses {
				break
			}
			for _, less := range smaller(v[name]) {
				changed := maps.Clone(v)
				changed[name] = less
				all = append(all, changed)
			}
		}
	}
	return all[:min(len(all), maxSmallerResponses)]
}
