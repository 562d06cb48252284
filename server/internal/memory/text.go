package memory

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Sanitize removes what the text of a memory must not contain: control characters other than line feeds and tabs, and
// invalid UTF-8.
func Sanitize(text string) string {
	return strings.Map(func(c rune) rune {
		if c == utf8.RuneError || isForbidden(c) {
			return -1
		}
		return c
	}, text)
}

func isForbidden(c rune) bool { return unicode.IsControl(c) && c != '\n' && c != '\t' }

// TruncateRunes returns the first n characters of a text.
func TruncateRunes(text string, n int) string {
	for i := range text {
		if n == 0 {
			return text[:i]
		}
		n--
	}
	return text
}
