package oldformat

import "strings"

// ReportsDamage reports whether a crash line of a released build is about damaged data. Their histories did not mark such lines, and
// only SQLite's messages counted.
func ReportsDamage(line string) bool {
	return strings.Contains(line, "malformed") || strings.Contains(line, "not a database")
}
