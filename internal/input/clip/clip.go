// Package clip limits the length of a text in bytes. Each result is valid UTF-8: invalid bytes and cut characters are dropped.
package clip

import (
	"strings"
	"unicode"
)

// Head returns the start of a text.
func Head(text string, limit int) string {
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}

// Tail returns the end of a text.
func Tail(text string, limit int) string {
	return strings.ToValidUTF8(text[max(0, len(text)-limit):], "")
}

// Line returns the start of a text as one line that is safe in a terminal. It ends in "..." if the text is longer.
func Line(text string, limit int) string {
	const ellipsis = "..."
	if len(text) > limit {
		text = Head(text, limit-len(ellipsis)) + ellipsis
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, Head(text, limit))
}
