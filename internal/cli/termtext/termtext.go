// Package termtext keeps foreign text from controlling a terminal.
package termtext

import (
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Escape writes control characters other than line feeds and tabs like \u001b, and invalid bytes like \x9b. CRLF becomes LF.
func Escape(text string) string {
	if utf8.ValidString(text) && !strings.ContainsFunc(text, isControl) {
		return text
	}
	var out strings.Builder
	for i, c := range text {
		switch {
		case strings.HasPrefix(text[i:], "\r\n"):
		case isControl(c):
			fmt.Fprintf(&out, `\u%04x`, c)
		case c == utf8.RuneError && !strings.HasPrefix(text[i:], string(utf8.RuneError)):
			fmt.Fprintf(&out, `\x%02x`, text[i])
		default:
			out.WriteRune(c)
		}
	}
	return out.String()
}

func isControl(c rune) bool { return unicode.IsControl(c) && c != '\n' && c != '\t' }

// NewWriter returns a writer that applies Escape. A character that is split between two writes is escaped too.
func NewWriter(w io.Writer) io.Writer { return writer{w, Escape} }

// NewJSONWriter returns a writer for a json.Encoder, whose output keeps its meaning. Invalid bytes in a json.RawMessage become U+FFFD,
// as they do in a string.
func NewJSONWriter(w io.Writer) io.Writer {
	return writer{w, func(text string) string { return Escape(strings.ToValidUTF8(text, "\ufffd")) }}
}

type writer struct {
	to     io.Writer
	escape func(string) string
}

func (w writer) Write(p []byte) (int, error) {
	if _, err := io.WriteString(w.to, w.escape(string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}
