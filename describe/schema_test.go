package describe_test

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/santhosh-tekuri/jsonschema/v6"

	"chaosctl/cluster/system/guarantee"
	"chaosctl/describe"
	"chaosctl/describe/internal/request"
)

// schemaKeys returns the paths of all keys that a schema allows, without the contents of free objects.
func schemaKeys(t *testing.T, root, schema map[string]any, prefix string, keys map[string]bool) {
	t.Helper()
	all, _ := schema["allOf"].([]any)
	for _, part := range all {
		schemaKeys(t, root, part.(map[string]any), prefix, keys)
	}
	if forms, ok := schema["anyOf"].([]any); ok && prefix == "write." { // its type has only the first form, which is one request
		schemaKeys(t, root, forms[0].(map[string]any), prefix, keys)
	}
	if ref, ok := schema["$ref"].(string); ok {
		var node any = root
		for part := range strings.SplitSeq(strings.TrimPrefix(ref, "#/"), "/") {
			node = node.(map[string]any)[part]
		}
		schemaKeys(t, root, node.(map[string]any), prefix, keys)
	}
	properties, _ := schema["properties"].(map[string]any)
	for name, property := range properties {
		keys[prefix+name] = true
		schemaKeys(t, root, property.(map[string]any), prefix+name+".", keys)
	}
}

func typeKeys(t reflect.Type, prefix string, keys map[string]bool) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t == reflect.TypeFor[describe.Operation]() || prefix == "write." {
		path := strings.Split(prefix, ".")
		for _, k := range request.Keys() {
			if k.IsIn(request.Place(path[len(path)-2])) {
				keys[prefix+k.Name] = true
			}
		}
		return
	}
	if t.Kind() != reflect.Struct {
		return
	}
	for _, field := range reflect.VisibleFields(t) {
		if key := field.Tag.Get("yaml"); key != "" {
			keys[prefix+key] = true
			typeKeys(field.Type, prefix+key+".", keys)
		}
	}
}

// openSchema returns the schema as an object, and a function that checks a YAML file with it.
func openSchema(t *testing.T) (root map[string]any, validate func(text string) error) {
	t.Helper()
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(describe.Schema()))
	if err != nil {
		t.Fatal(err)
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("schema.json", document); err != nil {
		t.Fatal(err)
	}
	schema, err := compiler.Compile("schema.json")
	if err != nil {
		t.Fatal(err)
	}
	return document.(map[string]any), func(text string) error {
		var value any
		if err := yaml.Unmarshal([]byte(text), &value); err != nil {
			return err
		}
		asJSON, err := json.Marshal(value)
		if err != nil {
			return err
		}
		instance, err := jsonschema.UnmarshalJSON(bytes.NewReader(asJSON))
		if err != nil {
			return err
		}
		return schema.Validate(instance)
	}
}

func TestSchema(t *testing.T) {
	t.Parallel()
	root, validate := openSchema(t)
	inSchema, inType := map[string]bool{}, map[string]bool{}
	schemaKeys(t, root, root, "", inSchema)
	typeKeys(reflect.TypeFor[describe.Definition](), "", inType)
	for _, key := range append(guarantee.Words(), guarantee.Choices()...) {
		inType["guarantees."+strings.ReplaceAll(key, "-", "_")] = true
	}
	if !reflect.DeepEqual(inSchema, inType) {
		t.Errorf("the schema allows %v, definitions have %v", inSchema, inType)
	}
	for _, protocol := range []string{describe.HTTP, describe.Commands, describe.Client} {
		text, err := describe.Example{Protocol: protocol, File: "x.yaml", Name: "x", Command: "./server", Port: 80, HasHealth: true}.Text()
		if err != nil {
			t.Fatal(err)
		}
		if err := validate(text); err != nil {
			t.Errorf("the schema refuses the %s example: %v", protocol, err)
		}
	}
}

