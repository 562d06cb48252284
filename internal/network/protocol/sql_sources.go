package protocol

import (
	"slices"
	"strings"
)

// maxSources limits the names that are kept for one statement.
const maxSources = 256

// sourcesOf returns the tables whose rows a statement may look at, in lower case. It errs on the side of too many: after the first
// table, any name that follows a comma counts too.
func sourcesOf(l sqlLexer) (names []string) {
	for l.token.kind != sqlEnd && len(names) < maxSources {
		token := l.next()
		continuesList := len(names) > 0 && token.kind == ','
		if !token.is("FROM", "JOIN", "UPDATE", "USING", "ONLY") && !continuesList {
			continue
		}
		for l.token.kind == '(' {
			l.next()
		}
		if !l.token.isIdentifier() || l.token.is("SELECT", "ONLY") {
			continue
		}
		l.keepsValues = true
		if name := strings.ToLower(l.objectName()); !slices.Contains(names, name) {
			names = append(names, strings.Clone(name))
		}
	}
	return names
}
