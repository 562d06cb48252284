package usage

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// holder starts a process that has some files open, and returns its id.
func holder(t *testing.T, paths ...string) int {
	t.Helper()
	cmd := exec.Command("cat")
	for _, path := range paths {
		file, err := os.OpenFile(path, os.O_CREATE|os.O_RDONLY, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { file.Close() })
		cmd.ExtraFiles = append(cmd.ExtraFiles, file)
	}
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stdin.Close()
		cmd.Wait()
	})
	stdin.Write([]byte{0}) // once it echoes, it has closed its libraries
	stdout.Read(make([]byte, 1))
	return cmd.Process.Pid
}

func TestPooledFiles(t *testing.T) {
	dir := t.TempDir()
	a, b, deleted := filepath.Join(dir, "a"), filepath.Join(dir, "b"), filepath.Join(dir, "deleted")
	pool := []int{holder(t, a, b), holder(t, a, b), holder(t, a)}
	leaker := holder(t, a, a, a, deleted, os.DevNull)
	os.Remove(deleted)
	past, future := time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	if got := PooledFiles(pool, past); got != 3 {
		t.Errorf("a pool with new files has %d, want all but the first of each file", got)
	}
	if got := PooledFiles([]int{leaker}, past); got != 0 {
		t.Errorf("a leak of new files has %d", got)
	}
	for _, born := range openFiles(leaker) {
		if born.IsZero() {
			return // the file system does not know when a file was created
		}
	}
	if got := PooledFiles(pool, future); got != 5 {
		t.Errorf("a pool with old files has %d, want all", got)
	}
	if got := PooledFiles([]int{leaker}, future); got != 1 {
		t.Errorf("a leak of an old file has %d, want only its first descriptor", got)
	}
}
