package request

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"

	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/jq"
	"chaosctl/internal/input/unreadable"
	"chaosctl/internal/network/exchange"
)

// requestVariable lets a condition compare a response with its request.
const requestVariable = "$request"

// workloadPlaces returns the places whose wrong responses enter the history. Elsewhere, a false condition is a regular result: a node
// is not ready yet, a lock is taken, or an invariant is broken.
func workloadPlaces() []Place {
	return []Place{Write, WriteStep, Delete, Swap, Read, ReadAll, Produce, Poll, Commit, Operation}
}

// describeRequest returns the value of requestVariable. Its values have the same types as in the lists of an invariant.
func describeRequest(v expand.Variables) string {
	values := map[string]json.RawMessage{}
	for name, text := range v.Values {
		values[name] = jq.AsJSON(text)
	}
	maps.Copy(values, v.Saved)
	client, _ := v.Client() // each of these places has one
	return jq.Text(map[string]any{"key": v.Key, "value": v.Value, "client": jq.AsJSON(client), "values": values})
}

// checkAlways checks and reports the condition always. A program that does not fit a complete response is broken too. If neither its
// length nor its syntax shows that a body is complete, a fault may have cut it off, so that only a false result counts.
//
// A comparison that types alone would decide is a mistake of the description. It blames neither the service nor the request.
func checkAlways(ctx context.Context, got Response, c Call) error {
	program := got.request.programs["always"]
	if program == nil {
		return nil
	}
	err := condition{program: program}.check(ctx, got, c)
	if errors.Is(err, jq.ErrUnlikeTypes) {
		report(ctx, exchange.Check{Path: got.request.path, Node: c.Variables.Node, IsAlways: true, Problem: err.Error()})
		return nil
	}
	isComplete := got.Header.Get("Content-Length") != "" || got.Code == http.StatusNoContent || json.Valid([]byte(got.Text))
	isDecided := err == nil || IsFailure(err) || isComplete
	report(ctx, exchange.Check{Path: got.request.path, Node: c.Variables.Node, IsAlways: isDecided, Err: err})
	return err
}

// checkExpected checks and reports the other conditions.
func checkExpected(ctx context.Context, got Response, c Call) (err error) {
	r := got.request
	for _, condition := range r.conditions {
		err = condition.check(ctx, got, c)
		if err != nil {
			break
		}
	}
	isPolled := r.Place() == WriteStep && r.IsRead()
	if r.isOfWorkload && len(r.conditions) > 0 && !isPolled {
		report(ctx, exchange.Check{Path: r.path, Node: c.Variables.Node, Err: err})
	}
	return err
}

// report leaves out a condition that chaosctl could not run to its end.
func report(ctx context.Context, c exchange.Check) {
	if c.Err == nil || IsFailure(c.Err) || ctx.Err() == nil && !unreadable.Is(c.Err) {
		exchange.ReportCheck(ctx, c)
	}
}
