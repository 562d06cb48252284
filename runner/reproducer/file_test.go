package reproducer_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/runner/reproducer"
	"chaosctl/test/support/needs"
)

// firstVersion must stay readable.
const firstVersion = `reproducer: 1
signature: data loss
system:
  name: kv
  description: {path: chaos/kv.yaml}
settings:
  nodes: 3
  max_recovery: 0s
schedule: kill(node=primary)
cycles: 10
failed: 9
`

func write(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAnyTextSurvives(t *testing.T) {
	for _, text := range []string{"plain", "null", "true", "1.10", "a: b # c", "\x1b[31m\a\x00\n\t\"'\\ *x &y", "größe \u2028 \U0001F4A5", " - "} {
		want := reproducer.File{
			Version: 1, Title: text, Signature: metrics.Signature(text), Before: []string{text}, Schedule: text, Cycles: 2, Failed: 1,
			Weakened: true, Operation: text, Needs: []string{text},
			System:   reproducer.System{Name: "kv", Set: map[string]string{"mode": text, "empty": ""}},
			Settings: reproducer.Settings{MaxRecovery: new(time.Duration(0)), Rate: new(0.0), SettleTimeout: time.Minute, Threshold: 0.5},
			Path:     filepath.Join(t.TempDir(), reproducer.Name(failure.ID{Signature: metrics.Signature(text)})),
		}
		if err := want.Write(); err != nil {
			t.Fatal(err)
		}
		stored, _ := os.ReadFile(want.Path)
		got, err := reproducer.Read(want.Path)
		if diff := cmp.Diff(want, got, cmpopts.IgnoreUnexported(got)); err != nil || diff != "" || strings.ContainsRune(string(stored), 0x1b) {
			t.Errorf("%q: %v\n%s\n%q", text, err, diff, stored)
		}
	}
}

func TestDamageHasAPosition(t *testing.T) {
	path := filepath.Join(t.TempDir(), "r.yaml")
	if _, err := reproducer.Read(write(t, path, "\ufeff"+strings.ReplaceAll(firstVersion, "\n", "\r\n"))); err != nil {
		t.Error(err)
	}
	for _, test := range []struct{ old, damaged, want string }{
		{"nodes: 3", "nodes: three", "line 7, column 3: settings.nodes: it must be a whole number"},
		{"nodes: 3", "knots: 3", "line 7, column 3: settings.knots: unknown key"},
		{"  nodes", "\tnodes", "line 7, column "},
		{"failed: 9", "failed: 11", "line 11, column 1: failed"},
		{"reproducer: 1", "later: x\nreproducer: 2", "line 2, column 1: reproducer: this program reads version 1"},
		{"  name: kv\n", "", "line 3, column 1: system.name: the key is missing"},
		{"data loss", "*other", "line 2, column "},
		{"data loss", strings.Repeat("[", 1000), "nested deeper"},
	} {
		_, err := reproducer.Read(write(t, path, strings.Replace(firstVersion, test.old, test.damaged, 1)))
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%.20q: got %v, want %s", test.damaged, err, test.want)
		}
	}
	position := regexp.MustCompile(`line \d+, column \d+`)
	for length := range len(firstVersion) - 1 {
		if _, err := reproducer.Read(write(t, path, firstVersion[:length])); err == nil || !position.MatchString(err.Error()) {
			t.Errorf("the first %d bytes: got %v", length, err)
		}
	}
}

func TestReferenceSurvivesAMove(t *testing.T) {
	project, other := t.TempDir(), t.TempDir()
	description := write(t, filepath.Join(project, "chaos/kv.yaml"), "name: kv")
	r := reproducer.File{Path: filepath.Join(project, "runs/x/reproducers/r.yaml")}.Refer(description)
	if r.Path != "chaos/kv.yaml" {
		t.Errorf("got %+v", r)
	}
	t.Chdir(other)
	attached := reproducer.File{Path: filepath.Join(other, "r.yaml")}
	if path, isFound := attached.Locate(r); isFound {
		t.Errorf("found %s", path)
	}
	if path, _ := (reproducer.File{Path: filepath.Join(project, "regressions/r.yaml")}).Locate(r); path != description {
		t.Errorf("within the project: got %q", path)
	}
	fixed := write(t, filepath.Join(other, "kv.yaml"), "name: kv # fixed")
	if path, _ := attached.Locate(r); path != fixed {
		t.Errorf("beside a copy: got %q", path)
	}
}

func TestLocateIgnoresTheCopyOfAnotherUserInAPublicFolder(t *testing.T) {
	if !needs.IsRoot() {
		t.Skip("only root can give a file to another user")
	}
	const nobody = 65534
	public := t.TempDir()
	if err := os.Chmod(public, 0o777); err != nil {
		t.Fatal(err)
	}
	description := write(t, filepath.Join(public, "copied.yaml"), "name: kv")
	file := reproducer.File{Path: filepath.Join(public, "own/r.yaml")}
	r := file.Refer(description)
	if path, _ := file.Locate(r); path != description {
		t.Errorf("an own file: got %q", path)
	}
	if err := os.Chown(description, nobody, nobody); err != nil {
		t.Fatal(err)
	}
	if path, isFound := file.Locate(r); isFound {
		t.Errorf("found %s", path)
	}
}
