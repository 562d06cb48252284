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
	"golang.org/x/tools/txtar"

	"chaosctl/cluster/custom/internal/compose"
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
		{"services: {a: {extends: b}}", "services.b: it must exist"},
		{"services: {a: {extends: {file: compose.yaml, service: a}}}", "form a cycle"},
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
		{nested.String(), "its aliases expand"},
	} {
		dir := folder(t, "compose.yaml", c[0], "other.yaml", "services: {o: {image: x, privileged: true}}", "large.yaml", strings.Repeat("#", 1<<20+1))
		if _, err := compose.Load(compose.Options{Folder: dir, Files: []string{"compose.yaml"}}); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%.80s: got %v, want %s", c[0], err, c[1])
		}
	}
}
