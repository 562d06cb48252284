package edn

import (
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/input/clip"
)

// Kind is the type of a value.
type Kind uint8

// The kinds.
const (
	Nil Kind = iota
	Integer
	Keyword
	String
	Literal // true, false, or a number that is no Integer
	Symbol  // any other word
	Vector  // or a list
	Set
	Map
)

// Value is a value of EDN or JSON.
type Value struct {
	Kind    Kind
	Integer int
	Text    string  // of a keyword without its colon
	Items   []Value // of a map: each key, then its value
}

// Name returns the text of a keyword or a string, because JSON has strings for keywords. It is empty for other kinds.
func (v Value) Name() string {
	if v.Kind == Keyword || v.Kind == String {
		return v.Text
	}
	return ""
}

// Get returns the value of a map under a name, or nil.
func (v Value) Get(name string) Value {
	value, _ := v.Lookup(name)
	return value
}

// Lookup is like Get, and reports whether the map has the name.
func (v Value) Lookup(name string) (Value, bool) {
	for i := 0; i+1 < len(v.Items); i += 2 {
		if v.Items[i].Name() == name {
			return v.Items[i+1], true
		}
	}
	return Value{}, false
}

// IsVector reports whether the value is a vector of n elements.
func (v Value) IsVector(n int) bool { return v.Kind == Vector && len(v.Items) == n }

// String returns the value as EDN, without control characters. Maps and sets are sorted, so equal values have equal strings.
func (v Value) String() string {
	switch v.Kind {
	case Nil:
		return "nil"
	case Integer:
		return strconv.Itoa(v.Integer)
	case String:
		return strconv.Quote(v.Text)
	case Keyword, Literal, Symbol:
		quoted := strconv.Quote(v.Text)
		if v.Kind == Keyword {
			return ":" + quoted[1:len(quoted)-1]
		}
		return quoted[1 : len(quoted)-1]
	}
	items := make([]string, 0, len(v.Items))
	for i, item := range v.Items {
		if v.Kind == Map && i%2 == 1 {
			items[i/2] += " " + item.String()
		} else {
			items = append(items, item.String())
		}
	}
	if v.Kind != Vector {
		slices.Sort(items)
	}
	opener := [...]string{Vector: "[", Set: "#{", Map: "{"}[v.Kind]
	return opener + strings.Join(items, " ") + string(closerOf(opener[len(opener)-1]))
}

// Brief returns the start of String, for messages.
func (v Value) Brief() string {
	const limit = 63
	return clip.Line(v.String(), limit)
}
