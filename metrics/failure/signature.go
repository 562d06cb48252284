package failure

import (
	"strings"

	"chaosctl/internal/input/message"
	"chaosctl/internal/input/secret"
)

// Signature names a failure across seeds, nodes, hosts and builds. It is one line, such as "data loss" or
// "crash: panic: bad record (in wal.Open)".
type Signature string

// FramePrefix begins the function at the end of a signature.
const FramePrefix = " (in "

const crashPrefix = "crash: "

// OfInvariant returns the signature of a broken invariant.
func OfInvariant(name string) Signature { return Signature("invariant: " + name) }

// IsCrash reports whether a node has crashed or exited.
func (s Signature) IsCrash() bool { return strings.HasPrefix(string(s), crashPrefix) }

// HasFrame reports whether the signature ends in a function of the program.
func (s Signature) HasFrame() bool { return s.withoutFrame() != s }

// Matches reports whether two signatures belong to one failure. They must be equal, except that one may lack the function of a
// crash. A redacted credential equals any word, because an entry may have the credential itself. The result of
// WithAnyMessage matches all crashes that have that result.
func (s Signature) Matches(other Signature) bool {
	equal := func(a, b Signature) bool { return message.EqualIfRedacted(string(a), string(b), secret.Marker) }
	isPattern := s == other.WithAnyMessage() || other == s.WithAnyMessage()
	return isPattern || equal(s, other) || equal(s.withoutFrame(), other) || equal(s, other.withoutFrame())
}

// WithAnyMessage replaces the message of a crash with *, and keeps its function. Other signatures stay as they are. A caller that does
// not catch the errors of a request crashes with another message for each outcome, such as "connection reset" or "deadlock detected".
func (s Signature) WithAnyMessage() Signature {
	if !s.IsCrash() {
		return s
	}
	return crashPrefix + "*" + s[len(s.withoutFrame()):]
}

func (s Signature) withoutFrame() Signature {
	text := string(s)
	if i := strings.LastIndex(text, FramePrefix); i >= 0 && strings.HasSuffix(text, ")") {
		return s[:i]
	}
	return s
}
