// Package faultexpr reads and writes the text of faults and schedules. No other package takes that text apart.
//
// It knows no kinds and no defaults, so it also reads the faults of a stored campaign whose plug-ins are gone. Package fault checks the
// names and values.
package faultexpr

import (
	"cmp"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
)

// Fault is a fault as written. Its methods never change it.
type Fault struct {
	Kind   string // or an alias of it
	Params []Param
}

// Param is a parameter with its unquoted value.
type Param struct {
	Name  string
	Value string

	literal string // the value as written; stored names of targets depend on its quotes
}

// Read returns as much of a fault as its text shows. It is for text that is past checking: a record can have a redacted value, and a Go
// program can give its fault any text.
func Read(text string) Fault {
	s := scanner{text: text, isLenient: true}
	f, _ := s.fault()
	return f
}

// Has reports whether the fault states a parameter.
func (f Fault) Has(name string) bool { return f.index(name) >= 0 }

// Param returns the value of a parameter, or "" if the fault does not state it.
func (f Fault) Param(name string) string {
	if i := f.index(name); i >= 0 {
		return f.Params[i].Value
	}
	return ""
}

func (f Fault) index(name string) int {
	return slices.IndexFunc(f.Params, func(p Param) bool { return p.Name == name })
}

// With returns the fault with another value of a parameter. A new parameter comes last.
func (f Fault) With(name, value string) Fault {
	f.Params = slices.Clone(f.Params)
	if i := f.index(name); i >= 0 {
		f.Params[i] = Param{Name: name, Value: value}
	} else {
		f.Params = append(f.Params, Param{Name: name, Value: value})
	}
	return f
}

// Without returns the fault without a parameter.
func (f Fault) Without(name string) Fault {
	f.Params = slices.DeleteFunc(slices.Clone(f.Params), func(p Param) bool { return p.Name == name })
	return f
}

// Only returns the fault without any other than some parameters.
func (f Fault) Only(names ...string) Fault {
	f.Params = slices.DeleteFunc(slices.Clone(f.Params), func(p Param) bool { return !slices.Contains(names, p.Name) })
	return f
}

// String returns the fault in the syntax that Parse reads.
func (f Fault) String() string {
	pairs := each.Map(f.Params, func(p Param) string { return p.Name + "=" + cmp.Or(p.literal, Quote(p.Value)) })
	return Join(f.Kind, pairs...)
}

// Join returns the text of a fault from lists of parameters such as "node=all,count=1". A list may be empty.
func Join(kind string, lists ...string) string {
	lists = slices.DeleteFunc(slices.Clone(lists), func(list string) bool { return list == "" })
	if len(lists) == 0 {
		return kind
	}
	return kind + "(" + strings.Join(lists, ",") + ")"
}
