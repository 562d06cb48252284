package protocol

import (
	"strings"

	"chaosctl/internal/input/clip"
)

// maxText bounds Request.Statement, in bytes.
const maxText = 400

// textOf returns a statement on one line, without its comments, and with a ? for each literal.
//
// It returns "" unless the statement reads or writes rows. In others, a bare word can be a value, as in "SET app.token = hunter2".
func textOf(l sqlLexer) string {
	if l.token.kind != '(' && !l.token.is("SELECT", "WITH", "VALUES", "CALL") && !beginsWrite(l.token) {
		return ""
	}
	var text strings.Builder
	text.WriteString(spell(l.token, "("))
	for {
		previous := l.token
		end := len(l.rest)
		l.skipSpace()
		start := l.rest
		l.next()
		if l.token.kind == sqlEnd {
			return shortenText(text.String())
		}
		// The lexer takes the space after a string with escapes.
		if len(start) < end || previous.kind == sqlLiteral && l.token.isIdentifier() {
			text.WriteByte(' ')
		}
		text.WriteString(spell(l.token, start[:len(start)-len(l.rest)]))
	}
}

// spell returns the text that stands for a token, given its source.
func spell(token sqlToken, source string) string {
	isParameter := source[0] == '$' && consistsOf(source[1:], "0123456789")
	switch {
	case token.kind == sqlLiteral && !isParameter, token.kind == sqlDoubleQuoted, token.is("TRUE", "FALSE"):
		return "?"
	case token.kind == sqlQuoted: // a program may have put a value into the wrong quotes
		return source[:1] + maskIdentifier(token.text) + source[:1]
	case token.kind == sqlWord:
		return token.text
	}
	return source
}

// shortenText keeps both ends, because the condition of a query follows its long list of columns.
func shortenText(text string) string {
	const gap = " ... "
	if len(text) <= maxText {
		return text
	}
	return clip.Head(text, maxText/2) + gap + clip.Tail(text, maxText/2-len(gap))
}
