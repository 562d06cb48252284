package simdisk_test

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/test/support/needs"
)

const block = drive.BlockSize

// newLog creates a file of blocks that are written and synced once, so that later writes change no metadata.
func newLog(t testing.TB, dir string, blocks, flags int) *os.File {
	t.Helper()
	path := filepath.Join(dir, "log")
	must(t, os.WriteFile(path, make([]byte, blocks*block), 0o600))
	file, err := os.OpenFile(path, os.O_RDWR|flags, 0)
	must(t, err)
	t.Cleanup(func() { _ = file.Close() })
	must(t, file.Sync())
	return file
}

// filled returns memory that suits O_DIRECT.
func filled(t testing.TB, size int, with byte) []byte {
	t.Helper()
	memory, err := unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	must(t, err)
	t.Cleanup(func() { _ = unix.Munmap(memory) })
	copy(memory, bytes.Repeat([]byte{with}, size))
	return memory
}

func contents(t *testing.T, dir string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(dir, "log"))
	must(t, err)
	return data
}

func TestDirectWritesNeedAFlush(t *testing.T) {
	disk, dir := newDisk(t)
	survivors := func(tear drive.Tear) []byte {
		log := newLog(t, dir, 16, unix.O_DIRECT)
		must(t, unix.Syncfs(int(log.Fd()))) // or the kernel may write the file's metadata back later, which the drive would count too
		_, err := log.WriteAt(filled(t, 16*block, 'x'), 0)
		must(t, err)
		loss, left := cutPower(t, disk, tear), contents(t, dir)
		if kept := bytes.Count(left, []byte("x")) / 512; loss != (drive.Loss{Kept: kept, Lost: 128 - kept}) {
			t.Errorf("%d of 128 sectors are left, but the drive reports %+v", kept, loss)
		}
		return left
	}
	if left := survivors(drive.Tear{}); bytes.Contains(left, []byte("x")) {
		t.Error("a write has survived without a flush")
	}
	torn := survivors(drive.Tear{IsTorn: true, Seed: 1})
	if first := bytes.Count(torn[:block], []byte("x")); first == 0 || first == block {
		t.Errorf("the first block is not torn: it has %d new bytes", first)
	}
	if !bytes.Equal(torn, survivors(drive.Tear{IsTorn: true, Seed: 1})) || bytes.Equal(torn, survivors(drive.Tear{IsTorn: true, Seed: 2})) {
		t.Error("the seed does not choose the sectors")
	}
}

func TestKernelForgetsAFailedWrite(t *testing.T) {
	disk, dir := newDisk(t)
	file := newLog(t, dir, 2, 0)
	remove, err := disk.Apply(drive.Rule{Operation: drive.Write, First: 1, Count: 1, Errno: unix.EIO})
	must(t, err)
	for i, want := range []error{unix.EIO, nil} {
		_, err := file.WriteAt(filled(t, block, 'x'), int64(i*block))
		must(t, err)
		if err := file.Sync(); !errors.Is(err, want) {
			t.Fatalf("sync %d: got %v, want %v", i, err, want)
		}
	}
	if hits, err := remove(); err != nil || hits.Seen != 2 || hits.Affected != 1 || disk.HasAborted() {
		t.Errorf("got %+v, %v; aborted: %v", hits, err, disk.HasAborted())
	}
	cutPower(t, disk, drive.Tear{})
	if want := slices.Concat(make([]byte, block), filled(t, block, 'x')); !bytes.Equal(contents(t, dir), want) {
		t.Error("the file does not have exactly the second write")
	}
}

// A service that writes its data again after a failed sync is correct, also where the file had no blocks before.
func TestWriteThatIsRepeatedAfterAnErrorSurvives(t *testing.T) {
	needSoundKernel(t)
	for name, reserved := range map[string]int64{"append": 0, "fallocate": 8 * block} {
		t.Run(name, func(t *testing.T) {
			disk, dir := newDisk(t)
			file := newLog(t, dir, 0, 0)
			if reserved > 0 {
				must(t, errors.Join(unix.Fallocate(int(file.Fd()), 0, 0, reserved), file.Sync()))
			}
			remove, err := disk.Apply(drive.Rule{Operation: drive.Write, Errno: unix.EIO})
			must(t, err)
			_, err = file.WriteAt(filled(t, 2*block, 'x'), 0)
			if must(t, err); file.Sync() == nil {
				t.Fatal("the sync has not failed")
			}
			_, err = remove()
			must(t, err)
			_, err = file.WriteAt(filled(t, 2*block, 'y'), 0)
			must(t, errors.Join(err, file.Sync()))
			cutPower(t, disk, drive.Tear{})
			if got := bytes.Count(contents(t, dir), []byte("y")); got != 2*block {
				t.Errorf("%d of %d synced bytes are left", got, 2*block)
			}
		})
	}
}

func TestReadsFail(t *testing.T) {
	disk, dir := newDisk(t)
	file := newLog(t, dir, 1, 0)
	disk.DropCaches()
	remove, err := disk.Apply(drive.Rule{Operation: drive.Read, Errno: unix.EIO})
	must(t, err)
	if _, err := file.Read(make([]byte, 1)); !errors.Is(err, unix.EIO) {
		t.Errorf("got %v, want EIO", err)
	}
	if hits, err := remove(); err != nil || hits.Affected == 0 {
		t.Errorf("got %+v, %v", hits, err)
	}
	contents(t, dir)
}

