package fault

import (
	"fmt"
	"strconv"
	"strings"
)

// maxValue bounds the length of a parameter's value in bytes. It is that of a path.
const maxValue = 4096

// call is a fault as written, with unchecked names and values.
type call struct {
	name      string
	arguments []argument
}

type argument struct{ key, value string }

// parseCall splits the text of a fault:
//
//	fault    = word [ "(" [ argument { "," argument } ] ")" ] .
//	argument = word "=" ( word | quoted ) .
//
// A word consists of letters, digits and "_-+.µ" (the last one for microseconds). Blanks around
// words are ignored. A value may also contain "/", ":", "%" and "*", or be any text in double quotes, with the escapes of Go.
func parseCall(text string) (call, error) {
	s := scanner{text: text}
	var c call
	var err error
	if c.name, err = s.word("the name of a fault", isWordRune); err != nil {
		return call{}, err
	}
	if s.atEnd() {
		return c, nil
	}
	if !s.accept('(') {
		return call{}, s.expected(`"(" or the end`)
	}
	for !s.accept(')') {
		if len(c.arguments) > 0 && !s.accept(',') {
			return call{}, s.expected(`"," or ")"`)
		}
		a, err := s.argument()
		if err != nil {
			return call{}, err
		}
		c.arguments = append(c.arguments, a)
	}
	if !s.atEnd() {
		return call{}, s.expected("the end")
	}
	return c, nil
}

type scanner struct {
	text   string
	offset int
}

func (s *scanner) argument() (argument, error) {
	key, err := s.word("the name of a parameter", isWordRune)
	if err != nil {
		return argument{}, err
	}
	if !s.accept('=') {
		return argument{}, s.expected(`"="`)
	}
	start := s.offset
	value, err := s.value("a value for " + key)
	if len(value) > maxValue {
		s.offset = start
		err = s.expected(fmt.Sprintf("a value of at most %d bytes", maxValue))
	}
	return argument{key, value}, err
}

func (s *scanner) value(want string) (string, error) {
	if s.atEnd() || s.text[s.offset] != '"' {
		return s.word(want, func(r rune) bool { return isValueRune(r) || r == '*' })
	}
	quoted, err := strconv.QuotedPrefix(s.text[s.offset:])
	if err != nil {
		return "", s.expected(`a string with a closing quote, in which \" is a quote and \\ a backslash,`)
	}
	s.offset += len(quoted)
	return strconv.Unquote(quoted)
}

func (s *scanner) word(want string, accepts func(rune) bool) (string, error) {
	s.skipBlanks()
	rest := s.text[s.offset:]
	end := strings.IndexFunc(rest, func(r rune) bool { return !accepts(r) })
	if end < 0 {
		end = len(rest)
	}
	if end == 0 {
		return "", s.expected(want)
	}
	s.offset += end
	return rest[:end], nil
}

func (s *scanner) accept(b byte) bool {
	if s.atEnd() || s.text[s.offset] != b {
		return false
	}
	s.offset++
	return true
}

func (s *scanner) atEnd() bool {
	s.skipBlanks()
	return s.offset == len(s.text)
}

func (s *scanner) skipBlanks() {
	s.offset = len(s.text) - len(strings.TrimLeft(s.text[s.offset:], " \t"))
}

func (s *scanner) expected(what string) error {
	return &SyntaxError{Text: s.text, Offset: s.offset, Want: what}
}

func isWordRune(r rune) bool {
	switch {
	case 'a' <= r && r <= 'z', 'A' <= r && r <= 'Z', '0' <= r && r <= '9':
		return true
	}
	return strings.ContainsRune("_-+.µ", r)
}

func isValueRune(r rune) bool { return isWordRune(r) || strings.ContainsRune("/:%", r) }

// quote writes a value so that the scanner reads it again.
func quote(value string) string {
	if value != "" && !strings.ContainsFunc(value, func(r rune) bool { return !isValueRune(r) }) {
		return value
	}
	return strconv.Quote(value)
}
