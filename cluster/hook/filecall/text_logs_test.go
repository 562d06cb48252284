package filecall

import (
	"os"
	"path/filepath"
	"testing"
)

func TestTextLogsAreNoData(t *testing.T) {
	const text, binary = "2030-01-01 started\n", "\x00\x01key"
	dir := t.TempDir()
	for _, c := range []struct {
		name, content   string
		isSynced, isLog bool
	}{
		{"server.log", text, false, true}, {"app.log.1", text, false, true}, {"LOG", text, false, true}, {"new.log", "", false, true},
		{"synced.log", text, true, false}, {"segment.log", binary, false, false}, {"wal.log", text, false, false},
		{"log", text, false, false}, {"000003.log", text, false, false}, {"rows.jsonl", text, false, false},
	} {
		path := filepath.Join(dir, c.name)
		if err := os.WriteFile(path, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		var logs TextLogs
		if c.isSynced {
			logs.Synced(dir, path)
		}
		if got := logs.Contains(dir, path); got != c.isLog {
			t.Errorf("%s is a text log: %v, want %v", c.name, got, c.isLog)
		}
	}
}
