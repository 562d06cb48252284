package disk

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func writeFiles(t *testing.T, files map[string]string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for name, content := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestPatternsSelectFiles(t *testing.T) {
	dir := writeFiles(t, map[string]string{"wal/1.wal": "x", "snap/db": "x", "empty.wal": "", "reserved.wal": "\x00\x00", "server.log": "started\n"})
	for pattern, want := range map[string][]string{
		recentFiles: {"snap/db", "wal/1.wal"}, "*.wal": {"wal/1.wal"}, "snap/*": {"snap/db"}, "*.log": {"server.log"}, "other": nil,
	} {
		if got, err := dataFiles(dir, pattern); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v; want %q", pattern, got, err, want)
		}
	}
}

func TestPathInAContainerSelectsFiles(t *testing.T) {
	dir := writeFiles(t, map[string]string{"oci-named-v/wal/1": "x", "oci-named-v/snap/1": "x"})
	if got, err := dataFiles(dir, "/data/wal/*"); err != nil || !slices.Equal(got, []string{"oci-named-v/wal/1"}) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestDamageHitsUsedBytes(t *testing.T) {
	const start, record = 40 * blockSize, "a record"
	content := slices.Concat(make([]byte, start), []byte(record), make([]byte, 1<<20))
	for mode, isRight := range map[string]func(got []byte, offset int) bool{
		flip: func(got []byte, offset int) bool {
			changed := got[offset] ^ content[offset]
			got[offset] = content[offset]
			return changed != 0 && changed&(changed-1) == 0 && bytes.Equal(got, content)
		},
		truncate: func(got []byte, offset int) bool { return bytes.Equal(got, content[:offset]) },
		zero:     func(got []byte, _ int) bool { return bytes.Equal(got, make([]byte, len(content))) },
	} {
		path := filepath.Join(writeFiles(t, map[string]string{"data": string(content)}), "data")
		offset, err := damageFile(path, mode, rand.New(rand.NewPCG(1, 2)))
		got, _ := os.ReadFile(path)
		if err != nil || offset < start || offset >= int64(start+len(record)) || !isRight(got, int(offset)) {
			t.Errorf("%s: wrong damage at %d, %v", mode, offset, err)
		}
	}
}
