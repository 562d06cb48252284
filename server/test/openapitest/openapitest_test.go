package openapitest_test

import (
	"strings"
	"testing"

	"chaosctl/server/test/openapitest"
)

const testDocument = `{
	"openapi": "3.1.0",
	"paths": {
		"/things/{id}": {
			"get": {"responses": {
				"200": {"description": "", "content": {"application/json": {"schema": {"$ref": "#/components/schemas/Thing"}}}},
				"404": {"description": "", "content": {
					"application/json": {"schema": {"$ref": "#/components/schemas/Error"}},
					"text/plain; charset=utf-8": {"schema": {"type": "string"}}
				}}
			}},
			"delete": {"responses": {"204": {"description": ""}}}
		},
		"/things/all": {"get": {"responses": {
			"200": {"description": "", "content": {"application/json": {"schema": {"type": "array", "items": {"$ref": "#/components/schemas/Thing"}}}}}
		}}}
	},
	"components": {"schemas": {
		"Error": {"type": "object", "properties": {"error": {"type": "string"}}, "required": ["error"]},
		"Thing": {"type": "object", "properties": {
			"id": {"type": "string"}, "size": {"type": ["integer", "null"]}, "more": {"type": "object", "additionalProperties": {}}
		}, "required": ["id"]}
	}}
}`

func TestCheck(t *testing.T) {
	t.Parallel()
	checker, err := openapitest.New([]byte(testDocument))
	if err != nil {
		t.Fatal(err)
	}
	if err := checker.CheckSchemas(); err != nil {
		t.Fatal(err)
	}
	const jsonType = "application/json"
	for name, test := range map[string]struct {
		response openapitest.Response
		want     string // part of the error; empty: no error
	}{
		"matching body":                {openapitest.Response{Method: "GET", Path: "/things/7?x=1", Status: 200, ContentType: jsonType, Body: []byte(`{"id":"7","size":null,"more":{"x":1}}`)}, ""},
		"unexpected charset":           {openapitest.Response{Method: "GET", Path: "/things/7", Status: 200, ContentType: jsonType + "; charset=latin1", Body: []byte(`{"id":"7"}`)}, "content type"},
		"uppercase charset":            {openapitest.Response{Method: "GET", Path: "/things/7", Status: 404, ContentType: "text/plain; charset=UTF-8", Body: []byte("nope")}, "content type"},
		"text body":                    {openapitest.Response{Method: "GET", Path: "/things/7", Status: 404, ContentType: "text/plain;charset=utf-8", Body: []byte("nope")}, ""},
		"literal path before template": {openapitest.Response{Method: "GET", Path: "/things/all", Status: 200, ContentType: jsonType, Body: []byte(`[{"id":"7"}]`)}, ""},
		"empty body":                   {openapitest.Response{Method: "DELETE", Path: "/things/7", Status: 204}, ""},
		"unexpected body":              {openapitest.Response{Method: "DELETE", Path: "/things/7", Status: 204, Body: []byte("x")}, "want an empty body"},
		"HEAD":                         {openapitest.Response{Method: "HEAD", Path: "/things/7", Status: 200, ContentType: jsonType}, ""},
		"unknown status":               {openapitest.Response{Method: "GET", Path: "/things/7", Status: 500, ContentType: jsonType, Body: []byte(`{}`)}, "does not describe this status"},
		"missing key":                  {openapitest.Response{Method: "GET", Path: "/things/7", Status: 200, ContentType: jsonType, Body: []byte(`{}`)}, "does not match its schema"},
		"unknown key":                  {openapitest.Response{Method: "GET", Path: "/things/7", Status: 200, ContentType: jsonType, Body: []byte(`{"id":"7","color":"red"}`)}, "does not match its schema"},
		"wrong type":                   {openapitest.Response{Method: "GET", Path: "/things/7", Status: 200, ContentType: jsonType, Body: []byte(`{"id":"7","size":1.5}`)}, "does not match its schema"},
		"invalid JSON":                 {openapitest.Response{Method: "GET", Path: "/things/7", Status: 200, ContentType: jsonType, Body: []byte(`{"id":`)}, "invalid JSON"},
		"missing content type":         {openapitest.Response{Method: "GET", Path: "/things/7", Status: 200, Body: []byte(`{"id":"7"}`)}, "content type"},
		"unknown method":               {openapitest.Response{Method: "PUT", Path: "/things/7", Status: 405}, ""},
		"unknown method succeeds":      {openapitest.Response{Method: "PUT", Path: "/things/7", Status: 200}, "want status 405"},
		"unknown path":                 {openapitest.Response{Method: "GET", Path: "/things/7/8", Status: 404}, ""},
		"unknown path succeeds":        {openapitest.Response{Method: "GET", Path: "/things/", Status: 200}, "want status 404"},
		"unknown path without API key": {openapitest.Response{Method: "GET", Path: "/", Status: 401, ContentType: jsonType, Body: []byte(`{"error":"no"}`)}, ""},
		"OPTIONS":                      {openapitest.Response{Method: "OPTIONS", Path: "/", Status: 200}, ""},
		"OPTIONS with a body":          {openapitest.Response{Method: "OPTIONS", Path: "/", Status: 200, Body: []byte("x")}, "want an empty body"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			err := checker.Check(test.response)
			switch {
			case test.want == "" && err != nil:
				t.Error(err)
			case test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)):
				t.Errorf("got error %v, want one containing %q", err, test.want)
			}
		})
	}
}

func TestInvalidDocuments(t *testing.T) {
	t.Parallel()
	if _, err := openapitest.New([]byte(`{"paths":`)); err == nil {
		t.Error("an incomplete document is accepted")
	}
	for _, edit := range [][2]string{
		{`"type": "string"`, `"type": "word"`},
		{"#/components/schemas/Error", "#/components/schemas/Gone"},
	} {
		checker, err := openapitest.New([]byte(strings.Replace(testDocument, edit[0], edit[1], 1)))
		if err != nil {
			t.Fatal(err)
		}
		if checker.CheckSchemas() == nil {
			t.Errorf("a document with %s is accepted", edit[1])
		}
	}
}
