package suite

import (
	"regexp"
	"strings"
)

// namingField matches a field of JSON or of a form whose value may later stand in a path.
var namingField = regexp.MustCompile(`\b(?:id|slug|name|username|handle|key|code)(?:"\s*:\s*"|=)([\w.-]+)`)

// names has the words that the calls of a run have given to objects. A test may draw a user name such as "harriet", which a path does not
// tell from a fixed word. Each run would then have its own routes.
type names map[string]bool

func (n names) learn(messages ...[]byte) {
	const searched = 16 << 10
	for _, message := range messages {
		for _, match := range namingField.FindAllSubmatch(message[:min(len(message), searched)], -1) {
			n[string(match[1])] = true
		}
	}
}

// mask replaces the names in a route, apart from its first segment.
func (n names) mask(route string) string {
	segments := strings.Split(route, "/")
	for i, segment := range segments {
		if i > 1 && n[segment] {
			segments[i] = "*"
		}
	}
	return strings.Join(segments, "/")
}
