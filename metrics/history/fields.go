package history

import (
	"iter"
	"maps"
	"slices"
	"strings"
)

// maxPlainValue is the length up to which HashFields keeps a value as it is. A hash is longer.
const maxPlainValue = 12

const fieldHashLength = 16

// HashFields returns the hash of a row with several fields, such as "priority=7 tags=5b0c9d6ef2a14c37". Short values stay
// readable.
func HashFields(fields map[string]string) string {
	var text strings.Builder
	for i, name := range slices.Sorted(maps.Keys(fields)) {
		value := fields[name]
		if len(value) > maxPlainValue || strings.Contains(value, " ") {
			value = ContentHash(value)[:fieldHashLength]
		}
		if i > 0 {
			text.WriteByte(' ')
		}
		text.WriteString(name + "=" + value)
	}
	return text.String()
}

// FieldHashes yields the names and hashes in a result of HashFields. The hash of a single value has none.
func FieldHashes(hash string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for part := range strings.SplitSeq(hash, " ") {
			if name, value, isField := strings.Cut(part, "="); isField && !yield(name, value) {
				return
			}
		}
	}
}
