package describe_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/describe"
)

func TestWordThatBecomesAPathGetsAWarning(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	for _, name := range []string{"shop", "app.py"} {
		if err := os.WriteFile(filepath.Join(folder, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for text, want := range map[string]string{
		"node: {command: './shop --database shop {{.Ports.a}}'}":             `node.command: the argument "shop"`,
		"roles: {db: {setup: 'createdb {{.Vars.db}}'}}":                      `roles.db.setup.command: the argument "shop"`,
		"write: {command: python3 app.py --name app.py}":                     `the argument "app.py"`,
		"node: {command: 'shop ./shop app.py --db=shop shop{{.Key}} other'}": "[]",
		"node: {image: db, command: db shop, setup: createdb shop}":          "[]",
	} {
		if got := fmt.Sprint(describe.PathWarnings(text, folder, map[string]string{"db": "shop"})); !strings.Contains(got, want) {
			t.Errorf("%s: warnings %s, want %s", text, got, want)
		}
	}
}
