package describe_test

import (
	"net/http"
	"testing"
)

// TestEmptyList reads a service that answers 404 if it has no keys. A 404 may also mean a wrong path, so the definition must say so.
func TestEmptyList(t *testing.T) {
	t.Parallel()
	address := serve(t, http.NotFound)
	for lists, isValid := range map[string]bool{"": false, ", not_found: [404]": true, ", not_found: [page not found]": true, ", not_found: [410]": false} {
		system, node := open(t, "node: {command: x}\nwrite: {request: PUT /}\nread_all: {request: GET /"+lists+"}\n", address)
		contents, err := system.ReadAll(t.Context(), node, "space")
		if (err == nil) != isValid || len(contents.Rows) > 0 {
			t.Errorf("read_all%s: rows %v, error %v", lists, contents.Rows, err)
		}
	}
}
