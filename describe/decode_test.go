package describe_test

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/cluster"
)

// TestTextsAsWritten uses values that YAML reads as numbers and others, wherever a definition has texts.
func TestTextsAsWritten(t *testing.T) {
	t.Parallel()
	for written, want := range map[string]string{
		"0644": "0644", "010": "010", "0o17": "0o17", "0x10": "0x10", "1_000": "1_000", "+5": "+5", "1.10": "1.10", "1.0": "1.0", "1e3": "1e3",
		"12345678901234567890123": "12345678901234567890123", "True": "True", "yes": "yes", "~": "~", "null": "null", ".inf": ".inf", "2001-12-14": "2001-12-14",
		"!!str 07": "07", "&number 07": "07", `"a\tb"`: "a\tb", "": "", "' 1'": " 1",
	} {
		var header, body string
		address := serve(t, func(_ http.ResponseWriter, r *http.Request) {
			content, _ := io.ReadAll(r.Body)
			header, body = r.Header.Get("X-Value"), string(content)
		})
		bodyLine := "  body: " + written + "\n"
		if want == "" || written == "~" || written == "null" { // a missing body is a mistake
			bodyLine = "  body: '" + want + "'\n"
		}
		system, node := open(t, "node:\n  command: x\n  env:\n    A: "+written+"\n  files:\n    dir/a: "+written+
			"\nwrite:\n  request: PUT /\n  headers:\n    X-Value: "+written+"\n"+bodyLine+"read_all: {request: GET /}\n", address)
		if env := system.Command(node).Env; !slices.Contains(env, "A="+want) {
			t.Errorf("%s: environment %q, want A=%s", written, env, want)
		}
		if content, err := os.ReadFile(filepath.Join(node.Dir, "dir/a")); err != nil || string(content) != want {
			t.Errorf("%s: file %q, want %q: %v", written, content, want, err)
		}
		system.Write(t.Context(), node, cluster.Write{})
		if header != strings.TrimSpace(want) || body != want { // HTTP removes spaces around a header
			t.Errorf("%s: header %q and body %q, want %q", written, header, body, want)
		}
	}
}

func TestMergedKeys(t *testing.T) {
	t.Parallel()
	system, node := open(t, `node:
  command: x
  env: &common {A: 1, B: 2}
  ready: {request: GET /, headers: {<<: *common, B: 3}}
write: &write {request: PUT /}
delete: *write
read_all: {request: GET /}
`, "10.0.0.1")
	if env := system.Command(node).Env; !slices.Contains(env, "A=1") {
		t.Errorf("environment %q", env)
	}
}

// TestFilesStayInFolder starts a node whose service has made a link out of its data folder.
func TestFilesStayInFolder(t *testing.T) {
	t.Parallel()
	system, node := open(t, "node: {command: x, files: {link/a: text}}\nwrite: {request: PUT /}\nread_all: {request: GET /}\n", "10.0.0.1")
	outside := t.TempDir()
	if err := os.Symlink(outside, filepath.Join(node.Dir, "link")); err != nil {
		t.Fatal(err)
	}
	cmd := system.Command(node)
	if files, err := os.ReadDir(outside); err != nil || len(files) > 0 || cmd.Err == nil {
		t.Errorf("files %v outside, errors %v and %v", files, cmd.Err, err)
	}
}
