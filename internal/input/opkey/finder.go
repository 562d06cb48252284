package opkey

import (
	"regexp"
	"strconv"
	"strings"
)

// Finder finds the keys of one namespace in stored values. It also knows the forms that applications derive, as in a slug: chaos-c4.17
// may have become chaos-c4-17 or CHAOS_C417.
type Finder struct{ pattern *regexp.Regexp }

// NewFinder returns the finder for a namespace, such as chaos-c4.
func NewFinder(namespace string) Finder {
	const separator = `[-_. ]?`
	return Finder{regexp.MustCompile(`(?i)` + strings.ReplaceAll(regexp.QuoteMeta(namespace), "-", separator) + separator + `(\d+)`)}
}

// Replace returns a text with a mark in place of each key, and the highest number of those keys, or -1.
func (f Finder) Replace(text, mark string) (_ string, newest int) {
	newest = -1
	for _, match := range f.pattern.FindAllStringSubmatch(text, -1) {
		if number, err := strconv.Atoi(match[1]); err == nil {
			newest = max(newest, number)
		}
	}
	if newest < 0 {
		return text, newest
	}
	return f.pattern.ReplaceAllLiteralString(text, mark), newest
}
