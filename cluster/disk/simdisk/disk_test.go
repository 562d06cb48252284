package simdisk_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/test/support/needs"
)

// writerEnv makes the test binary a writer. It contains a directory and a number of writes.
const writerEnv = "LOOPDISK_TEST_WRITER"

func TestMain(m *testing.M) {
	if p := simdisk.Program(); len(os.Args) > 1 && os.Args[1] == p.Name {
		fmt.Fprintln(os.Stderr, p.Main(context.Background(), nil, os.Stdin, os.Stdout))
		os.Exit(1)
	}
	if task := os.Getenv(writerEnv); task != "" {
		var dir string
		var count int
		_, err := fmt.Sscan(task, &count, &dir)
		if err == nil {
			err = write(dir, count)
		}
		fmt.Println(err)
		select {} // until it is killed
	}
	goleak.VerifyTestMain(m)
}

// write writes the numbers from 1 to count to two files. It syncs one of them after every second write, and the other one never.
func write(dir string, count int) error {
	synced, err := os.Create(filepath.Join(dir, "synced"))
	if err != nil {
		return err
	}
	unsynced, err := os.Create(filepath.Join(dir, "unsynced"))
	if err != nil {
		return err
	}
	for i := 1; i <= count; i++ {
		for _, file := range []*os.File{synced, unsynced} {
			if _, err := fmt.Fprintln(file, i); err != nil {
				return err
			}
		}
		if i%2 == 0 {
			if err := synced.Sync(); err != nil {
				return err
			}
		}
	}
	return nil
}

func newDisk(t testing.TB) (*simdisk.Disk, string) {
	t.Helper()
	needs.Disks(t)
	dir := filepath.Join(t.TempDir(), "data")
	must(t, os.Mkdir(dir, 0o755))
	pool, err := simdisk.NewPool(t.Context())
	must(t, err)
	t.Cleanup(pool.Close)
	disk, err := pool.Create(dir)
	must(t, err)
	t.Cleanup(func() { must(t, disk.Close()) })
	return disk, dir
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func cutPower(t *testing.T, disk *simdisk.Disk, tear drive.Tear) drive.Loss {
	t.Helper()
	loss, err := disk.Freeze(0, tear)
	must(t, errors.Join(err, disk.Thaw(), disk.Restore()))
	return loss
}

func TestPowerCutKeepsExactlyWhatWasSynced(t *testing.T) {
	disk, dir := newDisk(t)
	for count := range 20 {
		writer := exec.Command("/proc/self/exe")
		writer.Env = append(os.Environ(), fmt.Sprintf("%s=%d %s", writerEnv, count, dir))
		stdout, err := writer.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := writer.Start(); err != nil {
			t.Fatal(err)
		}
		result, err := bufio.NewReader(stdout).ReadString('\n')
		if err != nil || result != "<nil>\n" {
			t.Fatalf("the writer reported %q, %v", result, err)
		}
		if got := lines(t, dir, "synced"); got != count {
			t.Fatalf("%d lines before the power cut, want %d", got, count)
		}
		if err := writer.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_ = writer.Wait() // it was killed
		cutPower(t, disk, drive.Tear{})
		if got, want := lines(t, dir, "synced"), count-count%2; got != want {
			t.Errorf("%d of %d lines are left, want the %d that were synced", got, count, want)
		}
		if got := lines(t, dir, "unsynced"); got != 0 {
			t.Errorf("%d lines are left in the file that was never synced", got)
		}
		for _, name := range []string{"synced", "unsynced"} {
			if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// lines returns the number of lines of a file, which must be the numbers from 1, or 0 if there is no such file.
func lines(t *testing.T, dir, name string) int {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	count := 0
	for line := range strings.Lines(string(content)) {
		if count++; line != fmt.Sprintln(count) {
			t.Fatalf("line %d of %s is %q", count, name, line)
		}
	}
	return count
}

func TestCloseLeavesNothingBehind(t *testing.T) {
	disk, dir := newDisk(t)
	if err := os.WriteFile(filepath.Join(dir, "file"), []byte("content"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := disk.Close(); err != nil {
		t.Fatal(err)
	}
	files, err := os.ReadDir(filepath.Dir(dir))
	if err != nil {
		t.Fatal(err)
	}
	if len(files) != 1 {
		t.Errorf("%v are left next to the directory", files)
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 0 {
		t.Errorf("the directory has entries %v, error %v", entries, err)
	}
	if err := unix.Unmount(dir, 0); err == nil {
		t.Error("a file system is still mounted")
	}
}
