package simdisk_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/simdisk/drive"
)

func TestOnlyUnsyncedAppendsTear(t *testing.T) {
	disk, dir := newDisk(t)
	synced, unsynced := bytes.Repeat([]byte("s"), 700), bytes.Repeat([]byte("u"), 5000)
	for seed := range uint64(3) {
		file := newLog(t, dir, 0, 0)
		_, err := file.Write(synced)
		must(t, errors.Join(err, file.Sync()))
		_, err = file.Write(unsynced)
		must(t, err)
		tails := disk.Tails()
		cutPower(t, disk, drive.Tear{})
		torn, err := disk.AppendTorn(tails, seed)
		must(t, err)
		cutPower(t, disk, drive.Tear{}) // the torn file is durable
		rest, isKept := bytes.CutPrefix(contents(t, dir), synced)
		left := bytes.Count(rest, []byte("u"))
		if !isKept || left == 0 || left == len(unsynced) || len(bytes.Trim(rest, "u\x00")) > 0 || !slices.Equal(torn, []string{"log"}) {
			t.Errorf("seed %d: synced bytes kept: %v; %d of %d further bytes were written; torn: %q", seed, isKept, left, len(rest), torn)
		}
	}
}

func TestRuleOutlastsAPowerCut(t *testing.T) {
	disk, dir := newDisk(t)
	_, err := disk.Apply(drive.Rule{Operation: drive.Write, Errno: unix.EIO})
	must(t, err)
	resume := disk.Suspend()
	cutPower(t, disk, drive.Tear{})
	file := newLog(t, dir, 1, 0)
	resume()
	_, err = file.WriteString("x")
	if must(t, err); !errors.Is(file.Sync(), unix.EIO) {
		t.Error("the sync has not failed")
	}
}
