package sqlstate

import (
	"regexp"
	"strings"
)

var (
	wordBoundary   = regexp.MustCompile(`([a-z0-9])([A-Z])`)
	attemptsColumn = regexp.MustCompile(`(^|_)(attempts?|retry|retries|tries)(_(count|number|no|made|left|remaining))?$`)
)

// SnakeCase turns "AuditLog" into "audit_log".
func SnakeCase(name string) string {
	return strings.ToLower(wordBoundary.ReplaceAllString(name, "${1}_$2"))
}

// CountsAttempts reports whether a column has a name such as "retryCount". A fault may rightly change its number.
func CountsAttempts(column string) bool { return attemptsColumn.MatchString(SnakeCase(column)) }

// SourceName returns the table of an object without its schema and in lower case, as the decoders of SQL name the sources of a statement.
func (o Object) SourceName() string {
	return strings.ToLower(o.Table[strings.LastIndex(o.Table, ".")+1:])
}
