package custom

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/bounded"

	"github.com/itchyny/gojq"
)

// check finds the mistakes in an operation.
func (o *Operation) check(add func(key, format string, args ...any)) {
	isCommand := o.Command != ""
	method, path, _ := strings.Cut(o.Request, " ")
	switch {
	case isCommand == (o.Request != ""):
		add("request", "give either a request or a command")
	case !isCommand && (!regexp.MustCompile(`^[A-Z]+$`).MatchString(method) || !strings.HasPrefix(path, "/")):
		add("request", "%q must be a method and a path, such as GET /health", o.Request)
	}
	for key, list := range map[string][]string{"ok": o.OK, "refused": o.Refused, "not_found": o.NotFound, "not_leader": o.NotLeader, "mismatch": o.Mismatch, "unknown": o.Unknown} {
		for _, pattern := range list {
			if kindOf(pattern) == code && !isCommand && !regexp.MustCompile(`^[1-5][0-9][0-9]$`).MatchString(pattern) {
				add(key, "%s must be a status code from 100 to 599: numbers do not stand for words in the answer", pattern)
			}
		}
	}
	for key, program := range map[string]string{"result": o.Result, "next": o.Next} {
		if _, err := gojq.Parse(program); program != "" && err != nil {
			add(key, "%q is no jq program: %w", program, err)
		}
	}
}

// answer is the answer to an operation.
type answer struct {
	code   int // status or exit code
	text   string
	stderr string // of a command
	unseen bool   // the service has not seen the request
}

// find returns what a jq program finds in an answer, one value for each output.
func find(text string, a answer) ([]any, error) {
	if err := bounded.CheckJSON(a.text); err != nil {
		return nil, err
	}
	var value any
	decoder := json.NewDecoder(strings.NewReader(a.text))
	decoder.UseNumber() // a float64 would round long ids and times
	err := decoder.Decode(&value)
	if _, end := decoder.Token(); err != nil || !errors.Is(end, io.EOF) {
		return nil, fmt.Errorf("the answer is no JSON: %.100q", a.text)
	}
	program, err := gojq.Parse(text)
	if err != nil {
		return nil, err
	}
	limit := jqTime + time.Duration(len(a.text)>>20)*jqTimePerMiB
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	var results []any
	for next := program.RunWithContext(ctx, value); ; {
		result, more := next.Next()
		if !more {
			return results, nil
		}
		if err, isError := result.(error); isError && ctx.Err() != nil {
			return nil, &cluster.LimitError{What: "the run of " + text, Limit: int(limit.Seconds()), Unit: "seconds"}
		} else if isError {
			return nil, fmt.Errorf("%s does not fit the answer %.100q: %w", text, a.text, err)
		}
		if results = append(results, result); len(results) > maxResults {
			return nil, &cluster.LimitError{What: text, Limit: maxResults, Unit: "results"}
		}
	}
}

// value returns the answer as a text, or what the jq program finds in it.
func (o *Operation) value(a answer) (string, error) {
	if o.Result == "" {
		return strings.TrimSuffix(a.text, "\n"), nil
	}
	results, err := find(o.Result, a)
	switch {
	case err != nil:
		return "", err
	case len(results) == 0 || results[0] == nil:
		return "", fmt.Errorf("%s finds nothing in the answer %.100q", o.Result, a.text)
	}
	return toText(results[0]), nil
}

func toText(value any) string {
	if text, ok := value.(string); ok {
		return text
	}
	text, err := json.Marshal(value)
	if err != nil {
		return fmt.Sprint(value)
	}
	return string(text)
}