// TestSchemaAgreesWithParser reads files with both. Only the parser checks templates, commands and jq programs.
func TestSchemaAgreesWithParser(t *testing.T) {
	t.Parallel()
	_, validate := openSchema(t)
	const file = `node:
  command: ./server
  NODE
write:
  request: PUT /{{.Key}}
  WRITE
REST
`
	const readAll = "read_all: {request: GET /}"
	for _, test := range []struct {
		inNode, inWrite, rest string
		isValid               bool
	}{
		{"", "", readAll, true},
		{"", "", "read: {request: GET /}", true},
		{"", "", "", false},
		{"", "", "delete: {request: GET /}", false},
		{"", "", "read_all:", false},
		{"", "", "read_all: {}", false},
		{"", "", "read_all: {request: GET /, command: x}", false},
		{"", "", "read_all: {command: ' '}", false},
		{"", "", "read_all: {command: true}", true},
		{"", "", readAll + "\nguarantees: {consistency: linearizable}", false},
		{"", "", readAll + "\nread: {request: GET /}\nguarantees: {consistency: linearizable}", true},
		{"", "", readAll + "\nguarantees: {consistency: strong}", false},
		{"", "", readAll + "\nguarantees: {copies: 0}", false},
		{"", "", readAll + "\nguarantees: {copies: 2, synced: false}", true},
		{"", "", readAll + "\nguarantees: {synced: no}", false},
		{"", "", readAll + "\nguarantees:", false},
		{"", "", readAll + "\nname: 5", true},
		{"", "", readAll + "\nname: [x]", false},
		{"", "", readAll + "\nother: x", false},
		{"ready_timeout: 30s", "", readAll, true},
		{"ready_timeout: 1m30.5s", "", readAll, true},
		{"ready_timeout: 30 seconds", "", readAll, false},
		{"ready_timeout: 30", "", readAll, false},
		{"ready_timeout: -5s", "", readAll, false},
		{"port: 80", "", readAll, true},
		{"port: 0", "", readAll, false},
		{"port: '80'", "", readAll, false},
		{"port: 65536", "", readAll, false},
		{"needs_peers: true", "", readAll, true},
		{"needs_peers: 'true'", "", readAll, false},
		{"env: {MY_F: , B: 5, C: true, D: 1.50, E: text, F: ~}", "", readAll, true},
		{"env: {A: [b]}", "", readAll, false},
		{"env: [A=b]", "", readAll, false},
		{"files: {etc/my.conf: x, ..a: x, .b: , ./c: x}", "", readAll, true},
		{"files: {../a: x}", "", readAll, false},
		{"files: {./../a: x}", "", readAll, false},
		{"files: {/a: x}", "", readAll, false},
		{"files: {.: x}", "", readAll, false},
		{"files: {'': x}", "", readAll, false},
		{"ready: GET /", "", readAll, true},
		{"ready: [GET /]", "", readAll, false},
		{"setup: [{request: GET /, save: {a: .a}}, 'echo {{.Values.a}}']", "", readAll, true},
		{"init: {request: GET /}", "", readAll, false},
		{"", "expect: .ok", readAll, true},
		{"", "expect: ''", readAll, false},
		{"", "retries: 1", readAll, false},
		{"", "save: {a: .a}", readAll, false},
		{"", "next: .a", readAll, false},
		{"", "", readAll + "\noperations: {a: PUT /, b: [GET /], c: {steps: [PUT /], retries: 1}}", true},
		{"", "", readAll + "\noperations: {a: {steps: [{request: PUT /, retries: 1}]}}", false},
		{"", "", readAll + "\ninvariants: {a: {request: GET /, expect: .ok, when: always}}", true},
		{"ready: {request: get /}", "", readAll, false},
		{"ready: {request: GET}", "", readAll, false},
		{"", "body: 5", readAll, true},
		{"", "body: {a: b}", readAll, false},
		{"", "body:", readAll, false},
		{"", "headers: {A: 5, B: }", readAll, true},
		{"", "ok: [200, 2xx, some words, true]", readAll, true},
		{"", "ok: []", readAll, true},
		{"", "ok: 200", readAll, false},
		{"", "ok: [2000]", readAll, false},
		{"", "ok: [~]", readAll, false},
		{"", "okay: [200]", readAll, false},
	} {
		text := strings.NewReplacer("NODE", test.inNode, "WRITE", test.inWrite, "REST", test.rest).Replace(file)
		_, parserErr := describe.Parse(text, ".")
		schemaErr := validate(text)
		if (parserErr == nil) != test.isValid || (schemaErr == nil) != test.isValid {
			t.Errorf("%s\nvalid: %v, parser: %v, schema: %v", text, test.isValid, parserErr, schemaErr)
		}
	}
}
