package message

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// IsLogName reports whether a path within the folder of a node suggests messages, as server.log does and wal.log does not.
func IsLogName(file string) bool {
	words := strings.FieldsFunc(strings.ToLower(file), func(r rune) bool { return !unicode.IsLetter(r) })
	has := func(wanted ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(wanted, word) })
	}
	if name := path.Base(file); name == "LOG" || strings.HasPrefix(name, "LOG.old") {
		return true
	}
	return len(words) > 1 && has("log", "logs", "out", "err", "stdout", "stderr") && !segment.MatchString(file) &&
		!has("wal", "data", "store", "journal", "commit", "append", "raft", "redo", "db", "kv", "keys", "rows", "writes", "records")
}

// segment matches the numbered files of a write-ahead log, such as rocks/000004.log, but not those that are named after a day.
var segment = regexp.MustCompile(`(^|/)0\d+\.log$`)
