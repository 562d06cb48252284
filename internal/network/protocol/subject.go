package protocol

import (
	"slices"
	"strings"
)

// maskSubject masks a subject, a routing key or a queue. Each part between dots counts as a key: "orders.17.paid" becomes "orders.*.paid".
func maskSubject(subject string) string {
	switch {
	case strings.HasPrefix(subject, "_INBOX."):
		return "_INBOX.*"
	case strings.HasPrefix(subject, "amq.gen-"), strings.HasPrefix(subject, "amq.rabbitmq.reply-to."):
		return "amq.*"
	case !isAlphanumeric(subject, wordSeparators+segmentSeparators+"*>#$"): // in an address or free text, the dots belong to the value
		return "*"
	}
	var masked []string
	isValue := false
	for part := range strings.SplitSeq(subject, ".") {
		if isValue && !isEvent(part) {
			masked = append(masked, "*")
			continue // the value may go on, as in user.jane.roe
		}
		masked = append(masked, maskKey(part))
		isValue = announcesValue(part[strings.LastIndexAny(part, segmentSeparators)+1:])
	}
	return strings.Join(masked, ".")
}

// isEvent reports whether a part belongs to the program even after a word for a person, as in "user.created".
func isEvent(part string) bool {
	if part == strings.ToUpper(part) {
		part = strings.ToLower(part)
	}
	stem, isPast := strings.CutSuffix(part, "ed")
	return isRoute(part) || isPast && len(stem) > 2 && (isRoute(stem) || isRoute(stem+"e"))
}

// requestAt names a request by a verb and its masked object, which may be empty.
func requestAt(verb, object string, mask func(string) string) Request {
	if object == "" {
		return Request{Name: verb}
	}
	return Request{Name: verb + " " + mask(object), sent: verb + " " + object}
}

// requestAfter names a request by an earlier one that it commits or confirms.
func requestAfter(verb string, earlier Request) Request {
	if earlier.Name == "" {
		return Request{Name: verb}
	}
	return Request{Name: verb + " after " + earlier.Name, sent: verb + " after " + earlier.sent, IsHandshake: earlier.IsHandshake}
}

// endsWithSubject reports whether a name, or its beginning, is that of a request with a result of maskSubject.
func endsWithSubject(name string) bool {
	verbs := []string{"PUB ", "SUB ", "PING after ", "basic.", "queue.", "exchange.", "tx."}
	return slices.ContainsFunc(verbs, func(verb string) bool { return strings.HasPrefix(name, verb) })
}

// separatorsIn returns the characters that end the segments of a name.
func separatorsIn(name string) string {
	if endsWithSubject(name) {
		return segmentSeparators + "."
	}
	return segmentSeparators
}
