package reproducer

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"
)

type position struct{ line, column int }

// decoder fills a file from YAML and notes where each key is. It takes only plain values, so aliases cannot blow a file up.
type decoder struct{ file *File }

func (d decoder) note(key string, node ast.Node) {
	at := node.GetToken().Position
	d.file.positions[key] = position{at.Line, at.Column}
}

func (d decoder) refuse(key, problem string) error { return d.file.ErrorAt(key, errors.New(problem)) }

func (d decoder) decode(key string, node ast.Node, into reflect.Value) error {
	switch into.Kind() {
	case reflect.Pointer:
		into.Set(reflect.New(into.Type().Elem()))
		return d.decode(key, node, into.Elem())
	case reflect.Struct, reflect.Map:
		return d.decodeSection(key, node, into)
	case reflect.Slice:
		return d.decodeList(key, node, into)
	default:
		return d.decodeScalar(key, node, into)
	}
}

// decodeSection reads all keys, so that the version is known whatever else is wrong. It returns the first error.
func (d decoder) decodeSection(section string, node ast.Node, into reflect.Value) error {
	mapping, isMapping := node.(*ast.MappingNode)
	if !isMapping {
		return d.refuse(section, "it must have keys with values")
	}
	keyOf := func(name string) string { return strings.TrimPrefix(section+"."+name, ".") }
	var first error
	for _, entry := range mapping.Values {
		name := entry.Key.GetToken().Value
		d.note(keyOf(name), entry.Key)
		if err := d.decodeEntry(keyOf(name), name, entry.Value, into); first == nil {
			first = err
		}
	}
	if first != nil || into.Kind() == reflect.Map {
		return first
	}
	for _, field := range reflect.VisibleFields(into.Type()) {
		name, isOptional := tagOf(field)
		if _, isGiven := d.file.positions[keyOf(name)]; name != "" && !isOptional && !isGiven {
			return d.refuse(keyOf(name), "the key is missing")
		}
	}
	return nil
}

func (d decoder) decodeEntry(key, name string, node ast.Node, section reflect.Value) error {
	if section.Kind() == reflect.Map {
		if section.IsNil() {
			section.Set(reflect.MakeMap(section.Type()))
		}
		value := reflect.New(section.Type().Elem()).Elem()
		err := d.decode(key, node, value)
		section.SetMapIndex(reflect.ValueOf(name), value)
		return err
	}
	var known []string
	for _, field := range reflect.VisibleFields(section.Type()) {
		switch own, _ := tagOf(field); own {
		case "":
		case name:
			return d.decode(key, node, section.FieldByIndex(field.Index))
		default:
			known = append(known, own)
		}
	}
	return d.refuse(key, "unknown key: use one of "+strings.Join(known, ", "))
}

// tagOf returns no name for a field that is not in the file.
func tagOf(field reflect.StructField) (name string, isOptional bool) {
	name, isOptional = strings.CutSuffix(field.Tag.Get("yaml"), ",omitempty")
	return strings.TrimPrefix(name, "-"), isOptional
}

func (d decoder) decodeList(key string, node ast.Node, into reflect.Value) error {
	list, isList := node.(*ast.SequenceNode)
	if !isList {
		return d.refuse(key, "it must be a list")
	}
	into.Set(reflect.MakeSlice(into.Type(), len(list.Values), len(list.Values)))
	for i, element := range list.Values {
		elementKey := fmt.Sprintf("%s[%d]", key, i)
		d.note(elementKey, element)
		if err := d.decode(elementKey, element, into.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

func (d decoder) decodeScalar(key string, node ast.Node, into reflect.Value) error {
	var text string
	switch n := node.(type) {
	case *ast.LiteralNode:
		text = strings.TrimSpace(n.Value.Value)
	case *ast.StringNode, *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode:
		text = n.GetToken().Value
	default:
		return d.refuse(key, "it must be one plain value")
	}
	var err error
	var want string
	switch target := into.Addr().Interface().(type) {
	case *int:
		want = "a whole number"
		*target, err = strconv.Atoi(text)
	case *float64:
		want = "a number"
		*target, err = strconv.ParseFloat(text, 64)
	case *bool:
		want = "true or false"
		*target, err = strconv.ParseBool(text)
	case *time.Duration:
		want = "a duration such as 5s"
		*target, err = time.ParseDuration(text)
	default:
		into.SetString(text)
	}
	if err != nil {
		return d.refuse(key, "it must be "+want)
	}
	return nil
}
