package campaign

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOutputFolderIsLocked(t *testing.T) {
	t.Parallel()
	out := filepath.Join(t.TempDir(), "a", "runs")
	first, err := CreateFolder(filepath.Join(out, "one"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = CreateFolder(filepath.Join(out, "two"))
	wantRefusal(t, err, true, fmt.Sprintf("process %d is running one there", os.Getpid()))
	if _, err := os.Stat(filepath.Join(out, "two")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a refused campaign left a folder: %v", err)
	}
	if err := first.Release(); err != nil {
		t.Fatal(err)
	}
	_, err = CreateFolder(filepath.Join(out, "one"))
	wantRefusal(t, err, false, "already exists")
	second, err := CreateFolder(filepath.Join(out, "two"))
	if err != nil {
		t.Fatalf("after the lock was released: %v", err)
	}
	if err := second.Release(); err != nil {
		t.Fatal(err)
	}
}

func TestOutputFolderMustBeWritable(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := CreateFolder(filepath.Join(file, "runs", "one"))
	wantRefusal(t, err, false, "cannot write to")
}

func wantRefusal(t *testing.T, err error, isLocked bool, words string) {
	t.Helper()
	var f *FolderError
	if !errors.As(err, &f) || f.IsLocked != isLocked || !strings.Contains(err.Error(), words) {
		t.Errorf("got %v, want a *FolderError with IsLocked %v and %q", err, isLocked, words)
	}
}
