package describe_test

import (
	"strings"
	"testing"

	"chaosctl/describe"
)

func TestVarsWithSources(t *testing.T) {
	t.Parallel()
	_, validate := openSchema(t)
	const file = "node: {command: './server {{add .Vars.x 1}}'}\nwrite: {request: 'PUT /{{.Key}}'}\nread_all: {request: GET /}\nvars:\n  x: "
	for spec, isValid := range map[string]bool{
		"{secret: true}": true, "{secret: true, env: A, file: b}": true, "{env: A}": true, "{file: b, default: 2}": true,
		"{secret: false}": false, "{env: $A}": false, "{secret: true, default: hunter2}": false, "{secret: true, values: [1]}": false,
	} {
		_, err := describe.Parse(file+spec, ".")
		if schemaErr := validate(file + spec); (err == nil) != isValid || (schemaErr == nil) != isValid || err != nil && strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: parser: %v, schema: %v", spec, err, schemaErr)
		}
	}
	d, _ := describe.Parse(file+"{secret: true}", ".")
	if _, err := d.With(map[string]string{"x": "hunter2"}); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("got %v, want a mistake without the value", err)
	}
}
