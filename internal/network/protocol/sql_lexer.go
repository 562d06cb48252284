package protocol

import "strings"

type sqlDialect struct {
	isMySQL             bool
	hasBackslashEscapes bool // in ordinary strings
}

// The kinds of tokens. Punctuation has its own byte as its kind.
const (
	sqlEnd     = ';'
	sqlWord    = 'w'
	sqlQuoted  = 'q' // an identifier
	sqlLiteral = 'l' // has no text, so that it cannot reach a name

	// sqlDoubleQuoted is a string in MySQL, but an identifier with ANSI_QUOTES, which no packet reveals. So it counts as a name only where
	// no string can stand.
	sqlDoubleQuoted = 'd'
)

type sqlToken struct {
	kind byte
	text string
}

// is reports whether the token is one of the keywords.
func (t sqlToken) is(keywords ...string) bool {
	if t.kind != sqlWord {
		return false
	}
	for _, keyword := range keywords {
		if len(keyword) == len(t.text) && strings.EqualFold(keyword, t.text) {
			return true
		}
	}
	return false
}

func (t sqlToken) isIdentifier() bool {
	return t.kind == sqlWord || t.kind == sqlQuoted || t.kind == sqlDoubleQuoted
}

// sqlLexer splits a query into tokens, without its comments.
type sqlLexer struct {
	sqlDialect
	token sqlToken // the one that next returns
	rest  string

	keepsValues bool // in the names of tables and channels
}

// nextStatement moves to the first token of the next statement, and reports whether there is one.
func (l *sqlLexer) nextStatement() bool {
	if !strings.Contains(l.rest, ";") && l.token.kind != sqlEnd {
		return false
	}
	for l.token.kind != sqlEnd {
		l.next()
	}
	for l.token.kind == sqlEnd && l.rest != "" {
		l.token = l.scan()
	}
	return l.token.kind != sqlEnd
}

// next takes a token. It stays at the end of a statement.
func (l *sqlLexer) next() sqlToken {
	token := l.token
	if token.kind != sqlEnd {
		l.token = l.scan()
	}
	return token
}

func (l *sqlLexer) skipAny(keywords ...string) {
	for l.token.is(keywords...) {
		l.next()
	}
}

// skipThrough takes tokens up to and with the first of the keywords, and returns that one or the end.
func (l *sqlLexer) skipThrough(keywords ...string) sqlToken {
	for l.token.kind != sqlEnd && !l.token.is(keywords...) {
		l.next()
	}
	return l.next()
}

// objectName takes the name of a table or a function. It drops the schema, which often stands for a tenant.
func (l *sqlLexer) objectName() string {
	token := l.next()
	for l.token.kind == '.' {
		l.next()
		token = l.next()
	}
	return l.nameOf(token)
}

func (l *sqlLexer) nameOf(token sqlToken) string { return l.masked(token, maskIdentifier) }

func (l *sqlLexer) masked(token sqlToken, mask func(string) string) string {
	if l.keepsValues {
		return l.fold(token)
	}
	return mask(l.fold(token))
}

// fold returns an identifier in the case that the server gives it.
func (l *sqlLexer) fold(token sqlToken) string {
	if token.kind == sqlWord && !l.isMySQL {
		return strings.ToLower(token.text)
	}
	return token.text
}

func (l *sqlLexer) scan() sqlToken {
	l.skipSpace()
	if l.rest == "" {
		return sqlToken{kind: sqlEnd}
	}
	switch first := l.rest[0]; {
	case first == '\'':
		l.scanQuoted(l.hasBackslashEscapes)
	case first == '"' && l.isMySQL:
		return sqlToken{kind: sqlDoubleQuoted, text: l.scanQuoted(l.hasBackslashEscapes)}
	case first == '"', first == '`':
		return sqlToken{kind: sqlQuoted, text: l.scanQuoted(false)}
	case !l.isMySQL && (strings.HasPrefix(l.rest, "E'") || strings.HasPrefix(l.rest, "e'")):
		l.rest = l.rest[1:]
		for strings.HasPrefix(l.rest, "'") { // a string that continues on the next line keeps its escapes
			l.scanQuoted(true)
			l.skipSpace()
		}
	case first == '$' && !l.isMySQL:
		l.skipDollar()
	case isDigit(first):
		l.skipNumber()
	case isWordByte(first):
		return sqlToken{kind: sqlWord, text: l.scanWord()}
	default:
		l.rest = l.rest[1:]
		return sqlToken{kind: first}
	}
	return sqlToken{kind: sqlLiteral}
}

func isWordByte(b byte) bool { return isLetter(b) || isDigit(b) || b == '_' || b >= 0x80 }

func (l *sqlLexer) scanWord() string {
	end := 0
	for end < len(l.rest) && (isWordByte(l.rest[end]) || l.rest[end] == '$') {
		end++
	}
	word := l.rest[:end]
	l.rest = l.rest[end:]
	return word
}

// skipNumber includes a fraction. In MySQL, a name may begin with a digit, as in 1st.orders.
func (l *sqlLexer) skipNumber() {
	word := l.scanWord()
	if consistsOf(word, "0123456789") && strings.HasPrefix(l.rest, ".") {
		l.rest = l.rest[1:]
		l.scanWord()
	}
}

func (l *sqlLexer) scanQuoted(hasEscapes bool) string {
	text := l.rest
	quote := text[0]
	for i := 1; i < len(text); i++ {
		isDoubled := text[i] == quote && i+1 < len(text) && text[i+1] == quote
		if isDoubled || text[i] == '\\' && hasEscapes {
			i++
		} else if text[i] == quote {
			l.rest = text[i+1:]
			return text[1:i]
		}
	}
	l.rest = ""
	return ""
}

// skipDollar skips a parameter such as $1, or a string such as $tag$text$tag$.
func (l *sqlLexer) skipDollar() {
	end := 1
	for end < len(l.rest) && isWordByte(l.rest[end]) {
		end++
	}
	if strings.HasPrefix(l.rest[end:], "$") {
		_, l.rest, _ = strings.Cut(l.rest[end+1:], l.rest[:end+1])
	} else {
		l.rest = l.rest[end:]
	}
}

func (l *sqlLexer) skipSpace() {
	for l.rest != "" {
		switch {
		case l.rest[0] <= ' ':
			l.rest = l.rest[1:]
		case l.isAtLineComment():
			_, l.rest, _ = strings.Cut(l.rest, "\n")
		case strings.HasPrefix(l.rest, "/*"):
			l.skipBlockComment()
		default:
			return
		}
	}
}

func (l *sqlLexer) isAtLineComment() bool {
	after, hasDashes := strings.CutPrefix(l.rest, "--")
	if l.isMySQL {
		return l.rest[0] == '#' || hasDashes && (after == "" || after[0] <= ' ')
	}
	return hasDashes
}

func (l *sqlLexer) skipBlockComment() {
	l.rest = l.rest[2:]
	for depth := 1; depth > 0 && l.rest != ""; {
		switch {
		case strings.HasPrefix(l.rest, "*/"):
			depth--
			l.rest = l.rest[2:]
		case strings.HasPrefix(l.rest, "/*") && !l.isMySQL:
			depth++
			l.rest = l.rest[2:]
		default:
			l.rest = l.rest[1:]
		}
	}
}
