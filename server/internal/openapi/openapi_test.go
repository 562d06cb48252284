package openapi_test

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.uber.org/goleak"

	"chaosctl/server/internal/openapi"
	"chaosctl/server/test/openapitest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// officialSchema returns the OpenAPI Initiative's schema for OpenAPI documents.
func officialSchema(t *testing.T) *jsonschema.Schema {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", "oas-3.1.json"))
	if err != nil {
		t.Fatal(err)
	}
	tree, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("oas-3.1.json", tree); err != nil {
		t.Fatal(err)
	}
	schema, err := compiler.Compile("oas-3.1.json")
	if err != nil {
		t.Fatal(err)
	}
	return schema
}

func validate(t *testing.T, d openapi.Document) error {
	t.Helper()
	text, err := d.JSON()
	if err != nil {
		t.Fatal(err)
	}
	tree, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return officialSchema(t).Validate(tree)
}

func TestDocumentIsOpenAPI(t *testing.T) {
	t.Parallel()
	if err := validate(t, openapi.New()); err != nil {
		t.Errorf("%#v", err)
	}
	invalid := openapi.New()
	invalid.Paths["/api/v1/stats"]["get"].Parameters = []*openapi.Parameter{{Name: "x", In: "body", Schema: &openapi.Schema{}}}
	if validate(t, invalid) == nil {
		t.Error("a parameter in the body is accepted")
	}
	invalid = openapi.New()
	invalid.OpenAPI = "3.0.3"
	if validate(t, invalid) == nil {
		t.Error("version 3.0.3 is accepted")
	}
}

func TestSchemasAreJSONSchema(t *testing.T) {
	t.Parallel()
	text, err := openapi.New().JSON()
	if err != nil {
		t.Fatal(err)
	}
	checker, err := openapitest.New(text)
	if err != nil {
		t.Fatal(err)
	}
	if err := checker.CheckSchemas(); err != nil {
		t.Error(err)
	}
}

// TestOperations checks rules that the official schema cannot express.
func TestOperations(t *testing.T) {
	t.Parallel()
	d := openapi.New()
	ids := map[string]string{}
	parameter := regexp.MustCompile(`\{(\w+)\}`)
	for _, op := range d.Operations() {
		name := op.Method + " " + op.Path
		if other, exists := ids[op.OperationID]; exists {
			t.Errorf("%s and %s have the same operation id %s", name, other, op.OperationID)
		}
		ids[op.OperationID] = name
		var inPath []string
		for _, m := range parameter.FindAllStringSubmatch(op.Path, -1) {
			inPath = append(inPath, m[1])
		}
		var declared, names []string
		for _, p := range op.Parameters {
			if names = append(names, p.In+" "+p.Name); p.In == "path" {
				declared = append(declared, p.Name)
			}
		}
		if diff := cmp.Diff(inPath, declared); diff != "" {
			t.Errorf("%s: path parameters (-in path +declared):\n%s", name, diff)
		}
		slices.Sort(names)
		if len(slices.Compact(slices.Clone(names))) != len(names) {
			t.Errorf("%s has duplicate parameters: %q", name, names)
		}
		for status, r := range op.Responses {
			if r.Description == "" {
				t.Errorf("%s %s has no description", name, status)
			}
		}
		if op.Summary == "" {
			t.Errorf("%s has no summary", name)
		}
		if !slices.ContainsFunc(d.Tags, func(tag openapi.Tag) bool { return slices.Equal(op.Tags, []string{tag.Name}) }) {
			t.Errorf("%s has tags %q", name, op.Tags)
		}
		needsKey := op.Security == nil
		if want := op.Path != "/api/v1/health"; needsKey != want {
			t.Errorf("%s needs an API key: %v, want %v", name, needsKey, want)
		}
	}
}
