package metrics_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"chaosctl/metrics"
)

// jsonSchema has the keywords of JSON Schema that lead to further fields.
type jsonSchema struct {
	Ref        string                 `json:"$ref"`
	Defs       map[string]*jsonSchema `json:"$defs"`
	Properties map[string]*jsonSchema `json:"properties"`
	Items      *jsonSchema            `json:"items"`
	Values     *jsonSchema            `json:"additionalProperties"`
	AnyOf      []*jsonSchema          `json:"anyOf"`
}

// schemaFiles holds the schemas of the manual by the names of their files.
type schemaFiles map[string]*jsonSchema

func TestSchemasMatchTheStructs(t *testing.T) {
	t.Parallel()
	types := map[string]reflect.Type{
		"record.schema.json":  reflect.TypeFor[metrics.Record](),
		"summary.schema.json": reflect.TypeFor[metrics.Summary](),
	}
	files := schemaFiles{}
	for file := range types {
		text, err := os.ReadFile(filepath.Join("../docs/reference/schemas", file))
		if err != nil {
			t.Fatal(err)
		}
		files[file] = &jsonSchema{}
		if err := json.Unmarshal(text, files[file]); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
	}
	for file, typ := range types {
		for name := range jsonFields(typ) {
			if files[file].Properties[name] == nil {
				t.Errorf("%s lacks the field %s", file, name)
			}
		}
		files.wantFields(t, file, files[file], typ)
	}
}

// wantFields checks that a type has each field that a part of a schema names, at any depth.
func (files schemaFiles) wantFields(t *testing.T, file string, s *jsonSchema, typ reflect.Type) {
	t.Helper()
	if s == nil || typ.Kind() == reflect.Interface {
		return
	}
	if typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
	}
	if other, name, isRef := strings.Cut(s.Ref, "#/$defs/"); isRef {
		file = cmp.Or(other, file)
		if s = files[file].Defs[name]; s == nil {
			t.Fatalf("%s lacks the definition %s", file, name)
		}
	}
	for _, choice := range s.AnyOf {
		files.wantFields(t, file, choice, typ)
	}
	if element := cmp.Or(s.Items, s.Values); element != nil {
		files.wantFields(t, file, element, typ.Elem())
	}
	fields := jsonFields(typ)
	for name, property := range s.Properties {
		if fields[name] == nil {
			t.Errorf("%s names the field %s, which %v lacks", file, name, typ)
			continue
		}
		files.wantFields(t, file, property, fields[name])
	}
}

// jsonFields returns the types of a struct's fields by their JSON names. Fields that only a MarshalJSON method adds have the type any.
func jsonFields(typ reflect.Type) map[string]reflect.Type {
	if typ.Kind() != reflect.Struct {
		return nil
	}
	fields := map[string]reflect.Type{}
	var written map[string]any
	if text, err := json.Marshal(reflect.Zero(typ).Interface()); err == nil && json.Unmarshal(text, &written) == nil {
		for name := range written {
			fields[name] = reflect.TypeFor[any]()
		}
	}
	for field := range typ.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch {
		case name == "" && field.Anonymous:
			maps.Copy(fields, jsonFields(field.Type))
		case name != "" && name != "-":
			fields[name] = field.Type
		}
	}
	return fields
}
