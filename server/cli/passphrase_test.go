package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPassphraseIsRefused(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "passphrase")
	if err := os.WriteFile(file, []byte("swordfish\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		config    string
		env, args []string
	}{
		"flag":          {args: []string{"--db-passphrase-file", file}},
		"variable":      {env: []string{"AI_MEMORY_DB_PASSPHRASE=swordfish"}},
		"setting":       {config: `db_passphrase = "swordfish"`},
		"file variable": {env: []string{"AI_MEMORY_DB_PASSPHRASE_FILE=" + file}},
		"invalid file":  {config: "db_passphrase = swordfish"},
		"table":         {config: "[encryption]\nkey = \"swordfish\""},
	} {
		for _, args := range [][]string{{"store", "-T", "t", "-c", "c"}, {"serve", "--port", "0"}, {"mcp"}} {
			db := filepath.Join(t.TempDir(), "m.db")
			cmd := commandWithConfig(t, test.config, append(append(args, "--db", db), test.args...)...)
			cmd.Env = append(cmd.Env, test.env...)
			out, _ := cmd.CombinedOutput()
			if text := string(out); cmd.ProcessState.ExitCode() != 1 || !strings.Contains(text, "cannot encrypt") || strings.Contains(text, "swordfish") {
				t.Errorf("%s, %s: %s: %s", name, args[0], cmd.ProcessState, text)
			}
			if _, err := os.Stat(db); err == nil {
				t.Errorf("%s, %s: the database was created", name, args[0])
			}
		}
	}
}
