package cycle

// AdviceOf returns a key that the description lacks and that may explain a failure, judging by the adapter's requests so far, or "".
func AdviceOf(adapter any) string {
	if adviser, ok := adapter.(interface{ Advice() string }); ok {
		return adviser.Advice()
	}
	return ""
}

// WithAdvice adds the advice of an adapter to the message of a failure.
func WithAdvice(message string, adapter any) string {
	if advice := AdviceOf(adapter); advice != "" {
		return message + "; " + advice
	}
	return message
}
