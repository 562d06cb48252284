package custom

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/itchyny/gojq"

	"chaosctl/cluster"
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
	if r.steps++; r.steps > r.maxSteps {
		r.cancel()
	}
	return r.Context.Done()
}

// find returns what a jq program finds in an answer, one value for each output.
func find(text string, a answer) ([]any, error) { return findWith(text, a, nil) }

func decodeJSON(text string) (value any, _ error) {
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

// findWith is find with variables, whose values are JSON.
func findWith(text string, a answer, variables map[string]string) ([]any, error) {
	value, err := decodeJSON(a.text)
	if err != nil {
		return nil, err
	}
	names, values, size := slices.Collect(maps.Keys(variables)), make([]any, len(variables)), len(a.text)
	for i, name := range names {
		if values[i], err = decodeJSON(variables[name]); err != nil {
			return nil, err
		}
		size += len(variables[name])
	}
	query, err := gojq.Parse(text)
	if err != nil {
		return nil, err
	}
	program, err := gojq.Compile(query, gojq.WithVariables(names))
	if err != nil {
		return nil, fmt.Errorf("%s is no jq program: %w", text, err)
	}
	limit := jqTime + time.Duration(size>>20)*jqTimePerMiB
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	run := &countedRun{Context: ctx, cancel: cancel, maxSteps: jqSteps + size*jqStepsPerByte}
	var results []any
	for next := program.RunWithContext(run, value, values...); ; {
		result, more := next.Next()
		if !more {
			return results, nil
		}
		switch err, isError := result.(error); {
		case isError && run.steps > run.maxSteps:
			return nil, &cluster.LimitError{What: "the run of " + text, Limit: run.maxSteps, Unit: "steps"}
		case isError && ctx.Err() != nil:
			return nil, &cluster.LimitError{What: "the run of " + text, Limit: int(limit.Seconds()), Unit: "seconds"}
		case isError:
			return nil, fmt.Errorf("%s does not fit the response %.100q: %w", text, a.text, err)
		}
		if results = append(results, result); len(results) > maxResults {
			return nil, &cluster.LimitError{What: text, Limit: maxResults, Unit: "results"}
		}
	}
}
