package cycle

import (
	"regexp"
	"strings"

	"chaosctl/cluster"
)

// refusesRoot matches the message about a node that has exited at its start because it does not want to run as root. In a sandbox,
// nodes have the user ID 0 even if an ordinary user runs chaosctl, who therefore does not expect that.
var refusesRoot = regexp.MustCompile(`(?is)ended before it was ready.*\b(as|by|from) (the )?["']?(root|superuser)\b`)

// sessionKeeper is an adapter whose clients keep cookies and logins.
type sessionKeeper interface {
	// Advice is AdviceOf.
	Advice() string
	// ExpireLogins makes each client log in again at its next refusal.
	ExpireLogins()
}

// AdviceOf returns a key that the description lacks and that may explain a failure, judging by the adapter's requests so far, or "".
func AdviceOf(adapter any) string {
	if adviser, ok := adapter.(sessionKeeper); ok {
		return adviser.Advice()
	}
	return ""
}

// WithAdvice adds advice on the description to the message of a failure.
func WithAdvice(message string, adapter any) string {
	if server, ok := adapter.(cluster.Server); ok {
		message = strings.Join(append([]string{message}, cluster.RefusalsOf(server).Advice()...), "; ")
	}
	if refusesRoot.MatchString(message) {
		return message + `; if it refuses to run as root, add "user: nobody" to its node or role, which needs no privileges`
	}
	if advice := AdviceOf(adapter); advice != "" {
		return message + "; " + advice
	}
	return message
}
