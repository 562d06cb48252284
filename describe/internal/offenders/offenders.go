// Package offenders finds the operations because of which the condition of an invariant is false.
//
// It needs no knowledge of the condition. Take `[$acked[].key] - . == []`, with the operations a, b and c, and the response [a, c]. Keep
// only a in the response and in $acked, and the condition is true. The same goes for c, but not for b. The condition is also true once b
// is removed, so b is the only offender. A condition on a sum, or on pairs of operations, fails these checks, and
// has no known offenders.
package offenders

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"chaosctl/internal/input/opkey"
	"chaosctl/internal/stdlib/each"
)

// Input has the decoded values that a condition sees.
type Input struct {
	Response any
	Lists    map[string][]any // of operations, each of which is an object with a key
}

// Condition reports whether an input satisfies a condition. An error counts as false.
type Condition func(Input) bool

// Find takes an input that breaks a condition, and returns the keys of the offenders. It returns none if they are unknown, or ctx ends.
func Find(ctx context.Context, whole Input, holds Condition) []string {
	keys := whole.keys()
	if len(keys) == 0 || !holds(whole.keeping(nil)) {
		return nil
	}
	found := bisect(ctx, whole, keys, holds)
	isOffender := each.Set(found)
	others := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return isOffender[key] })
	if ctx.Err() != nil || !holds(whole.keeping(others)) {
		return nil
	}
	return found
}

// bisect takes an input that has only some keys.
func bisect(ctx context.Context, in Input, keys []string, holds Condition) []string {
	if ctx.Err() != nil || holds(in) {
		return nil
	}
	if len(keys) == 1 {
		return keys
	}
	first, second := keys[:len(keys)/2], keys[len(keys)/2:]
	return slices.Concat(bisect(ctx, in.keeping(first), first, holds), bisect(ctx, in.keeping(second), second, holds))
}

// keys returns those of the lists in their order, and then the others of the response.
func (in Input) keys() (keys []string) {
	isListed := map[string]bool{"": true}
	add := func(key string) {
		if !isListed[key] {
			isListed[key] = true
			keys = append(keys, key)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(in.Lists)) {
		for _, operation := range in.Lists[name] {
			add(keyOf(operation))
		}
	}
	visitTexts(in.Response, func(text string) {
		for _, key := range keysIn(text) {
			add(key)
		}
	})
	return keys
}

func keyOf(operation any) string {
	fields, _ := operation.(map[string]any)
	key, _ := fields["key"].(string)
	return key
}

func keysIn(text string) []string { return opkey.Find([]byte(text), math.MaxInt) }

func visitTexts(value any, visit func(string)) {
	switch v := value.(type) {
	case string:
		visit(v)
	case []any:
		for _, element := range v {
			visitTexts(element, visit)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			visit(name)
			visitTexts(v[name], visit)
		}
	}
}

// keeping returns the input without all that belongs to other keys.
func (in Input) keeping(keys []string) Input {
	f := filter{isKept: each.Set(keys)}
	kept := Input{Lists: map[string][]any{}}
	for name, list := range in.Lists {
		kept.Lists[name] = slices.DeleteFunc(slices.Clone(list), func(operation any) bool { return !f.isKept[keyOf(operation)] })
	}
	if text, isText := in.Response.(string); isText {
		kept.Response = strings.Join(slices.DeleteFunc(strings.Split(text, "\n"), f.mentionsOther), "\n")
	} else {
		kept.Response, _ = f.apply(in.Response, false)
	}
	return kept
}

// filter removes the items of a response that mention other keys than the kept ones.
type filter struct{ isKept map[string]bool }

func (f filter) mentionsOther(text string) bool {
	return slices.ContainsFunc(keysIn(text), func(key string) bool { return !f.isKept[key] })
}

// apply also reports whether the value belongs to another key as a whole. An item is the innermost element of an array that mentions a
// key. Outside of arrays, it is a member that has the key as its name, or an object with the key as a value.
func (f filter) apply(value any, isInArray bool) (_ any, isOfOther bool) {
	switch v := value.(type) {
	case string:
		return v, f.mentionsOther(v)
	case []any:
		return f.applyToArray(v, isInArray)
	case map[string]any:
		return f.applyToObject(v, isInArray)
	}
	return value, false
}

func (f filter) applyToArray(array []any, isInArray bool) (_ any, isOfOther bool) {
	kept := []any{}
	for _, element := range array {
		element, isOther := f.apply(element, true)
		if _, isText := element.(string); isOther && isText && isInArray && isRow(array) {
			return array, true
		}
		if !isOther {
			kept = append(kept, element)
		}
	}
	return kept, false
}

// isRow reports whether an array has columns such as a key and a count, and is no list of keys.
func isRow(array []any) bool {
	return slices.ContainsFunc(array, func(element any) bool {
		text, isText := element.(string)
		return !isText || len(keysIn(text)) == 0
	})
}

func (f filter) applyToObject(object map[string]any, isInArray bool) (_ any, isOfOther bool) {
	kept := map[string]any{}
	for name, member := range object {
		member, isOther := f.apply(member, isInArray)
		_, isText := member.(string)
		isOfOther = isOfOther || isOther && (isInArray || isText)
		if !isOther && !f.mentionsOther(name) {
			kept[name] = member
		}
	}
	return kept, isOfOther
}
