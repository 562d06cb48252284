package termtext

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// CIWriter keeps text from giving commands to a CI runner. GitHub obeys "::" at the start of a line. GitHub, Azure and TeamCity obey
// "##[", "##vso[" and "##teamcity[" anywhere. The writer escapes the last character of each like \u005b, so it needs no buffer, and JSON
// keeps its meaning. It is safe for concurrent use.
type CIWriter struct {
	To io.Writer

	mu      sync.Mutex // guards the fields below
	visible int        // characters in the line, without its indentation
	last    rune
	inTag   bool // after "##" and any letters
}

// Write implements io.Writer.
func (w *CIWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	out := make([]byte, 0, len(p))
	for rest := p; len(rest) > 0; {
		c, size := utf8.DecodeRune(rest)
		if w.completesCommand(c) {
			out = fmt.Appendf(out, `\u%04x`, c)
		} else {
			out = append(out, rest[:size]...)
		}
		w.advance(c)
		rest = rest[size:]
	}
	if _, err := w.To.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (w *CIWriter) completesCommand(c rune) bool {
	return c == '[' && w.inTag || c == ':' && w.last == ':' && w.visible == 1
}

func (w *CIWriter) advance(c rune) {
	switch {
	case unicode.Is(unicode.Cf, c): // a runner may ignore characters without width when it compares
		return
	case c == '\n' || c == '\r':
		w.visible = 0
	case w.visible > 0 || !unicode.IsSpace(c):
		w.visible++
	}
	w.inTag = c == '#' && w.last == '#' || w.inTag && unicode.IsLetter(c)
	w.last = c
}

// EscapeCI returns a text as a CIWriter writes it.
func EscapeCI(text string) string {
	var out strings.Builder
	fmt.Fprint(&CIWriter{To: &out}, text)
	return out.String()
}

// Unguarded returns the stream behind a CIWriter: for a compressed file, or for a user's own command, which may need the terminal.
func Unguarded(w io.Writer) io.Writer {
	if guarded, ok := w.(*CIWriter); ok {
		return guarded.To
	}
	return w
}
