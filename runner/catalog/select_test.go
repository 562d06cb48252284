package catalog_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster/system"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
)

func resolve(s runner.Selection) (system.Kind, error) {
	r, err := catalog.Extend(catalog.Builtin(), runner.Campaign{Selection: s})
	if err != nil {
		return system.Kind{}, err
	}
	return r.System(s.System)
}

func TestSelect(t *testing.T) {
	t.Parallel()
	for _, name := range catalog.Builtin().SystemNames() {
		selection, err := catalog.Select(name)
		if err != nil {
			t.Fatal(err)
		}
		s, err := resolve(selection)
		if err != nil || s.Name != name {
			t.Fatalf("%s: system %+v, error %v", name, s, err)
		}
		settings, err := runner.SystemSettings(s, nil)
		if err != nil || s.Open(system.Options{Program: "x", Timeout: time.Second, Settings: settings}) == nil {
			t.Errorf("%s does not open with its defaults: %v", name, err)
		}
	}
	if s, err := resolve(runner.Selection{}); err != nil || s.Name != "ai-memory" {
		t.Errorf("the zero selection is %s, error %v, want ai-memory", s.Name, err)
	}
}

func TestSelectExplainsMistakes(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "kv.yaml")
	if err := os.WriteFile(file, []byte("node: {comand: x}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"etdc":         "did you mean etcd?",
		"mysql":        "path of a .yaml file",
		"missing.yaml": "missing.yaml",
		file:           "kv.yaml: line 1, column 8: unknown key",
	} {
		selection, err := catalog.Select(name)
		if err == nil {
			_, err = resolve(selection)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want one with %q", name, err, want)
		}
	}
}
