// Package reply tells an acknowledgement from an error that an HTTP application reports with the status of a success.
//
// Suppose that a sign-up usually redirects to /welcome, and a mutation usually gets {"data": …}. After a deadlock, the first redirects back
// to /signup, and the second gets {"data": null, "errors": […]} with status 200. Both then have another shape than usual.
package reply

import (
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/network/protocol"
)

// deepestError reaches the errors that a mutation of GraphQL lists beside its result, as in data.placeOrder.userErrors.
const deepestError = 3

var (
	errorField   = regexp.MustCompile(`^(?:user_?)?[eE]rrors?$`)
	successField = regexp.MustCompile(`^(?:ok|success)$`)
	statusField  = regexp.MustCompile(`^(?:status|result)$`)
	failureWord  = regexp.MustCompile(`^(?i:error|fail|failure)$`)
)

// Shape is equal for responses that resemble each other. It has no value of the application.
type Shape struct {
	// Class is the status of an error, and otherwise 200 or 300: a repeated PUT may get 200 in place of 201.
	Class int
	// Location is the route to which a redirect leads.
	Location string
	// Fields has the names at the top of a JSON object, apart from those that may be values.
	Fields string
	// HasError is set if the body or the address of a redirect reports an error.
	HasError bool
}

// Of returns the shape of a response.
func Of(status int, location string, body []byte) Shape {
	if status >= http.StatusBadRequest {
		return Shape{Class: status, HasError: true}
	}
	s := Shape{Class: status / 100 * 100}
	if s.Class == http.StatusMultipleChoices {
		s.Location, _ = protocol.Route("GET", location, nil)
		s.HasError = strings.Contains(location, "?error") || strings.Contains(location, "&error")
		return s
	}
	var value any
	if json.Unmarshal(body, &value) != nil {
		return s
	}
	var names []string
	fields, _ := value.(map[string]any)
	for name := range fields {
		if !strings.ContainsAny(name, "0123456789") {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	s.Fields = strings.Join(names, ",")
	s.HasError = reportsError(value, deepestError)
	return s
}

// reportsError also looks into a list at the top, which is a batch of tRPC or JSON-RPC.
func reportsError(value any, depth int) bool {
	if batch, isList := value.([]any); isList && depth == deepestError {
		return slices.ContainsFunc(batch, func(one any) bool { return reportsError(one, 1) })
	}
	fields, _ := value.(map[string]any)
	for name, v := range fields {
		word, _ := v.(string)
		switch {
		case errorField.MatchString(name) && !isEmpty(v), successField.MatchString(name) && v == false:
			return true
		case statusField.MatchString(name) && failureWord.MatchString(word), depth > 1 && reportsError(v, depth-1):
			return true
		}
	}
	return false
}

func isEmpty(value any) bool {
	text, _ := json.Marshal(value) // It has come from JSON.
	return slices.Contains([]string{"null", "false", "0", strconv.Quote(""), "[]", "{}"}, string(text))
}
