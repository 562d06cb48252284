package natsengine

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestIncludedFiles(t *testing.T) {
	t.Parallel()
	half := strings.Repeat("# a comment\n", maxConfigSize/20)
	for name, test := range map[string]struct{ main, other, want string }{
		"plain":           {"include other.conf", "port: 4333", ""},
		"CRLF":            {"include other.conf\r\n", "port: 4333\r\n", ""},
		"in a comment":    {"# include main.conf\nport: 4333 // include main.conf", "", ""},
		"in a text":       {`server_name: "a", port: 4333, authorization { token: "to include main.conf now" }`, "", ""},
		"itself":          {"include main.conf", "", "limit of 256 files"},
		"in a circle":     {`authorization { INCLUDE "./other.conf" }`, "port: 1; include 'main.conf'", "limit of 256 files"},
		"after a URL":     {"url: nats://a:1; include main.conf", "", "limit of 256 files"},
		"too long":        {half + "include other.conf", half, "other.conf: the configuration and its includes are longer than the limit of 1 MiB"},
		"no regular file": {"include .", "", "must be a regular file"},
		"byte-order mark": {"include other.conf", "\ufeffport: 4333", "other.conf begins with a byte-order mark"},
		"not UTF-8":       {"include other.conf", "server_name: caf\xe9", "other.conf: line 1"},
		"a missing file":  {"include third.conf", "", "third.conf"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			for file, text := range map[string]string{"main.conf": test.main, "other.conf": test.other} {
				if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			o, err := readConfig(filepath.Join(dir, "main.conf"))
			if test.want == "" && (err != nil || o.Port != 4333) {
				t.Errorf("error = %v, want the port 4333", err)
			}
			if test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("error = %v, want %q", err, test.want)
			}
		})
	}
}
