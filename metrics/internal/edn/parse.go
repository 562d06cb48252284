package edn

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// value reads one value. After an error the result has no meaning.
func (r *Reader) value(depth int) Value {
	if depth > maxDepth {
		r.fail("values are nested more than %d deep", maxDepth)
		return Value{}
	}
	if r.values++; r.values > maxValues {
		r.fail("an operation may have at most %d values", maxValues)
	}
	c, ok := r.skip(depth)
	switch {
	case !ok:
		r.fail("the file ends where a value is expected: it may be truncated")
	case c == '[', c == '(':
		return r.collection(Vector, depth)
	case c == '{':
		return r.collection(Map, depth)
	case c == '"':
		return r.text()
	case c == '#':
		return r.dispatch(depth)
	case c == ')', c == ']', c == '}':
		r.fail("unexpected %q", c)
	default:
		return r.atom()
	}
	return Value{}
}

func (r *Reader) collection(kind Kind, depth int) Value {
	line, base := r.line, len(r.stack)
	closer := closerOf(r.take())
	defer func() { r.stack = r.stack[:base] }()
	for {
		c, ok := r.skip(depth)
		items := r.stack[base:]
		isAfterKey := kind == Map && len(items)%2 == 1
		switch {
		case !ok:
			r.fail("the file ends before the %q of the value that begins in line %d: it may be truncated", closer, line)
			return Value{}
		case c == closer && isAfterKey:
			r.fail("the map that begins in line %d has a key without a value", line)
		case c == closer:
			r.take()
			return Value{Kind: kind, Items: slices.Clone(items)}
		case c == ':' && isAfterKey && items[len(items)-1].Kind == String:
			// In JSON the colon separates, and in EDN it begins a keyword. Without it, the keyword is read as a symbol.
			r.isJSON = r.isJSON || depth == 0 && len(items) == 1
			r.take()
		}
		item := r.value(depth + 1)
		r.stack = append(r.stack, item)
	}
}

// dispatch reads what begins with #. Tags are dropped, so that a record is a map.
func (r *Reader) dispatch(depth int) Value {
	r.take()
	switch c, _ := r.peek(); c {
	case '{':
		return r.collection(Set, depth)
	case '#', '\'': // ##Inf, #'variable
		return Value{Kind: Symbol, Text: "#" + string(r.word())}
	case '<': // an object, as printed before Clojure 1.7
		for open, ok := 0, true; ok; c, ok = r.peek() {
			if open += strings.Count("<", string(c)) - strings.Count(">", string(r.take())); open == 0 {
				return Value{Kind: Symbol, Text: "#<>"}
			}
		}
	default:
		r.word()
	}
	return r.value(depth + 1)
}

// word reads up to the next delimiter. The result is valid until the next call.
func (r *Reader) word() []byte {
	r.token = r.token[:0]
	for c, ok := r.peek(); ok; c, ok = r.peek() {
		isCharacter := len(r.token) == 1 && r.token[0] == '\\'
		if !isCharacter && (isSpace(c) || strings.IndexByte(`()[]{}";`, c) >= 0) {
			break
		}
		r.token = append(r.token, r.take())
	}
	return r.token
}

func (r *Reader) atom() Value {
	word := r.word()
	switch {
	case len(word) == 0:
		return Value{}
	case word[0] == ':':
		return Value{Kind: Keyword, Text: string(word[1:])}
	case string(word) == "nil", string(word) == "null":
		return Value{}
	case string(word) == "true", string(word) == "false":
		return Value{Kind: Literal, Text: string(word)}
	case word[0] > '9':
		return Value{Kind: Symbol, Text: string(word)}
	}
	if n, err := strconv.Atoi(strings.TrimSuffix(string(word), "N")); err == nil {
		return Value{Kind: Integer, Integer: n}
	}
	return r.number(string(word))
}

// number gives equal numbers one spelling, without rounding. JSON has one type of number, but in EDN 1.0 is not the integer 1.
func (r *Reader) number(word string) Value {
	const maxZeros = 30 // more are written as an exponent
	mantissa, power, _ := strings.Cut(strings.ToLower(strings.TrimRight(word, "MN")), "e")
	sign := strings.Repeat("-", strings.Count(word[:1], "-"))
	whole, fraction, _ := strings.Cut(strings.TrimPrefix(mantissa, cmp.Or(sign, "+")), ".")
	exponent, err := strconv.ParseInt(cmp.Or(power, "0"), 10, 32)
	if err != nil || whole+fraction == "" || strings.Trim(whole+fraction, "0123456789") != "" {
		return Value{Kind: Symbol, Text: word}
	}
	digits := strings.TrimLeft(whole+fraction, "0")
	point := len(digits) - len(fraction) + int(exponent)
	if digits = strings.TrimRight(digits, "0"); digits == "" {
		sign, point = "", 1
	}
	if point < -maxZeros || point > len(digits)+maxZeros {
		return Value{Kind: Literal, Text: sign + "0." + digits + "e" + strconv.Itoa(point)}
	}
	digits, point = strings.Repeat("0", max(0, 1-point))+digits+strings.Repeat("0", max(0, point-len(digits))), max(1, point)
	if point < len(digits) || !r.isJSON && strings.ContainsAny(word, ".eEM") {
		digits = digits[:point] + "." + cmp.Or(digits[point:], "0")
	} else if n, err := strconv.Atoi(sign + digits); err == nil {
		return Value{Kind: Integer, Integer: n}
	}
	return Value{Kind: Literal, Text: sign + digits}
}

// text reads a string. The escapes of EDN are among those of JSON; a string with others, such as a pattern, keeps them.
func (r *Reader) text() Value {
	line, hasEscape := r.line, false
	r.token = append(r.token[:0], r.take())
	for isEscaped := false; ; {
		c, ok := r.peek()
		if !ok {
			r.fail("the file ends in the string that begins in line %d: it may be truncated", line)
			return Value{}
		}
		if r.token = append(r.token, r.take()); c == '"' && !isEscaped {
			break
		}
		isEscaped = c == '\\' && !isEscaped
		hasEscape = hasEscape || isEscaped
	}
	if hasEscape {
		var text string
		quoted := string(r.token)
		if strings.ContainsAny(quoted, "\n\r\t") { // only EDN allows them
			quoted = strings.NewReplacer("\n", `\n`, "\r", `\r`, "\t", `\t`).Replace(quoted)
		}
		if json.Unmarshal([]byte(quoted), &text) == nil {
			return Value{Kind: String, Text: text}
		}
	}
	return Value{Kind: String, Text: string(r.token[1 : len(r.token)-1])}
}
