package store

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// IsPath reports whether the name of a database is the path of a file. Otherwise it is a URL or settings of PostgreSQL, perhaps
// mistyped, and may contain a password.
func IsPath(database string) bool {
	if strings.Contains(database, "://") {
		return false
	}
	start, _, _ := strings.Cut(database, "/")
	scheme, rest, hasColon := strings.Cut(start, ":")
	if hasColon && (strings.HasPrefix(strings.ToLower(scheme), "postgres") || strings.Contains(database[len(start)-len(rest):], "@")) {
		return false
	}
	for setting := range strings.FieldsSeq(database) {
		name, _, isSet := strings.Cut(setting, "=")
		if isSet && slices.Contains([]string{"host", "hostaddr", "user", "dbname", "password"}, name) {
			return false
		}
	}
	return true
}

// IsMissingFile reports whether the name of a database is a path without a database, so that opening it would create one.
func IsMissingFile(database string) bool {
	info, err := os.Stat(database)
	return IsPath(database) && (errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0)
}
