package sqlstate

import (
	"regexp"
	"strings"
)

var (
	wordBoundary   = regexp.MustCompile(`([a-z0-9])([A-Z])`)
	attemptsColumn = regexp.MustCompile(`(^|_)(attempts?|retry|retries|tries)(_(count|number|no|made|left|remaining))?$`)
	ledgerTable    = regexp.MustCompile(`(^|[_.])(payment|payout|charge|refund|invoice|balance|credit|transaction)s?_(history|histories|events?)$`)
)

// SnakeCase turns "AuditLog" into "audit_log".
func SnakeCase(name string) string {
	return strings.ToLower(wordBoundary.ReplaceAllString(name, "${1}_$2"))
}

// CountsAttempts reports whether a column has a name such as "retryCount". A fault may rightly change its number.
func CountsAttempts(column string) bool { return attemptsColumn.MatchString(SnakeCase(column)) }

// SuggestsLedger reports whether a table has a name such as "payment_history". Such a table records money, so it is not a log.
func (o Object) SuggestsLedger() bool { return ledgerTable.MatchString(SnakeCase(o.Table)) }

// SourceName returns the table of an object in the form of protocol.Request.Sources: in lower case, and without its schema.
func (o Object) SourceName() string {
	return strings.ToLower(o.Table[strings.LastIndex(o.Table, ".")+1:])
}

// target returns the quoted name of a table without the keyword ONLY, which INSERT and CREATE TRIGGER do not accept.
func (t *Table) target() string { return strings.TrimPrefix(t.quoted, "ONLY ") }
