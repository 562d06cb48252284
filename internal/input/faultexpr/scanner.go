package faultexpr

import (
	"fmt"
	"strconv"
	"strings"
)

// maxValue bounds the length of a parameter's value in bytes. It is that of a path.
const maxValue = 4096

// SyntaxError reports where the text of a fault is malformed.
type SyntaxError struct {
	Text   string
	Offset int    // in bytes, from 0
	Want   string // what is expected there
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("fault %q: expected %s at offset %d", e.Text, e.Want, e.Offset)
}

// Parse splits the text of a fault:
//
//	fault = word [ "(" [ param { "," param } ] ")" ] .
//	param = word "=" ( word | quoted ) .
//
// A word consists of letters, digits and "_-+.µ" (the last one for microseconds). Blanks around
// words are ignored. A value may also contain "/", ":", "%" and "*", or be any text in double quotes, with the escapes of Go.
// Its error is a *SyntaxError.
func Parse(text string) (Fault, error) {
	s := scanner{text: text}
	f, err := s.fault()
	if err != nil {
		return Fault{}, err
	}
	return f, nil
}

type scanner struct {
	text      string
	offset    int
	isLenient bool // a kind or an unquoted value may have any characters up to its delimiter
}

// fault also returns the parts before an error.
func (s *scanner) fault() (Fault, error) {
	kind, err := s.word("the name of a fault", s.isInKind)
	f := Fault{Kind: kind}
	if err != nil || s.atEnd() {
		return f, err
	}
	if !s.accept('(') {
		return f, s.expected(`"(" or the end`)
	}
	for !s.accept(')') {
		if len(f.Params) > 0 && !s.accept(',') {
			return f, s.expected(`"," or ")"`)
		}
		p, err := s.param()
		if err != nil {
			return f, err
		}
		f.Params = append(f.Params, p)
	}
	if !s.atEnd() {
		return f, s.expected("the end")
	}
	return f, nil
}

func (s *scanner) isInKind(r rune) bool {
	if s.isLenient {
		return !strings.ContainsRune("( \t", r)
	}
	return isWordRune(r)
}

func (s *scanner) isInValue(r rune) bool {
	if s.isLenient {
		return !strings.ContainsRune(",)", r)
	}
	return isValueRune(r) || r == '*'
}

func (s *scanner) param() (Param, error) {
	key, err := s.word("the name of a parameter", isWordRune)
	if err != nil {
		return Param{}, err
	}
	if !s.accept('=') {
		return Param{}, s.expected(`"="`)
	}
	start := s.offset
	value, err := s.value("a value for " + key)
	if len(value) > maxValue {
		s.offset = start
		err = s.expected(fmt.Sprintf("a value of at most %d bytes", maxValue))
	}
	return Param{Name: key, Value: value, literal: strings.TrimSpace(s.text[start:s.offset])}, err
}

func (s *scanner) value(want string) (string, error) {
	if s.atEnd() || s.text[s.offset] != '"' {
		return s.word(want, s.isInValue)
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
	return strings.TrimSpace(rest[:end]), nil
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

// Quote writes a value so that Parse reads it again.
func Quote(value string) string {
	if value != "" && !strings.ContainsFunc(value, func(r rune) bool { return !isValueRune(r) }) {
		return value
	}
	return strconv.Quote(value)
}
