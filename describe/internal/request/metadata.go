package request

import (
	"context"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"chaosctl/describe/internal/jq"
)

// The variables that every jq program gets beside the body of a response.
const (
	headersVariable = "$headers"
	statusVariable  = "$status" // or the exit code
)

// run returns the outputs of a program. It gets the status and the headers, and further variables as JSON.
func (r Response) run(ctx context.Context, program *jq.Program, input string, further map[string]string) ([]any, error) {
	outputs, err := program.Run(ctx, input, r.variablesFor(program, further))
	r.request.reportUnreadable(ctx, err)
	return outputs, err
}

func (r Response) variablesFor(program *jq.Program, further map[string]string) map[string]string {
	variables := map[string]string{statusVariable: strconv.Itoa(r.Code)}
	maps.Copy(variables, further)
	if strings.Contains(program.String(), headersVariable) {
		variables[headersVariable] = string(jq.Encode(r.headersFor(program.String())))
	}
	return variables
}

// first returns the first output of a program, which must not be null.
func (r Response) first(ctx context.Context, program *jq.Program, input string) (any, error) {
	text := program.String()
	if !strings.Contains(text, headersVariable) && !strings.Contains(text, statusVariable) {
		output, err := program.First(ctx, input)
		r.request.reportUnreadable(ctx, err)
		return output, err
	}
	outputs, err := r.run(ctx, program, r.asJSON(), nil)
	if err != nil {
		return nil, err
	}
	if len(outputs) == 0 || outputs[0] == nil {
		return nil, fmt.Errorf("%s finds nothing in the response with status %d", text, r.Code)
	}
	return outputs[0], nil
}

// headersFor returns the headers by their names in lower case, and also as a program spells them. jq has no objects that ignore case.
func (r Response) headersFor(program string) map[string]any {
	headers := map[string]any{}
	for name, values := range r.Header {
		value := strings.Join(values, ", ")
		headers[strings.ToLower(name)] = value
		for end := len(name); end <= len(program); end++ {
			if spelling := program[end-len(name) : end]; strings.EqualFold(spelling, name) {
				headers[spelling] = value
			}
		}
	}
	return headers
}
