// Package openapitest checks the responses of a running server against its OpenAPI 3.1 document. It
// is strict: it also rejects responses and object keys that the document does not describe.
package openapitest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// Response is a response to check, with the method and path of its request.
type Response struct {
	Method      string
	Path        string // escaped as in the request; the query is ignored
	Status      int
	ContentType string
	Body        []byte
}

// Checker checks responses. It is safe for concurrent use.
type Checker struct {
	document document
	compiler *jsonschema.Compiler

	mu      sync.Mutex
	schemas map[string]*jsonschema.Schema // by JSON pointer
}

// document is the part of an OpenAPI document outside its schemas, which the compiler reads.
type document struct {
	Paths      map[string]map[string]operationSpec // by path and lower-case method
	Components struct {
		Schemas map[string]any
	}
}

type operationSpec struct {
	Parameters  []any
	RequestBody struct {
		Content map[string]any
	}
	Responses map[string]responseSpec // by status
}

type responseSpec struct {
	Content map[string]any // by content type
}

// documentURL identifies the document to the schema compiler.
const documentURL = "https://ai-memory.invalid/openapi.json"

// New returns a checker for an OpenAPI document in JSON.
func New(text []byte) (*Checker, error) {
	var d document
	if err := json.Unmarshal(text, &d); err != nil {
		return nil, fmt.Errorf("parse OpenAPI document: %w", err)
	}
	tree, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("parse OpenAPI document: %w", err)
	}
	forbidUnknownKeys(tree)
	compiler := jsonschema.NewCompiler()
	compiler.DefaultDraft(jsonschema.Draft2020)
	if err := compiler.AddResource(documentURL, tree); err != nil {
		return nil, fmt.Errorf("parse OpenAPI document: %w", err)
	}
	return &Checker{document: d, compiler: compiler, schemas: map[string]*jsonschema.Schema{}}, nil
}

// forbidUnknownKeys disallows additional properties wherever a schema does not mention them.
func forbidUnknownKeys(tree any) {
	switch node := tree.(type) {
	case map[string]any:
		for _, child := range node {
			forbidUnknownKeys(child)
		}
		_, hasProperties := node["properties"].(map[string]any)
		if _, exists := node["additionalProperties"]; hasProperties && !exists && node["type"] == "object" {
			node["additionalProperties"] = false
		}
	case []any:
		for _, child := range node {
			forbidUnknownKeys(child)
		}
	}
}

// Check returns an error if the document does not describe the response. A path or method that the
// document does not contain must return an empty 404 or 405.
func (c *Checker) Check(r Response) error {
	if err := c.check(r); err != nil {
		return fmt.Errorf("%s %s returned %d: %w", r.Method, r.Path, r.Status, err)
	}
	return nil
}

func (c *Checker) check(r Response) error {
	path, pathExists := c.findPath(r.Path)
	method := strings.ToLower(r.Method)
	if r.Method == http.MethodHead {
		method = "get"
	}
	op, opExists := c.document.Paths[path][method]
	switch {
	case r.Method == http.MethodOptions:
		return r.checkEmpty(http.StatusOK)
	case !opExists && r.Status == http.StatusUnauthorized:
		return c.checkBody(r, "#/components/schemas/Error")
	case !pathExists:
		return r.checkEmpty(http.StatusNotFound)
	case !opExists:
		return r.checkEmpty(http.StatusMethodNotAllowed)
	}
	status := strconv.Itoa(r.Status)
	spec, exists := op.Responses[status]
	if !exists {
		return errors.New("the document does not describe this status")
	}
	if r.Method == http.MethodHead {
		return nil
	}
	if len(spec.Content) == 0 {
		return r.checkEmpty(r.Status)
	}
	contentType, err := spec.findContentType(r.ContentType)
	if err != nil || !strings.Contains(contentType, "json") {
		return err
	}
	return c.checkBody(r, pointer("paths", path, method, "responses", status, "content", contentType, "schema"))
}

func (r Response) checkEmpty(status int) error {
	switch {
	case r.Status != status:
		return fmt.Errorf("want status %d", status)
	case len(r.Body) > 0:
		return fmt.Errorf("want an empty body, got %.80q", r.Body)
	}
	return nil
}

// findContentType returns the content type of the document that is equivalent to the received one.
func (r responseSpec) findContentType(received string) (string, error) {
	for contentType := range r.Content {
		if equalContentTypes(contentType, received) {
			return contentType, nil
		}
	}
	return "", fmt.Errorf("content type %q is not one of %q", received, slices.Sorted(maps.Keys(r.Content)))
}

func equalContentTypes(a, b string) bool {
	typeA, paramsA, errA := mime.ParseMediaType(a)
	typeB, paramsB, errB := mime.ParseMediaType(b)
	return errA == nil && errB == nil && typeA == typeB && maps.Equal(paramsA, paramsB)
}

// findPath returns the path template that matches a path. It prefers the one with fewest parameters.
func (c *Checker) findPath(path string) (template string, found bool) {
	path, _, _ = strings.Cut(path, "?")
	for candidate := range c.document.Paths {
		if matchesTemplate(candidate, path) && (!found || strings.Count(candidate, "{") < strings.Count(template, "{")) {
			template, found = candidate, true
		}
	}
	return template, found
}

func matchesTemplate(template, path string) bool {
	return slices.EqualFunc(strings.Split(template, "/"), strings.Split(path, "/"), func(want, got string) bool {
		return want == got || strings.HasPrefix(want, "{") && got != ""
	})
}

// pointer returns a JSON pointer as a URL fragment.
func pointer(parts ...string) string {
	fragment := "#"
	for _, part := range parts {
		fragment += "/" + url.PathEscape(strings.NewReplacer("~", "~0", "/", "~1").Replace(part))
	}
	return fragment
}

func (c *Checker) checkBody(r Response, schemaPointer string) error {
	schema, err := c.compile(schemaPointer)
	if err != nil {
		return err
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(r.Body))
	if err != nil {
		return fmt.Errorf("invalid JSON %.80q: %w", r.Body, err)
	}
	if err := schema.Validate(value); err != nil {
		return fmt.Errorf("the body %.300s does not match its schema: %w", r.Body, err)
	}
	return nil
}

func (c *Checker) compile(schemaPointer string) (*jsonschema.Schema, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.schemas[schemaPointer]; s != nil {
		return s, nil
	}
	s, err := c.compiler.Compile(documentURL + schemaPointer)
	if err != nil {
		return nil, fmt.Errorf("compile schema %s: %w", schemaPointer, err)
	}
	c.schemas[schemaPointer] = s
	return s, nil
}

// CheckSchemas compiles all schemas of the document and returns their errors.
func (c *Checker) CheckSchemas() error {
	var errs []error
	compile := func(parts ...string) {
		_, err := c.compile(pointer(parts...))
		errs = append(errs, err)
	}
	for name := range c.document.Components.Schemas {
		compile("components", "schemas", name)
	}
	for path, methods := range c.document.Paths {
		for method, op := range methods {
			for i := range op.Parameters {
				compile("paths", path, method, "parameters", strconv.Itoa(i), "schema")
			}
			for contentType := range op.RequestBody.Content {
				compile("paths", path, method, "requestBody", "content", contentType, "schema")
			}
			for status, response := range op.Responses {
				for contentType := range response.Content {
					compile("paths", path, method, "responses", status, "content", contentType, "schema")
				}
			}
		}
	}
	return errors.Join(errs...)
}
