package bounded

import (
	"encoding/json"
	"strings"
)

// Limits of what services, their clients and commands answer. They are the same for every system.
const (
	MaxAnswer = 4 << 20  // bytes
	MaxPage   = 64 << 20 // bytes of one answer with a list
	// MaxValues bounds the keys and values of a JSON answer, which take up to fifty times the memory of their text.
	MaxValues  = 1 << 22
	maxObjects = 1 << 20   // of a JSON answer; each may become a large struct
	maxLevels  = 10_000    // of a JSON answer, as in encoding/json
	maxList    = 128 << 20 // bytes, on all pages
	maxKeys    = 1 << 20   // on all pages
)

// List is the size of what has been read of a node so far.
type List struct{ Bytes, Keys int }

// Add counts more of the list, and refuses it beyond its limits.
func (l *List) Add(bytes, keys int) error {
	l.Bytes, l.Keys = l.Bytes+bytes, l.Keys+keys
	switch {
	case l.Bytes > maxList:
		return &LimitError{What: "the list", Limit: maxList}
	case l.Keys > maxKeys:
		return &LimitError{What: "the list", Limit: maxKeys, Unit: "keys"}
	}
	return nil
}

// CheckSize refuses an answer of more than limit bytes.
func CheckSize(answer []byte, limit int) error {
	if len(answer) > limit {
		return &LimitError{What: "the response", Limit: limit}
	}
	return nil
}

// CheckJSON refuses an answer with too many or too deeply nested values, before it is decoded.
func CheckJSON[T string | []byte](text T) error {
	values, objects, level, inString := 0, 0, 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			inString = !inString
		case inString:
			if c == '\\' {
				i++
			}
		case c == '[', c == '{':
			values, objects, level = values+1, objects+1, level+1
		case c == ']', c == '}':
			level--
		case c == ',', c == ':':
			values++
		}
		switch {
		case level > maxLevels:
			return &LimitError{What: "the response", Limit: maxLevels, Unit: "levels"}
		case values > MaxValues:
			return &LimitError{What: "the response", Limit: MaxValues, Unit: "keys and values"}
		case objects > maxObjects:
			return &LimitError{What: "the response", Limit: maxObjects, Unit: "objects and lists"}
		}
	}
	return nil
}

// CheckDepth refuses a text that is valid JSON until it is nested too deeply. encoding/json reports that as a syntax error.
func CheckDepth(text string) error {
	if len(text) <= maxLevels {
		return nil
	}
	if err := json.Unmarshal([]byte(text), new(json.RawMessage)); err != nil && strings.HasSuffix(err.Error(), "exceeded max depth") {
		return &LimitError{What: "the response", Limit: maxLevels, Unit: "levels"}
	}
	return nil
}

// DecodeJSON is json.Unmarshal for an answer that passes CheckJSON.
func DecodeJSON(text []byte, into any) error {
	if len(text) > maxLevels { // a shorter one cannot reach a limit
		if err := CheckJSON(text); err != nil {
			return err
		}
	}
	return json.Unmarshal(text, into)
}
