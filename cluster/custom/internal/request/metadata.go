package request

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"strconv"
	"strings"

	"chaosctl/cluster/custom/internal/jq"
)

// The variables that every jq program gets beside the body of a response.
const (
	headersVariable = "$headers" // by their names in lower case
	statusVariable  = "$status"  // or the exit code
)

// run returns the outputs of a program. It gets the status and the headers, and further variables as JSON.
func (r Response) run(ctx context.Context, program *jq.Program, input string, further map[string]string) ([]any, error) {
	variables := map[string]string{statusVariable: strconv.Itoa(r.Code)}
	maps.Copy(variables, further)
	if strings.Contains(program.String(), headersVariable) {
		headers := map[string]any{}
		for name, values := range r.Header {
			headers[strings.ToLower(name)] = strings.Join(values, ", ")
		}
		variables[headersVariable] = string(jq.Encode(headers))
	}
	return program.Run(ctx, input, variables)
}

// first returns the first output of a program, which must not be null.
func (r Response) first(ctx context.Context, program *jq.Program, input string) (any, error) {
	text := program.String()
	if !strings.Contains(text, headersVariable) && !strings.Contains(text, statusVariable) {
		return program.First(ctx, input)
	}
	outputs, err := r.run(ctx, program, r.asJSON(), nil)
	if err != nil {
		return nil, err
	}
	if len(outputs) == 0 || outputs[0] == nil {
		return nil, fmt.Errorf("%s finds nothing in the response with status %d; the names of headers are in lower case", text, r.Code)
	}
	return outputs[0], nil
}

var linkToNext = regexp.MustCompile(`(?i)<([^>]*)>[^<]*;\s*rel="?(?:[\w ]+ )?next\b`)

// nextLink returns the URL of the next page in a header Link (RFC 8288), or "".
func nextLink(header string) string {
	if match := linkToNext.FindStringSubmatch(header); match != nil {
		return match[1]
	}
	return ""
}