func TestOneSyncIsOneOperation(t *testing.T) {
	disk, dir := newDisk(t)
	file := newLog(t, dir, 0, unix.O_DSYNC)
	remove, err := disk.Apply(drive.Rule{Operation: drive.Sync, First: 2, Count: 1, Delay: 30 * time.Millisecond})
	must(t, err)
	began := time.Now()
	for range 3 {
		_, err := file.Write(filled(t, block, 'x'))
		must(t, err)
	}
	if hits, err := remove(); err != nil || hits.Seen != 3 || hits.Affected != 1 || time.Since(began) < 30*time.Millisecond {
		t.Errorf("got %+v, %v after %v", hits, err, time.Since(began))
	}
}

func TestFillLeavesNoSpace(t *testing.T) {
	disk, dir := newDisk(t)
	filler, _, err := disk.Fill()
	must(t, err)
	write := func() error { return os.WriteFile(filepath.Join(dir, "more"), filled(t, 2*block, 'x'), 0o600) }
	if err := write(); !errors.Is(err, unix.ENOSPC) || disk.HasAborted() {
		t.Errorf("got %v, want ENOSPC; aborted: %v", err, disk.HasAborted())
	}
	must(t, errors.Join(filler.Close(), write()))
}

func TestRecordingHasTheStateBeforeEachFlush(t *testing.T) {
	disk, dir := newDisk(t)
	file := newLog(t, dir, 3, 0)
	end, err := disk.Record()
	must(t, err)
	for i := range 3 {
		_, err := file.WriteAt(filled(t, block, 'x'), int64(i*block))
		must(t, errors.Join(err, unix.Fdatasync(int(file.Fd()))))
	}
	recording, err := end()
	must(t, err)
	var written []int
	for flush := range recording.Flushes {
		image, _ := recording.Cut(flush, drive.Tear{})
		must(t, disk.Load(image))
		written = append(written, bytes.Count(contents(t, dir), []byte("x"))/block)
	}
	if !slices.Equal(written, []int{0, 1, 2, 3}) {
		t.Errorf("the crash points have %v blocks, want 0 to 3", written)
	}
}

func BenchmarkSyncedWrite(b *testing.B) {
	for name, step := range map[string]int64{"overwrite": 0, "append": block} {
		b.Run(name, func(b *testing.B) {
			_, dir := newDisk(b)
			file := newLog(b, dir, 1, 0)
			data, offset := filled(b, block, 'x'), int64(0)
			for b.Loop() {
				_, err := file.WriteAt(data, offset)
				must(b, errors.Join(err, unix.Fdatasync(int(file.Fd()))))
				offset += step
			}
		})
	}
}

func TestFileStaysReadableAfterAFailedAppend(t *testing.T) {
	needSoundKernel(t)
	disk, dir := newDisk(t)
	file := newLog(t, dir, 0, 0)
	remove, err := disk.Apply(drive.Rule{Operation: drive.Write, Errno: unix.EIO})
	must(t, err)
	_, err = file.Write(filled(t, 4*block, 'x'))
	if must(t, err); file.Sync() == nil {
		t.Fatal("the sync has not failed")
	}
	_, err = remove()
	must(t, err)
	if disk.DropCaches(); len(contents(t, dir)) != 4*block {
		t.Error("the file has lost its size")
	}
	_, err = file.Write(filled(t, block, 'y'))
	must(t, errors.Join(err, file.Sync()))
	if cutPower(t, disk, drive.Tear{}); !bytes.HasSuffix(contents(t, dir), filled(t, block, 'y')) {
		t.Error("the synced block is lost")
	}
}

// needSoundKernel skips a test on a kernel whose drives chaosctl does not fail. CI accepts no skipped test.
func needSoundKernel(t *testing.T) {
	t.Helper()
	needs.Disks(t)
	parent := t.TempDir()
	keeps, err := simdisk.KeepsSyncsAfterErrors(t.Context(), parent)
	must(t, errors.Join(err, os.Remove(parent))) // the proof must leave it empty
	if !keeps {
		t.Skip("needs a kernel that keeps synced data after an error")
	}
}

// With dioread_lock, a block belongs to a file even if its first write fails.
func TestFailedWriteExposesNoDeletedData(t *testing.T) {
	needSoundKernel(t)
	disk, dir := newDisk(t)
	for _, blocks := range []int{1, 3, 16, 64, 600} {
		old := filepath.Join(dir, "log")
		must(t, errors.Join(os.WriteFile(old, filled(t, blocks*block, 'o'), 0o600), disk.Sync()))
		must(t, errors.Join(os.Remove(old), disk.Sync()))
		awaitDiscard(t, disk, filled(t, block, 'o'))
		cutPower(t, disk, drive.Tear{}) // a new mount allocates from the start again
		file := newLog(t, dir, 0, 0)
		remove, err := disk.Apply(drive.Rule{Operation: drive.Write, Errno: unix.EIO})
		must(t, err)
		_, err = file.Write(filled(t, blocks*block, 'x'))
		must(t, err)
		if file.Sync() == nil {
			t.Fatal("the sync has not failed")
		}
		_, err = remove()
		must(t, errors.Join(err, file.Sync()))
		cutPower(t, disk, drive.Tear{})
		if exposed := bytes.Count(contents(t, dir), []byte("o")); exposed > 0 {
			t.Errorf("a file of %d blocks has %d bytes of a deleted one", blocks, exposed)
		}
	}
}

// awaitDiscard waits until no block of the drive has some content.
func awaitDiscard(t *testing.T, disk *simdisk.Disk, content []byte) {
	t.Helper()
	deadline := time.Now().Add(time.Minute)
	for range time.Tick(time.Millisecond) {
		end, err := disk.Record()
		must(t, err)
		recording, err := end()
		must(t, err)
		if !slices.ContainsFunc(slices.Collect(maps.Values(recording.Start)), func(b []byte) bool { return bytes.Equal(b, content) }) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal("the blocks of a deleted file stay on the drive")
		}
	}
}
