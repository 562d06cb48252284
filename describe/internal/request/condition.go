package request

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"chaosctl/describe/internal/jq"
)

// condition is a program that must be true of an ok response.
type condition struct {
	program   *jq.Program
	onlyFirst bool // later outputs do not count
	isStrict  bool // each output must be true or false
}

// conditionsOf returns the conditions among expect and result, each of which may be nil.
func conditionsOf(rules Rules, expect, result *jq.Program) (all []condition) {
	isStrict := rules.category == invariant
	if expect != nil {
		all = append(all, condition{program: expect, isStrict: isStrict})
	}
	if result != nil && rules.Finds == "" && !staysIgnored(rules, result) {
		all = append(all, condition{program: result, isStrict: isStrict, onlyFirst: rules.category == step})
	}
	return all
}

// staysIgnored reports whether a result that extracts nothing cannot run. It would fail every request of a working description.
func staysIgnored(rules Rules, result *jq.Program) bool {
	return rules.category == plain && rules.Finds == "" && result.HasUndefinedName()
}

// check returns a *Failure if the condition is false, and another error if it cannot decide.
func (c condition) check(ctx context.Context, got Response, call Call) (err error) {
	var lists map[string]string
	if call.Lists != nil {
		lists, err = call.Lists(c.program.String())
		if err != nil {
			return err
		}
	}
	if got.request.isOfWorkload && strings.Contains(c.program.String(), requestVariable) {
		lists = map[string]string{requestVariable: describeRequest(call.Variables)}
	}
	outputs, err := got.run(ctx, c.program, got.asJSON(), lists)
	if err == nil && c.isStrict {
		err = checkBooleans(outputs)
	}
	if err != nil {
		return err
	}
	if c.onlyFirst && len(outputs) > 1 {
		outputs = outputs[:1]
	}
	if len(outputs) == 0 || slices.ContainsFunc(outputs, jq.IsFalse) {
		return &Failure{text: fmt.Sprintf("%s is not true of the response: %s", c.program, got.tail())}
	}
	return nil
}

// checkBooleans accepts only true and false. A misspelled field gives null, which must not decide a verdict.
func checkBooleans(outputs []any) error {
	if len(outputs) == 0 {
		return errors.New("there is no result: for a list that may be empty, write all(.items[]; CONDITION)")
	}
	for _, output := range outputs {
		if _, isBool := output.(bool); !isBool {
			return fmt.Errorf("the result is %.100s, not true or false", jq.Text(output))
		}
	}
	return nil
}

// NeedsOperation reports whether a condition uses OperationVariable, without binding that name itself.
func (r *Request) NeedsOperation() bool {
	others := append(Lists(), headersVariable, statusVariable)
	return slices.ContainsFunc(r.conditions, func(c condition) bool {
		return c.program.Err() == nil && jq.Compile(c.program.String(), others...).HasUndefinedName()
	})
}
