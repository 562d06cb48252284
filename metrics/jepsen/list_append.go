package jepsen

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/edn"
	"chaosctl/metrics/internal/isolation"
)

// finalFlag marks a read that must show every committed append. Jepsen ignores it.
const finalFlag = "final?"

func checkLists(ctx context.Context, in io.Reader, level history.Isolation) (Result, error) {
	n := &names{}
	h := isolation.History{Name: n.text}
	count, err := readOperations(ctx, in, n, func(o operation) error {
		steps, err := n.steps(o.source())
		if err == nil && o.outcome == history.OK {
			err = n.compareWithInvocation(o, steps)
		}
		h.Transactions = append(h.Transactions, isolation.Transaction{
			Index: o.index(), Client: o.client, Line: o.completion.line, Outcome: o.outcome, Steps: steps,
			Invoked: int64(o.invocation.position), Returned: int64(o.completion.position), IsFinal: o.invocation.isSet(finalFlag),
		})
		return err
	})
	if err != nil {
		return Result{}, err
	}
	level = cmp.Or(level, history.Serializable)
	found, err := isolation.Check(ctx, h, level)
	if ambiguous, ok := errors.AsType[*isolation.AmbiguousError](err); ok {
		return Result{}, fmt.Errorf("line %d: %w", ambiguous.Line, err)
	}
	result := Result{Isolation: level, Operations: count, Witnesses: found.Witnesses}
	result.Verdict, result.Reason = found.Verdict(level)
	return result, err
}

// steps reads a value such as [[:append 1 7] [:r 2 [3 5]]].
func (n *names) steps(e event) ([]history.Step, error) {
	value := e.Get("value")
	if value.Kind != edn.Vector {
		return nil, e.errorf("the :value of the model %s must be a transaction such as [[:append 1 7] [:r 2 nil]], not %s", ListAppend, value.Brief())
	}
	steps := make([]history.Step, len(value.Items))
	for i, v := range value.Items {
		name := ""
		if v.IsVector(2) && v.Items[0].Name() != "append" && e.Get("type").Name() != "ok" { // a read without a result yet
			v.Items = []edn.Value{v.Items[0], v.Items[1], {}}
		}
		if v.IsVector(3) {
			name = v.Items[0].Name()
		}
		s, err := &steps[i], error(nil)
		switch s.IsRead = name == "r" || name == "read"; {
		case name == "append":
			s.Value, err = n.number(e, v.Items[2])
		case s.IsRead && (v.Items[2].Kind == edn.Vector || v.Items[2].Kind == edn.Nil):
			s.List, err = n.list(e, v.Items[2].Items)
		default:
			err = e.errorf("a step of the model %s must be [:append KEY VALUE] or [:r KEY LIST], not %s", ListAppend, v.Brief())
		}
		if err == nil {
			s.Key, err = n.number(e, v.Items[1])
		}
		if err != nil {
			return nil, err
		}
	}
	return steps, nil
}

func (n *names) list(e event, values []edn.Value) (list []int, err error) {
	list = make([]int, len(values))
	for i := 0; i < len(values) && err == nil; i++ {
		list[i], err = n.number(e, values[i])
	}
	return list, err
}

// compareWithInvocation finds a completion that belongs to another invocation, because lines are missing. An invocation may
// leave its value open.
func (n *names) compareWithInvocation(o operation, steps []history.Step) error {
	if o.invocation.Get("value").Kind == edn.Nil {
		return nil
	}
	planned, err := n.steps(o.invocation)
	isSame := func(s, t history.Step) bool { return s.IsRead == t.IsRead && s.Key == t.Key && s.Value == t.Value }
	if err == nil && !slices.EqualFunc(planned, steps, isSame) {
		return o.completion.errorf("the transaction has other steps than its invocation in line %d", o.invocation.line)
	}
	return err
}
