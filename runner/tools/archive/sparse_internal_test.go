package archive

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestSparseFilesStaySparse(t *testing.T) {
	const size = 32 << 20
	run := t.TempDir()
	data := filepath.Join(run, "node-data", "c1")
	written := map[string][]int64{"empty": nil, "head": {0}, "tail": {size - 1}, strings.Repeat("ü", 90): {5000, size / 2}}
	for name, offsets := range written {
		os.MkdirAll(data, 0o700)
		file, err := os.Create(filepath.Join(data, name))
		err = errors.Join(err, file.Truncate(size))
		for _, offset := range offsets {
			file.WriteAt([]byte("row"), offset)
		}
		if err := errors.Join(err, file.Close(), os.WriteFile(file.Name()+".dense", []byte("x"), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	a := &Archive{Name: "bug"}
	var packed bytes.Buffer
	if err := errors.Join(a.addData(run, "c1"), a.Write(&packed, time.Now())); err != nil {
		t.Fatal(err)
	}
	unpack := exec.Command("sh", "-c", "tar -xz && diff -r node-data/c1 bug/node-data")
	unpack.Dir = run
	unpack.Stdin = &packed
	if output, err := unpack.CombinedOutput(); err != nil || len(output) > 0 {
		t.Fatalf("%v: %s", err, output)
	}
	for name := range written {
		var got syscall.Stat_t
		if err := syscall.Stat(filepath.Join(run, "bug", "node-data", name), &got); err != nil || got.Blocks*512 > size/4 {
			t.Errorf("%s takes %d blocks: %v", name, got.Blocks, err)
		}
	}
}
