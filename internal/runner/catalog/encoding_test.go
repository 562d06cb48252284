package catalog_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/internal/runner/catalog"
)

func TestOtherEncodingsOnlyInComments(t *testing.T) {
	t.Parallel()
	const service = "node: {command: x}\nwrite: {request: PUT /}\nread_all: {request: GET /}\n"
	for text, want := range map[string]string{
		service + "# Schl\xfcssel":                        "<nil>",
		"# \x93quoted\x94\r\n" + service:                  "<nil>",
		service + "vars:\n  a: é # \x83\x4c\x81\x5b\n":    "<nil>",
		service + "vars:\n  a: | # \xe4\n    b\n# \xf6\n": "<nil>",
		service + "# \xe4\nvars: {a: 'b # \xfc'}\n":       "line 5: the byte 0xFC is not valid UTF-8",
		service + "# \x00\n":                              "line 4: the byte 0x00",
	} {
		path := filepath.Join(t.TempDir(), "service.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := catalog.Select(path); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: error %v, want %s", text, err, want)
		}
	}
}
