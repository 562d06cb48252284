// Package traceparent finds the trace id of W3C Trace Context in the data of a service.
package traceparent

import "strings"

// The parts of "00-TRACE-SPAN-FLAGS".
const (
	version     = "00-"
	traceLength = 32
	spanLength  = 16
)

// Find returns the first trace id in a text, or "". It goes by the shape of the value, because each protocol frames the name differently.
func Find(text string) string {
	for {
		_, rest, isFound := strings.Cut(text, version)
		if !isFound || len(rest) <= traceLength+spanLength {
			return ""
		}
		trace := rest[:traceLength]
		span, hasDash := strings.CutPrefix(rest[traceLength:traceLength+1+spanLength], "-")
		if hasDash && isID(trace) && isID(span) {
			return strings.Clone(trace)
		}
		text = rest
	}
}

// isID rejects zeros, which stand for no trace.
func isID(text string) bool {
	return strings.Trim(text, "0123456789abcdef") == "" && strings.Trim(text, "0") != ""
}
