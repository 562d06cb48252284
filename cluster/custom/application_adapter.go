package custom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/sys/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
)

var _ application.Server = (*adapter)(nil)

// Limits of stored responses, in bytes.
const (
	maxStoredResponse = 16 << 10 // of an operation
	maxShownResponse  = 2 << 10  // of an invariant
)

// LacksKeys reports whether the service has no way to write rows. With a persistent client, the result is valid after Connect.
func (a *adapter) LacksKeys() bool {
	return a.service.Write == nil && (a.service.Client == nil || a.program != nil && a.service.Operations != nil && !a.program.Offers("put"))
}

// Operations implements application.Server.
func (a *adapter) Operations() []application.Operation {
	return each.Map(slices.Sorted(maps.Keys(a.service.Operations)), func(name string) application.Operation {
		o := a.service.Operations[name]
		changes := slices.ContainsFunc(o.steps(), func(s callStep) bool { return !s.isRead() })
		return application.Operation{Name: name, Weight: *cmp.Or(o.Weight, new(1)), Retries: o.Retries, IsRead: o.ReadOnly || !changes}
	})
}

// Perform implements application.Server.
func (a *adapter) Perform(ctx context.Context, n cluster.NodeConfig, c application.Call, sent func()) (r load.Result) {
	o, v := a.service.Operations[c.Name], a.service.variables(n)
	v.Key, v.Value, v.Values = c.Key, fmt.Sprintf("%016x", c.Seed), map[string]string{}
	for i, name := range slices.Sorted(maps.Keys(o.Values)) {
		v.seed = c.Seed + 2*uint64(maxNamed+i) // it stays odd
		if v.Values[name], r.Err = expand(o.Values[name], v); r.Err != nil {
			r.Outcome = cluster.Refused
			return r
		}
	}
	seen, hasChanged := sighting{Name: c.Name, Key: c.Key}, false
	var entry *ledgerEntry
	for i, s := range o.steps() {
		v.seed = c.Seed + 2*uint64(i)
		if seen.addStep(&s.call, v); i == 0 {
			entry = a.ledger.begin(seen)
		}
		var got answer
		if got, r.WriteResult = a.call(ctx, &s.call, v, a.timeout, sent); r.Outcome == cluster.Acknowledged {
			if err := s.save(got, v.Values); err != nil {
				r.WriteResult = cluster.WriteResult{Code: got.code, Err: err}
			}
		}
		if seen.addResponse(got.text, v.Values); r.Outcome == cluster.Refused && hasChanged { // the earlier steps have had their effect
			r.WriteResult = cluster.WriteResult{Code: r.Code, Mismatch: r.Code != 0 && !r.NotLeader, Err: fmt.Errorf("step %d was refused: %w", i+1, failureOf(r.WriteResult))}
		}
		if hasChanged = hasChanged || !s.isRead() && !o.ReadOnly; r.Outcome != cluster.Acknowledged {
			break
		}
	}
	r.Data = seen.String()
	a.ledger.end(entry, seen, r.Outcome)
	return r
}

func (s *callStep) save(got answer, values map[string]string) (err error) {
	got.text = string(asJSON(got.text))
	for name, program := range s.Save {
		if values[name], err = (&Operation{Result: program}).value(got); err != nil {
			return fmt.Errorf("save.%s: %w", name, err)
		}
	}
	return nil
}

func failureOf(r cluster.WriteResult) error {
	return cmp.Or(r.Err, fmt.Errorf("status %d: %s", r.Code, r.Body))
}

func (c *call) args(v variables) (args []string, err error) {
	args = make([]string, len(c.Args))
	for i := 0; i < len(args) && err == nil; i++ {
		args[i], err = expand(c.Args[i], v)
		v.seed *= 3 // equal templates draw different numbers
	}
	return args, err
}

func (a *adapter) call(ctx context.Context, c *call, v variables, timeout time.Duration, sent func()) (answer, cluster.WriteResult) {
	if c.Method == "" {
		return a.exchange(ctx, &c.Operation, v, timeout, sent)
	}
	args, err := c.args(v)
	if err != nil {
		return answer{}, cluster.WriteResult{Outcome: cluster.Refused, Err: err}
	}
	value, result := a.program.Call(ctx, v.Node, c.Method, args, sent)
	return answer{text: string(value)}, result
}

// Invariants implements cycle.Auditor.
func (a *adapter) Invariants() (all []history.Invariant) {
	for _, name := range slices.Sorted(maps.Keys(a.service.Invariants)) {
		i := a.service.Invariants[name]
		all = append(all, history.Invariant{Name: name, Condition: strings.Join(strings.Fields(i.Result), " "), Eventually: i.When == eventually})
	}
	return all
}

// Evaluate implements cycle.Auditor.
func (a *adapter) Evaluate(ctx context.Context, n cluster.NodeConfig, name string) history.Evaluation {
	i, asked := a.service.Invariants[name], a.ledger.now()
	got, r := a.call(ctx, &i.call, a.service.variables(n), defaultListTimeout, nil)
	shown := cmp.Or(strings.TrimSpace(got.text), strings.TrimSpace(got.stderr), r.Body)
	e := history.Evaluation{Detail: strings.ToValidUTF8(shown[:min(len(shown), maxShownResponse)], "")}
	switch {
	case bounded.Exceeded(r.Err):
		e.Problem = r.Err.Error()
	case i.Result == "" && r.Err == nil:
		e.Holds = r.Outcome == cluster.Acknowledged
	case r.Outcome != cluster.Acknowledged:
		return history.Evaluation{Error: failureOf(r).Error()}
	default:
		var err error
		if e.Holds, err = a.holds(i.Result, got, asked); err != nil {
			e.Problem = err.Error()
		}
	}
	return e
}

// holds accepts only true and false. A misspelled field gives null, which must not decide anything.
func (a *adapter) holds(condition string, got answer, asked int) (bool, error) {
	lists, err := a.ledger.lists(condition, asked)
	if err != nil {
		return false, err
	}
	results, err := findWith(condition, answer{text: string(asJSON(got.text))}, lists)
	for _, result := range results {
		if _, isBool := result.(bool); !isBool {
			return false, fmt.Errorf("the result is %.100s, not true or false", toText(result))
		}
	}
	if err == nil && len(results) == 0 {
		err = errors.New("there is no result: for a list that may be empty, write all(.items[]; CONDITION)")
	}
	return err == nil && !slices.Contains(results, false), err
}

// Remembered implements cycle.Auditor.
func (a *adapter) Remembered() int { return a.ledger.size() }

// Forget implements cycle.Auditor.
func (a *adapter) Forget() { a.ledger.clear() }
