package catalog_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/runner/catalog"
)

func TestOtherEncodingsAreRefused(t *testing.T) {
	t.Parallel()
	const service = "node: {command: x}\nwrite: {request: PUT /}\nread_all: {request: GET /}\n"
	for text, want := range map[string]string{
		"\ufeff# Schlüssel\r\n" + service:        "<nil>",
		service + "# Schl\xfcssel":               "service.yaml: line 4: the byte 0xFC is not valid UTF-8",
		"# \x93quoted\x94\r\n" + service:         "service.yaml: line 1: the byte 0x93 is not valid UTF-8",
		service + "# ä\nvars: {a: 'b # \xfc'}\n": "service.yaml: line 5: the byte 0xFC is not valid UTF-8",
		service + "# \x00\n":                     "service.yaml: line 4: the byte 0x00",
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
