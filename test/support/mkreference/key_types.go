package main

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/system"
	"chaosctl/cluster/system/guarantee"
	"chaosctl/describe"
)

// In the path of a key, these stand for a name that the user chooses, and for an entry of a list.
const (
	anyName  = ".NAME"
	anyEntry = "[]"
)

// keyTypes returns the type of each key of a description by its path, such as roles.NAME.count. Keys that several sections share
// appear only under the first one, and those of a request not at all.
func keyTypes() map[string]string {
	w := keyWalker{types: map[string]string{}, seen: map[reflect.Type]bool{reflect.TypeFor[describe.Operation](): true}}
	w.walk("", reflect.TypeFor[describe.Definition]())

	// The decoder takes the words of --guarantees, most of which have no field.
	for _, word := range guarantee.Words() {
		w.types["guarantees."+strings.ReplaceAll(word, "-", "_")] = typeName(reflect.TypeFor[bool]())
	}
	for _, choice := range guarantee.Choices() {
		w.types["guarantees."+choice] = typeName(reflect.TypeFor[string]())
	}
	return w.types
}

type keyWalker struct {
	types map[string]string
	seen  map[reflect.Type]bool
}

func (w keyWalker) walk(path string, t reflect.Type) {
	switch t.Kind() {
	case reflect.Pointer:
		w.walk(path, t.Elem())
	case reflect.Map:
		w.walk(path+anyName, t.Elem())
	case reflect.Slice:
		w.walk(path+anyEntry, t.Elem())
	case reflect.Struct:
		if !w.seen[t] {
			w.seen[t] = true
			w.walkFields(path, t)
		}
	}
}

func (w keyWalker) walkFields(path string, t reflect.Type) {
	for field := range t.Fields() {
		key := field.Tag.Get("yaml")
		if t == reflect.TypeFor[system.KnownFailure]() { // the decoder converts it from a private type with the same fields
			key = strings.ToLower(field.Name)
		}
		switch {
		case field.Anonymous:
			w.walk(path, field.Type)
		case key != "":
			w.types[joinPath(path, key)] = typeName(field.Type)
			w.walk(joinPath(path, key), field.Type)
		}
	}
}

func joinPath(section, key string) string { return strings.TrimPrefix(section+"."+key, ".") }

// typeName returns the word that the page uses for a type.
func typeName(t reflect.Type) string {
	switch {
	case t == reflect.TypeFor[time.Duration]():
		return "duration"
	case t == reflect.TypeFor[[]describe.Operation]():
		return "request or list"
	case t.Name() == "nameList":
		return "string or list"
	}
	switch t.Kind() {
	case reflect.Pointer:
		return typeName(t.Elem())
	case reflect.String:
		return "string"
	case reflect.Bool:
		return "boolean"
	case reflect.Int:
		return "integer"
	case reflect.Float64:
		return "number"
	case reflect.Slice:
		return "list of " + typeName(t.Elem()) + "s"
	case reflect.Map:
		return "map of " + typeName(t.Elem()) + "s"
	case reflect.Struct:
		if isRequest(t) {
			return "request"
		}
		return "section"
	}
	panic(fmt.Sprintf("typeName has no word for %v", t))
}

// isRequest reports whether a struct has the keys of a request, perhaps among others.
func isRequest(t reflect.Type) bool {
	request := reflect.TypeFor[describe.Operation]()
	return t == request || slices.ContainsFunc(reflect.VisibleFields(t), func(f reflect.StructField) bool { return f.Anonymous && f.Type == request })
}
