//go:build e2e

package e2e_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestApplicationStartsAsOnALaptop(t *testing.T) {
	t.Parallel()
	const credential = "Zq8x7Lm2Vt9Rk4Wp6Yb3"
	u := slices.Max(users())
	w := newWorkspace(t, u)
	if err := os.CopyFS(w.dir, os.DirFS("testdata/laptop")); err != nil {
		t.Fatal(err)
	}
	run := func(status int, command string, texts ...string) {
		t.Helper()
		r := w.run(t, u, strings.Fields(command)...)
		r.wantStatus(t, status)
		wantPrinted(t, r, texts...)
	}
	run(2, "check-system app.yaml", "line 3, column 46: roles.web.env_file", "no such file")

	w.writeText(t, "settings", "export REDIS_HOST=localhost\r\nREPLACED=no\r\nMAILER="+credential+"\r\n")
	run(0, "check-system app.yaml")
	run(0, "run --system app.yaml --id a --cycles 1 --writes 40 --fault drop_acks(request=SADD*,count=1,for=2s)")
	run(4, "run --system app.yaml --lab plain --cycles 1 --fault kill", "REDIS_HOST names localhost")
	isRedacted := false
	err := filepath.WalkDir(filepath.Join(w.dir, "runs"), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		text := string(fileContent(t, path))
		isRedacted = isRedacted || strings.Contains(text, "my key is [redacted]")
		if strings.Contains(text, credential) {
			t.Errorf("%s has the credential", path)
		}
		return nil
	})
	if err != nil || !isRedacted {
		t.Errorf("no log is redacted: %v", err)
	}

	if err := os.Remove(filepath.Join(w.dir, "settings")); err != nil {
		t.Fatal(err)
	}
	run(0, "show runs/a --cycle 1")
	run(4, "replay runs/a --cycle 1", "roles.web.env_file")
}
