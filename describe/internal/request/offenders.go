package request

import (
	"context"
	"slices"
	"time"

	"chaosctl/describe/internal/jq"
	"chaosctl/describe/internal/offenders"
)

// maxOffenderTime bounds the search for the offenders in one response.
const maxOffenderTime = time.Second

// Offenders returns the keys of the operations because of which a response has broken a condition, or none if that is unknown.
func (r *Request) Offenders(ctx context.Context, got Response, call Call) (keys []string) {
	ctx, cancel := context.WithTimeout(ctx, maxOffenderTime)
	defer cancel()
	for _, c := range r.conditions {
		holds := func(in offenders.Input) bool { return c.holdsFor(ctx, got, in) }
		whole, err := c.input(got, call)
		if err != nil || holds(whole) {
			continue
		}
		found := offenders.Find(ctx, whole, holds)
		if len(found) == 0 {
			return nil
		}
		keys = append(keys, found...)
	}
	return keys
}

func (c condition) input(got Response, call Call) (in offenders.Input, err error) {
	in.Response, err = jq.Decode(got.asJSON())
	if err != nil {
		return in, err
	}
	texts, err := call.Lists(c.program.String())
	in.Lists = map[string][]any{}
	for name, text := range texts {
		list, _ := jq.Decode(text) // the ledger has written it
		in.Lists[name], _ = list.([]any)
	}
	return in, err
}

// holdsFor evaluates the condition on a part of a response. An error counts as false and is not reported, because removing items may
// have caused it.
func (c condition) holdsFor(ctx context.Context, got Response, in offenders.Input) bool {
	lists := map[string]string{}
	for name, list := range in.Lists {
		lists[name] = string(jq.Encode(append([]any{}, list...)))
	}
	outputs, err := c.program.Run(ctx, string(jq.Encode(in.Response)), got.variablesFor(c.program, lists))
	return err == nil && !slices.ContainsFunc(outputs, jq.IsFalse)
}
