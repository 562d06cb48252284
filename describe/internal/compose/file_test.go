package compose_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/tools/txtar"

	"chaosctl/describe/internal/compose"
)

// Each project in testdata must load like the single plain file that compose-go's loader makes of it.
func TestAgreesWithComposeGo(t *testing.T) {
	archives, _ := filepath.Glob("testdata/*.txtar")
	if len(archives) == 0 {
		t.Fatal("testdata has no projects")
	}
	for _, path := range archives {
		t.Run(filepath.Base(path), func(t *testing.T) {
			archive, err := txtar.ParseFile(path)
			if err != nil {
				t.Fatal(err)
			}
			files := []string{".env", ""}
			for _, f := range archive.Files {
				files = append(files, f.Name, string(f.Data))
			}
			dir := folder(t, files...)
			roots, _ := filepath.Glob(filepath.Join(dir, "compose*.yaml"))
			want := loadSorted(t, dir, flatten(t, dir, roots))
			got := loadSorted(t, dir, roots...)
			equal(t, want.Name, got.Name)
			equal(t, want.Services, got.Services)
		})
	}
}

// flatten does what docker compose config does, and returns the path of the result.
func flatten(t *testing.T, dir string, files []string) string {
	t.Helper()
	variables, err := dotenv.Read(filepath.Join(dir, ".env"))
	if err != nil {
		t.Fatal(err)
	}
	details := types.ConfigDetails{WorkingDir: dir, ConfigFiles: types.ToConfigFiles(files), Environment: variables}
	project, err := loader.LoadWithContext(t.Context(), details, loader.WithDiscardEnvFiles, func(o *loader.Options) {
		o.SetProjectName(filepath.Base(dir), false)
	})
	if err != nil {
		t.Fatal(err)
	}
	text, err := project.MarshalYAML()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "flat.yaml")
	if err := os.WriteFile(path, text, 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func loadSorted(t *testing.T, dir string, files ...string) *compose.Project {
	t.Helper()
	p, err := compose.Load(compose.Options{Folder: dir, Files: files})
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(p.Services, func(a, b compose.Service) int { return strings.Compare(a.Name, b.Name) })
	return p
}

func TestEmptyDocumentsAndWindowsFiles(t *testing.T) {
	p := load(t, compose.Options{}, "---\ninclude: [sub/a.yaml]\n---\n# nothing\n---\nservices: {a: {command: [2020-01-02]}}\n---\n",
		"sub/a.yaml", "\ufeffservices:\r\n  a: {image: $OWN_IMAGE, environment: [A=1]}\r\n", "sub/.env", "\ufeffOWN_IMAGE=x\r\n")
	equal(t, "x", p.Service("a").Image)
	equal(t, []string{"2020-01-02"}, p.Service("a").Container.Cmd)
	equal(t, []string{"OWN_IMAGE"}, p.Variables)
}

// compose-go alone reads neither UTF-16 in an env file nor a relative env_file of a nested include.
func TestReferencedFilesAreDecoded(t *testing.T) {
	utf16 := func(text string) string {
		encoded, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
		return encoded
	}
	p := load(t, compose.Options{}, "include: [a$$b/a.yaml]",
		"a$b/a.yaml", "include: [{path: c/c.yaml, env_file: c.env}]\n---\n",
		"a$b/c.env", utf16("T_LINES=\"1\r\n2\"\r\n"),
		"a$b/c/c.yaml", utf16("services: {c: {extends: {file: ../base.yaml, service: base}}}\r\n"),
		"a$b/base.yaml", "\ufeffservices: {base: {image: x, command: [$T_LINES, 2020-01-02], volumes: ['./d:/d']}}\r\n")
	equal(t, []string{"1\n2", "2020-01-02"}, p.Service("c").Container.Cmd)
	equal(t, "a$b/d", p.Service("c").Container.Mounts[0].Source)
}

func TestScalarsKeepTheirValues(t *testing.T) {
	p := load(t, compose.Options{}, `
services:
  a: # a comment
    image: x
    init: ${NOT_SET_HERE}
    environment: {EMPTY: , NUMBER: "010"}
    command:
      - |2
          indented
        line
      - >
        folded
          more

        text
      # between
      - 'it''s: #1'
`)
	equal(t, []string{"  indented\nline\n", "folded\n  more\n\ntext\n", "it's: #1"}, p.Service("a").Container.Cmd)
	equal(t, []string{"NUMBER=010", "EMPTY"}, p.Service("a").Container.Env)
}

func TestVariablesWithoutDollarSigns(t *testing.T) {
	p := load(t, compose.Options{Values: map[string]string{"BARE": "1", "PIN": "4711", "UNUSED": "1"}},
		"services: {a: {image: x, environment: [BARE, OWN=1], secrets: [s]}}\nsecrets: {s: {environment: PIN}}")
	equal(t, []string{"BARE", "PIN"}, p.Variables)
}

func TestWarningsOfComposeGoAreMuted(t *testing.T) {
	var output strings.Builder
	logrus.SetOutput(&output)
	defer logrus.SetOutput(os.Stderr)
	load(t, compose.Options{}, "services: {a: {image: x, tty: yes, env_file: a.env}}\nnetworks: {n: {external: {name: old}}}", "a.env", "A=$NOT_SET_HERE")
	equal(t, "", output.String())
	logrus.Warn("of the program")
	equal(t, true, strings.Contains(output.String(), "of the program"))
}

func TestMistakesInFiles(t *testing.T) {
	var nested strings.Builder
	nested.WriteString("x-0: &a0 {a: b}\n")
	for i := range 30 {
		fmt.Fprintf(&nested, "x-%d: &a%[1]d {<<: [*a%d, *a%[2]d]}\n", i+1, i)
	}
	for _, c := range [][2]string{
		{"", "it is no Compose file"},
		{`{"openapi": "3.0.0", "info": {}, "paths": {}}`, "it is no Compose file, but an OpenAPI document"},
		{"apiVersion: v1\nkind: Pod\n---\napiVersion: v1\nkind: Service", "it is no Compose file, but a manifest"},
		{`{"name": "shop", "version": "1.0.0", "scripts": {}}`, "it is no Compose file"},
		{"language: go\nservices: [docker]", "it is no Compose file"},
		{"stages: [a]\ninclude: [{template: x.yml}]", "it is no Compose file"},
		{"service: {a: {image: x}}", `it needs the key services, and has "service"`},
		{"services: {a: {image: x}}\n---\n[1]", "compose.yaml: line 3: it is no Compose file"},
		{"services: {a: {image: x}}\n---\nservices: {a: {privileged: true}}", "compose.yaml:3:16: services.a.privileged"},
		{"services: {a: {image: x}, b: null}", "compose.yaml:1:27: services.b: it needs image"},
		{"services: {a: {extends: b}}", `compose.yaml: cannot extend service "a" in compose.yaml: service "b" not found`},
		{"services: {a: {extends: {file: compose.yaml, service: a}}}", "compose.yaml: Circular reference: a in "},
		{"include: [other.yaml]", "other.yaml:1:26: services.o.privileged"},
		{"include: [compose.yaml]", "form a cycle"},
		{"include: [large.yaml]", "large.yaml: the file"},
		{"include: other.yaml", "compose.yaml:1:1: include: it must be a list"},
		{"include: [{env_file: a}]", "needs a path"},
		{"include: [{path: other.yaml, envfile: a}]", "invalid keys: envfile"},
		{"include: [{path: other.yaml, env_file: none.env}]", "none.env"},
		{"include: ['oci://localhost/a']", "remote files are not supported"},
		{strings.Repeat("---\nname: a\n", 201), "more than 200 times"},
		{"x-a: &a {<<: *a}", "contains itself"},
		{"x-a: &a [{<<: *a}]", "contains itself"},
		{"x-a: &a a\nx-b: [" + strings.Repeat("*a,", 5002) + "]", "5000 uses of anchors"},
		{"x-a: " + strings.Repeat("[", 9000) + strings.Repeat("]", 9000), "compose.yaml: line 1: it nests more than 100 levels"},
		{"# a\n\nservices: {a: {image: x}}\nservices: {}", `compose.yaml: line 4: the key "services" is already defined at line 3`},
		{"include: [port.yaml]", "port.yaml: invalid containerPort: abc"},
		{"include: [{path: other.yaml, env_file: large.yaml}]", "large.yaml: the file"},
		{"services: {a: {extends: {file: port.yaml, service: p}}}", "port.yaml: invalid containerPort: abc"},
		{"services: {a: {extends: {file: large.yaml, service: b}}}", "large.yaml: the file"},
		{"services: {a: {extends: {file: 'https://localhost/a', service: b}}}", "remote files are not supported"},
		{nested.String(), "its aliases expand"},
	} {
		dir := folder(t, "compose.yaml", c[0], "other.yaml", "services: {o: {image: x, privileged: true}}",
			"port.yaml", "services: {p: {image: x, ports: [abc]}}", "large.yaml", strings.Repeat("#", 1<<20+1))
		if _, err := compose.Load(compose.Options{Folder: dir, Files: []string{"compose.yaml"}}); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%.80s: got %v, want %s", c[0], err, c[1])
		} else if n := strings.Count(err.Error(), "include:"); n > 1 {
			t.Errorf("%.80s: the error names include %d times", c[0], n)
		}
	}
}
