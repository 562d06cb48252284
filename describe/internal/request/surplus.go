package request

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"chaosctl/describe/internal/jq"
)

// maxAmounts bounds the amounts of one response that are cut on their own.
const maxAmounts = 12

// HasSurplus reports whether a response that has broken a condition has a multiple of what would be right.
//
// A condition does not say what it counts. But if {"charges": 2} breaks it and {"charges": 1} does not, the charge is not lost. So all
// amounts, and then each alone, are cut to half and to one. One more must break the condition again: a stock of 10 that should be below
// 10 has lost a sale. Nothing is cut to zero, because a backlog that should be empty is undone work.
func (r *Request) HasSurplus(ctx context.Context, got Response, call Call) bool {
	value, err := jq.Decode(got.asJSON())
	if err != nil {
		return false
	}
	amounts := 0
	resized(value, func(n float64) float64 { amounts++; return n })
	const everyAmount = -1
	holds := func(chosen int, cut func(float64) float64, extra float64) bool {
		position := -1
		return r.holdsFor(ctx, got, call, resized(value, func(n float64) float64 {
			if position++; chosen != position && chosen != everyAmount {
				return n
			}
			return min(n, cut(n)+extra)
		}))
	}
	cuts := []func(float64) float64{func(n float64) float64 { return n / 2 }, func(float64) float64 { return 1 }}
	for chosen := everyAmount; chosen < min(amounts, maxAmounts); chosen++ {
		if slices.ContainsFunc(cuts, func(cut func(float64) float64) bool { return holds(chosen, cut, 0) && !holds(chosen, cut, 1) }) {
			return true
		}
	}
	return false
}

// holdsFor reports whether all conditions would hold if a response had another value.
func (r *Request) holdsFor(ctx context.Context, got Response, call Call, value any) bool {
	return !slices.ContainsFunc(r.conditions, func(c condition) bool {
		in, err := c.input(got, call)
		in.Response = value
		return err != nil || !c.holdsFor(ctx, got, in)
	})
}

// resized copies a JSON value, and lets a function lower each amount above one: a number, or the length of a list.
func resized(value any, size func(float64) float64) any {
	number := func(text string) string {
		if n, _ := strconv.ParseFloat(text, 64); n > 1 {
			if lower := size(n); lower < n { // otherwise the text stays, because a float would round a long id
				return strconv.FormatFloat(lower, 'f', -1, 64)
			}
		}
		return text
	}
	switch v := value.(type) {
	case json.Number:
		return json.Number(number(string(v)))
	case string: // Redis has no other numbers
		return number(v)
	case []any:
		if len(v) > 1 {
			v = v[:int(size(float64(len(v))))]
		}
		items := make([]any, len(v))
		for i := range v {
			items[i] = resized(v[i], size)
		}
		return items
	case map[string]any:
		fields := map[string]any{}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			fields[name] = resized(v[name], size)
		}
		return fields
	}
	return value
}
