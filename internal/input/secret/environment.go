package secret

import (
	"regexp"
	"strings"
)

// mayNameCredential is wider than the names in a description. Such a guess costs only a word in the output of a test.
var mayNameCredential = regexp.MustCompile(`(?i)pass|secret|token|credential|.(pwd|_pw|_key|key_id)$|(^|_)(auth|pin|pw)($|_)`)

// InEnvironment returns the values of a user's variables that may be credentials, and the credentials within other values.
func InEnvironment(env []string) (values []string) {
	for _, entry := range env {
		name, value, _ := strings.Cut(entry, "=")
		switch {
		case len(value) < MinSearched, strings.HasPrefix(value, "/"):
		case mayNameCredential.MatchString(name):
			values = append(values, value)
		default:
			values = append(values, InPrivateFile(entry)...)
		}
	}
	return values
}
