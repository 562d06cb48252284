// Package jq runs the jq programs of a description, within limits.
package jq

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/itchyny/gojq"

	"chaosctl/cluster"
	"chaosctl/describe/internal/suggest"
	"chaosctl/internal/input/bounded"
)

// The limits of a jq program. Its steps and its time grow with the answer. The steps also bound what a loop can collect in memory.
const (
	maxResults     = 1 << 20
	jqSteps        = 1 << 23
	jqStepsPerByte = 128
	jqTime         = 3 * time.Second
	jqTimePerMiB   = time.Second
)

// countedRun ends the run of a program after a number of steps. gojq calls Done before each of them.
type countedRun struct {
	context.Context //nolint:containedctx // it is a context itself
	cancel          context.CancelFunc
	steps, maxSteps int
}

func (r *countedRun) Done() <-chan struct{} {
	r.steps++
	if r.steps > r.maxSteps {
		r.cancel()
	}
	return r.Context.Done()
}

// Decode returns the value of a JSON text.
func Decode(text string) (value any, _ error) {
	if err := bounded.CheckJSON(text); err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber() // a float64 would round long ids and times
	err := decoder.Decode(&value)
	if _, end := decoder.Token(); err != nil || !errors.Is(end, io.EOF) {
		return nil, fmt.Errorf("the response is no JSON: %.100q", text)
	}
	return value, nil
}

// Program is a compiled program. It is safe for concurrent use.
type Program struct {
	text      string
	variables []string
	code      *gojq.Code
	err       error
	isParsed  bool
}

// Compile compiles a program that may use some variables, such as $acked. Err and Run return its mistake.
func Compile(text string, variables ...string) *Program {
	return compile(text, variables, func(query *gojq.Query) (*gojq.Code, error) {
		return gojq.Compile(query, gojq.WithVariables(variables))
	})
}

func compile(text string, variables []string, translate func(*gojq.Query) (*gojq.Code, error)) *Program {
	p := &Program{text: text, variables: variables}
	query, err := gojq.Parse(text)
	if err == nil {
		p.isParsed = true
		p.code, err = translate(query)
	}
	if err != nil {
		hint := ""
		if name, isUnknown := strings.CutPrefix(err.Error(), "variable not defined: "); isUnknown {
			hint = suggest.Declared(variables, name)
		}
		p.err = fmt.Errorf("%q is no jq program: %w%s", text, err, hint)
	}
	return p
}

func (p *Program) String() string { return p.text }

// Err returns the mistake in the program, or nil.
func (p *Program) Err() error { return p.err }

// HasUndefinedName reports whether the syntax is valid, but a function or variable does not exist.
func (p *Program) HasUndefinedName() bool { return p.isParsed && p.err != nil }

// Run returns the outputs of the program. The input and the variables are JSON, and a missing variable is null.
func (p *Program) Run(ctx context.Context, input string, variables map[string]string) ([]any, error) {
	if p.err != nil {
		return nil, p.err
	}
	value, err := Decode(input)
	if err != nil {
		return nil, err
	}
	size := len(input)
	values := make([]any, len(p.variables))
	for i, name := range p.variables {
		values[i], err = Decode(cmp.Or(variables[name], "null"))
		if err != nil {
			return nil, err
		}
		size += len(variables[name])
	}
	limit := jqTime + time.Duration(size>>20)*jqTimePerMiB
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	run := &countedRun{Context: limited, cancel: cancel, maxSteps: jqSteps + size*jqStepsPerByte}
	outputs := p.code.RunWithContext(run, value, values...)
	var results []any
	for {
		result, more := outputs.Next()
		if !more {
			return results, nil
		}
		switch err, isError := result.(error); {
		case isError && run.steps > run.maxSteps:
			return nil, &cluster.LimitError{What: "the run of " + p.text, Limit: run.maxSteps, Unit: "steps"}
		case isError && ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case isError && limited.Err() != nil:
			return nil, &cluster.LimitError{What: "the run of " + p.text, Limit: int(limit.Seconds()), Unit: "seconds"}
		case isError:
			return nil, fmt.Errorf("%s does not fit the response %.100q: %w", p.text, input, err)
		case len(results) == maxResults:
			return nil, &cluster.LimitError{What: p.text, Limit: maxResults, Unit: "results"}
		}
		results = append(results, result)
	}
}

// First returns the first output, which must not be null.
func (p *Program) First(ctx context.Context, input string) (any, error) {
	results, err := p.Run(ctx, input, nil)
	if err != nil {
		return nil, err
	}
	if len(results) == 0 || results[0] == nil {
		return nil, fmt.Errorf("%s finds nothing in the response %.100q", p.text, input)
	}
	return results[0], nil
}
