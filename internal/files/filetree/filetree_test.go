package filetree_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"chaosctl/internal/files/filetree"
)

func TestSelection(t *testing.T) {
	t.Parallel()
	dir, text := t.TempDir(), &fstest.MapFile{Data: []byte("text")}
	key := &fstest.MapFile{Data: []byte("-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA\n-----END OPENSSH PRIVATE KEY-----\n")}
	tree := fstest.MapFS{"lib/a": text, ".env": text, ".venv/.cfg": text, ".venv/id": key, "tls": key, "run/chaos-report.jsonl": text}
	if err := errors.Join(os.CopyFS(dir, tree), syscall.Mkfifo(filepath.Join(dir, "pipe"), 0o600)); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		filetree.Selection
		want string // "" if it is too large
	}{
		"at the limits":    {filetree.Selection{MaxBytes: 4, MaxEntries: 2}, "lib lib/a"},
		"too many bytes":   {filetree.Selection{MaxBytes: 3, MaxEntries: 2}, ""},
		"too many entries": {filetree.Selection{MaxBytes: 4, MaxEntries: 1}, ""},
		"named": {
			filetree.Selection{MaxBytes: 999, MaxEntries: 9, IsNamed: func(base string) bool { return base == ".venv" || base == "tls" }},
			".venv .venv/.cfg lib lib/a tls",
		},
	} {
		test.Stat = func(path, _ string) (fs.FileInfo, error) { return os.Lstat(path) }
		entries, _, err := test.List(dir, ".")
		var names []string
		for _, e := range entries {
			names = append(names, e.Name)
		}
		if test.want == "" && !errors.Is(err, filetree.ErrTooLarge) || test.want != "" && (err != nil || strings.Join(names, " ") != test.want) {
			t.Errorf("%s: got %q and %v, want %q", name, names, err, test.want)
		}
	}
}

func TestAFileArrivesWithItsModeAndTime(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	out := filetree.Packer{Send: func(batch []filetree.Piece) error { return filetree.Unpack(dir, batch) }}
	file := filetree.Piece{Name: "a/b", Mode: 0o750, Time: time.Unix(1e9, 0)}
	for _, size := range []int{2*filetree.BatchSize + 1, filetree.BatchSize, 0} { // each replaces a longer one
		want := bytes.Repeat([]byte("abc"), size)[:size]
		err := errors.Join(out.AddContent(file, bytes.NewReader(want)), out.Flush())
		got, readErr := os.ReadFile(filepath.Join(dir, file.Name))
		info, statErr := os.Stat(filepath.Join(dir, file.Name))
		if err := errors.Join(err, readErr, statErr); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) || info.Mode() != file.Mode || !info.ModTime().Equal(file.Time) {
			t.Errorf("%d bytes arrive as %s", size, fs.FormatFileInfo(info))
		}
	}
}

func TestUnpackStaysInItsFolder(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"../escaped", "up/escaped"} {
		dir := t.TempDir()
		err := filetree.Unpack(filepath.Join(dir, "to"), []filetree.Piece{{Name: "up", Mode: fs.ModeSymlink, Link: ".."}, {Name: name}})
		if _, statErr := os.Stat(filepath.Join(dir, "escaped")); err == nil || statErr == nil {
			t.Errorf("%s: %v, %v", name, err, statErr)
		}
	}
}
