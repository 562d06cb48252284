package keepdata_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/internal/files/keepdata"
)

func TestCopyIsPrivateBoundedAndFollowsNoLink(t *testing.T) {
	work, outside := t.TempDir(), t.TempDir()
	node, to := filepath.Join(work, "node0"), filepath.Join(work, "kept")
	err := errors.Join(
		os.MkdirAll(node+"/wal", 0o755), os.WriteFile(node+"/wal/1", []byte("row\x00"), 0o644), os.WriteFile(outside+"/key", []byte("secret"), 0o600),
		os.Symlink(outside, node+"/link"), os.Symlink(outside, work+"/node1"),
		os.WriteFile(node+"/sparse", []byte("head"), 0o644), os.Truncate(node+"/sparse", 4*keepdata.MaxBytes),
		os.WriteFile(node+"/large", bytes.Repeat([]byte{1}, keepdata.MaxBytes), 0o644),
	)
	if err := errors.Join(err, keepdata.Copy([]string{node, work + "/node1"}, to)); err != nil {
		t.Fatal(err)
	}
	var names []string
	err = filepath.WalkDir(to, func(path string, entry fs.DirEntry, err error) error {
		info, _ := entry.Info()
		if info.Mode()&fs.ModeSymlink == 0 && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has the mode %v", path, info.Mode())
		}
		names = append(names, strings.TrimPrefix(path, to))
		return err
	})
	if got := strings.Join(names, " "); err != nil || got != " /LEFT-OUT.txt /node0 /node0/link /node0/sparse /node0/wal /node0/wal/1" {
		t.Errorf("got %s, %v", got, err)
	}
	row, _ := os.ReadFile(to + "/node0/wal/1")
	leftOut, _ := os.ReadFile(filepath.Join(to, keepdata.LeftOutFile))
	sparse, err := os.Stat(to + "/node0/sparse")
	if err != nil || sparse.Size() != 4*keepdata.MaxBytes || string(row) != "row\x00" || !strings.HasPrefix(string(leftOut), `"node0/large": beyond the limit`) {
		t.Errorf("got the row %q, the list %q, and %v", row, leftOut, err)
	}
}
