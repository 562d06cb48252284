package custom

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/custom/internal/expand"
	"chaosctl/cluster/custom/internal/request"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/sys/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
)

// applicationAdapter performs the operations of an application, and evaluates its invariants.
type applicationAdapter struct{ *session }

var _ application.Server = (*adapter)(nil)

// Limits of stored responses, in bytes.
const (
	maxStoredResponse = 16 << 10 // of an operation
	maxShownResponse  = 2 << 10  // of an invariant
)

// Operations implements application.Server.
func (a applicationAdapter) Operations() []application.Operation {
	return each.Map(slices.Sorted(maps.Keys(a.requests.operations)), func(name string) application.Operation {
		return a.requests.operations[name].Operation
	})
}

// Perform implements application.Server.
func (a applicationAdapter) Perform(ctx context.Context, n cluster.NodeConfig, c application.Call, sent func()) load.Result {
	o := a.requests.operations[c.Name]
	v, err := a.operationVariables(n, o, c)
	if err != nil {
		return load.Result{WriteResult: cluster.WriteResult{Outcome: cluster.Refused, Err: err}}
	}
	seen := sighting{Name: c.Name, Key: c.Key}
	hasChanged := false
	var entry *ledgerEntry
	var result cluster.WriteResult
	for i, step := range o.steps {
		v.Seed = seedOf(c, i)
		seen.addStep(step, v)
		if i == 0 {
			entry = a.ledger.begin(seen)
		}
		got := a.exchange(ctx, step, v, sent)
		v = v.WithSaved(got.Saved)
		seen.addResponse(got.Text, v)
		result = got.Result
		if result.Outcome == cluster.Refused && hasChanged {
			result = partlyDone(result, i+1)
		}
		if !got.IsOK() {
			break
		}
		if !step.IsRead() && !o.IsRead {
			hasChanged = true
		}
	}
	a.ledger.end(entry, seen, result.Outcome)
	return load.Result{WriteResult: result, Data: seen.String()}
}

// operationVariables returns the variables of the first step.
func (a applicationAdapter) operationVariables(n cluster.NodeConfig, o operationRequests, c application.Call) (expand.Variables, error) {
	v := a.topology.variables(n)
	v.Key = c.Key
	v.Value = fmt.Sprintf("%016x", c.Seed)
	v.Values = map[string]string{}
	for i, name := range slices.Sorted(maps.Keys(o.values)) {
		v.Seed = seedOf(c, maxNamed+i)
		value, err := o.values[name].Expand(v)
		if err != nil {
			return v, err
		}
		v.Values[name] = value
	}
	return v, nil
}

// seedOf returns the seed for a step or a value of an operation. It stays odd, and so is never 0.
func seedOf(c application.Call, index int) uint64 { return c.Seed + 2*uint64(index) }

// partlyDone returns the outcome of an operation whose step was refused after earlier ones have had their effect.
func partlyDone(refusal cluster.WriteResult, step int) cluster.WriteResult {
	return cluster.WriteResult{
		Outcome: cluster.Unknown, Code: refusal.Code, Mismatch: refusal.Code != 0 && !refusal.NotLeader,
		Err: fmt.Errorf("step %d was refused: %w", step, failureOf(refusal)),
	}
}

func failureOf(r cluster.WriteResult) error {
	return cmp.Or(r.Err, fmt.Errorf("status %d: %s", r.Code, r.Body))
}

// Invariants implements cycle.Auditor.
func (a applicationAdapter) Invariants() (all []history.Invariant) {
	for _, name := range slices.Sorted(maps.Keys(a.requests.invariants)) {
		i := a.requests.invariants[name]
		all = append(all, history.Invariant{Name: name, Condition: i.Condition(), Eventually: i.isEventual})
	}
	return all
}

// Evaluate implements cycle.Auditor.
func (a applicationAdapter) Evaluate(ctx context.Context, n cluster.NodeConfig, name string) history.Evaluation {
	r := a.requests.invariants[name].Request
	asked := a.ledger.now()
	got := a.do(ctx, r, request.Call{
		Variables: a.topology.variables(n),
		Lists:     func(condition string) (map[string]string, error) { return a.ledger.lists(condition, asked) },
	})
	shown := cmp.Or(strings.TrimSpace(got.Text), strings.TrimSpace(got.Stderr), got.Result.Body)
	e := history.Evaluation{Holds: got.IsOK(), Detail: strings.ToValidUTF8(shown[:min(len(shown), maxShownResponse)], "")}
	isBroken := request.IsFailure(got.Rejection)
	if r.Condition() == "" { // the request itself must succeed
		isBroken = request.IsFailure(got.Err())
	}
	if e.Holds || isBroken {
		return e
	}
	isUndecidable := got.Rejection != nil && ctx.Err() == nil
	if isUndecidable || bounded.Exceeded(got.Result.Err) {
		e.Problem = got.Result.Err.Error()
		return e
	}
	return history.Evaluation{Error: failureOf(got.Result).Error()}
}

// Excuse implements cycle.Auditor.
func (a applicationAdapter) Excuse(until time.Time) { a.ledger.excuse(until) }

// Remembered implements cycle.Auditor.
func (a applicationAdapter) Remembered() int { return a.ledger.size() }

// Forget implements cycle.Auditor.
func (a applicationAdapter) Forget() { a.ledger.clear() }
