package custom

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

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
				add(key, "%s must be a status code from 100 to 599: numbers do not stand for words in the response", pattern)
			}
		}
	}
	for key, program := range map[string]string{"result": o.Result, "next": o.Next, "version": o.Version} {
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
		return "", fmt.Errorf("%s finds nothing in the response %.100q", o.Result, a.text)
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
