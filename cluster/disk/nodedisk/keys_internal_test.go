package nodedisk

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/metrics/history"
)

func TestKeysMarkTheirFiles(t *testing.T) {
	dir := t.TempDir()
	zeros := strings.Repeat("\x00", 3*sampleSize)
	for name, content := range map[string]string{"journal": zeros + "c7-w42", "1.wal": "chaos-c7.42" + zeros, "2.wal": "", "hits": zeros} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	files := []history.UnsyncedFile{{File: "journal"}, {File: "2.wal"}, {File: "hits"}}
	findKeys(dir).mark(files)
	for _, file := range files {
		if file.HasKeys != (file.File != "hits") {
			t.Errorf("%s has keys: %v", file.File, file.HasKeys)
		}
	}
}
