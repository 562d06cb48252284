package secret

import (
	"regexp"
	"slices"
)

// WithoutWords replaces words, but no parts of longer ones.
func WithoutWords(text string, words []string) string {
	for _, word := range slices.Sorted(slices.Values(words)) {
		if pattern, err := regexp.Compile(`(^|[^\w.])` + regexp.QuoteMeta(word) + `($|[^\w.])`); err == nil && word != "" {
			text = pattern.ReplaceAllString(text, "${1}"+Marker+"${2}")
		}
	}
	return text
}
