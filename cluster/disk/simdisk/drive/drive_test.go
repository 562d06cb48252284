package drive

import (
	"bytes"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestPartOfABlockKeepsTheRest(t *testing.T) {
	d := newDrive(Layout{}, Blocks{0: bytes.Repeat([]byte("a"), BlockSize)})
	d.write(BlockSize-sectorSize, bytes.Repeat([]byte("b"), 2*sectorSize))
	got := make([]byte, 4*sectorSize)
	d.read(BlockSize-2*sectorSize, got)
	if a, b := bytes.Count(got[:sectorSize], []byte("a")), bytes.Count(got[sectorSize:], []byte("b")); a != sectorSize || b != 2*sectorSize {
		t.Errorf("read %d old and %d new bytes", a, b)
	}
}

func TestFullCacheIsWrittenBack(t *testing.T) {
	d := newDrive(Layout{}, nil)
	d.write(0, []byte("first"))
	zeros := make([]byte, BlockSize)
	for number := range int64(maxCached) {
		d.write((number+1)*BlockSize, zeros)
	}
	if left, _ := d.freeze(0, Tear{}); len(d.cached) > maxCached || !bytes.HasPrefix(left[0], []byte("first")) {
		t.Errorf("the cache has %d blocks, and the first one is %.5q after a power cut", len(d.cached), left[0])
	}
}
