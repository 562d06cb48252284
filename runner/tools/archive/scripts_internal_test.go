package archive

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/runner"
	"chaosctl/runner/campaign"
)

const declared = "s3cr3t-of-the-test"

func newArchive(t *testing.T, description string, files map[string]string) *Archive {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	a := &Archive{}
	if _, err := (&scripts{archive: a}).add(filepath.Join(dir, "it.yaml"), description, nil); err != nil {
		t.Fatal(err)
	}
	plan := &campaign.Plan{Plan: &runner.Plan{}}
	plan.Secrets = map[string]string{"token": declared}
	a.redaction = newRedaction(plan, a.Entries, a.private)
	a.redactEntries()
	return a
}

// pack returns the contents of the files that a description brings along, and the names of those that are left out.
func pack(t *testing.T, description string, files map[string]string) (packed map[string]string, leftOut []string) {
	t.Helper()
	a := newArchive(t, description, files)
	packed = map[string]string{}
	for _, e := range a.Entries {
		if e.IsFile() {
			packed[e.Name] = string(e.content)
		}
	}
	for _, left := range a.LeftOut {
		leftOut = append(leftOut, left.Name)
	}
	return packed, slices.Sorted(slices.Values(leftOut))
}

func TestScriptsBringTheirModules(t *testing.T) {
	packed, leftOut := pack(t, "command: python3 -m app ./conf", map[string]string{
		"app/__main__.py": "from .store import wal", "app/store/__init__.py": "", "app/store/wal.py": "from . import codec",
		"app/store/codec.py": "", "app/store/unused.py": "", "conf/a.txt": "", "conf/.hidden": "", "notes.txt": "",
	})
	want := []string{"app/__main__.py", "app/store/__init__.py", "app/store/codec.py", "app/store/wal.py", "conf/a.txt", "it.yaml"}
	if got := slices.Sorted(maps.Keys(packed)); !slices.Equal(got, want) || !slices.Equal(leftOut, []string{"conf/.hidden"}) {
		t.Errorf("packed %q, and left out %q", got, leftOut)
	}
}

func TestNoFormOfASecretIsPacked(t *testing.T) {
	const key = `-----BEGIN PRIVATE KEY-----\nMIIEvQIBADANBg\n-----END PRIVATE KEY-----`
	packed, leftOut := pack(t, "command: serve ./conf", map[string]string{
		"conf/account.json": `{"id": "` + key + `"}`, "conf/tls.py": `pem = "` + key + `"`, "conf/server.key.bak": "MIIE",
		"conf/db.xml": "<db><password>Tr0ub4dor</password></db>", "conf/wide.txt": strings.Join(strings.Split(declared, ""), "\x00"),
		"conf/" + declared: "",
	})
	want := []string{"conf/[redacted]", "conf/account.json", "conf/server.key.bak", "conf/wide.txt"}
	if !slices.Equal(leftOut, want) || packed["conf/tls.py"] != `pem = "REDACTED"` || packed["conf/db.xml"] != "<db><password>REDACTED</password></db>" {
		t.Errorf("packed %q, and left out %q", packed, leftOut)
	}
}

func TestToolsBringTheirManifests(t *testing.T) {
	packed, _ := pack(t, "command: npm start", map[string]string{
		"package.json": `{"scripts": {"start": "node src/server.js"}}`, "package-lock.json": `{"node_modules/pg": {}}`,
		"src/server.js": "", "node_modules/pg/index.js": "", "Cargo.toml": "",
	})
	if got := slices.Sorted(maps.Keys(packed)); !slices.Equal(got, []string{"it.yaml", "package-lock.json", "package.json", "src/server.js"}) {
		t.Errorf("packed %q", got)
	}
}
