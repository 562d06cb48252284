package jq

import (
	"encoding/json"
	"strings"
	"unicode/utf8"
)

// parseJSON returns the same values as a json.Decoder with UseNumber, which FuzzParseJSON checks. It needs one pass instead of two,
// and full reads of nodes spend most of their time here. The caller must bound the depth of the text.
func parseJSON(text string) (any, bool) {
	p := jsonParser{rest: text}
	value, ok := p.value()
	p.skipSpace()
	return value, ok && p.rest == ""
}

// jsonParser copies all strings, so that a stored row does not keep its whole response in memory.
type jsonParser struct{ rest string }

func (p *jsonParser) skipSpace() {
	for p.rest != "" && isSpace(p.rest[0]) {
		p.rest = p.rest[1:]
	}
}

func isSpace(c byte) bool { return c == ' ' || c == '\n' || c == '\t' || c == '\r' }

// consume skips a token if it comes next, and reports whether it did.
func (p *jsonParser) consume(token string) (isNext bool) {
	p.skipSpace()
	p.rest, isNext = strings.CutPrefix(p.rest, token)
	return isNext
}

func (p *jsonParser) value() (any, bool) {
	p.skipSpace()
	if p.rest == "" {
		return nil, false
	}
	switch p.rest[0] {
	case '"':
		return p.quoted()
	case '{':
		return p.object()
	case '[':
		return p.array()
	case 't':
		return true, p.consume("true")
	case 'f':
		return false, p.consume("false")
	case 'n':
		return nil, p.consume("null")
	}
	return p.number()
}

func (p *jsonParser) object() (map[string]any, bool) {
	p.consume("{")
	object := map[string]any{}
	for !p.consume("}") {
		if len(object) > 0 && !p.consume(",") {
			return nil, false
		}
		key, ok := p.quoted()
		if !ok || !p.consume(":") {
			return nil, false
		}
		object[key], ok = p.value()
		if !ok {
			return nil, false
		}
	}
	return object, true
}

func (p *jsonParser) array() ([]any, bool) {
	p.consume("[")
	array := []any{}
	for !p.consume("]") {
		if len(array) > 0 && !p.consume(",") {
			return nil, false
		}
		element, ok := p.value()
		if !ok {
			return nil, false
		}
		array = append(array, element)
	}
	return array, true
}

// quoted leaves escapes and all but printable ASCII to encoding/json.
func (p *jsonParser) quoted() (string, bool) {
	p.skipSpace()
	text := p.rest
	if !strings.HasPrefix(text, `"`) {
		return "", false
	}
	isPlain := true
	for i := 1; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			p.rest = text[i+1:]
			if isPlain {
				return strings.Clone(text[1:i]), true
			}
			return unquote(text[:i+1])
		case c == '\\':
			isPlain = false
			i++
		case c < ' ', c >= utf8.RuneSelf:
			isPlain = false
		}
	}
	return "", false
}

func unquote(literal string) (text string, ok bool) {
	err := json.Unmarshal([]byte(literal), &text)
	return text, err == nil
}

// number keeps the digits, because a float64 would round long ids and times.
func (p *jsonParser) number() (json.Number, bool) {
	text := p.rest
	p.rest = strings.TrimLeft(text, "0123456789+-.eE")
	literal := []byte(text[:len(text)-len(p.rest)])
	return json.Number(literal), json.Valid(literal)
}
