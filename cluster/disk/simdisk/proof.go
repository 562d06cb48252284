package simdisk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/simdisk/drive"
)

// proofSize ends within a block, as most records of a log do.
const proofSize = drive.BlockSize + 100

// KeepsSyncsAfterErrors reports whether this kernel keeps data that a program writes again and syncs after a failed sync. It tries
// that on a simulated disk in a temporary folder within parent.
func KeepsSyncsAfterErrors(ctx context.Context, parent string) (keeps bool, err error) {
	dir, err := os.MkdirTemp(parent, "disk-proof-")
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, os.Remove(dir)) }()
	pool, err := NewPool(ctx)
	if err != nil {
		return false, err
	}
	defer pool.Close()
	disk, err := pool.Create(dir)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, disk.Close()) }()

	data := bytes.Repeat([]byte{'y'}, proofSize)
	reservations := map[string]int64{"appended": 0, "preallocated": 4 * drive.BlockSize}
	for name, reserved := range reservations {
		if isSynced, err := rewriteAfterError(disk, name, reserved, data); !isSynced {
			return false, err
		}
	}
	_, err = disk.Freeze(0, drive.Tear{})
	if err := errors.Join(err, disk.Thaw(), disk.Restore()); err != nil {
		return false, fmt.Errorf("cut the power: %w", err)
	}
	for name := range reservations {
		left, _ := os.ReadFile(filepath.Join(dir, name)) // a file that cannot be read is lost too
		if !bytes.HasPrefix(left, data) {
			return false, nil
		}
	}
	return true, nil
}

// rewriteAfterError creates a file whose first sync fails, and reports whether the data can then be written and synced.
func rewriteAfterError(disk *Disk, name string, reserved int64, data []byte) (isSynced bool, err error) {
	file, err := os.Create(filepath.Join(disk.dir, name))
	if err != nil {
		return false, err
	}
	defer file.Close()
	if reserved > 0 {
		err = unix.Fallocate(int(file.Fd()), 0, 0, reserved)
	}
	if err := errors.Join(err, file.Sync()); err != nil {
		return false, err
	}
	write := func(content []byte) bool {
		_, err := file.WriteAt(content, 0)
		return err == nil && file.Sync() == nil
	}
	remove, err := disk.Apply(drive.Rule{Operation: drive.Write, Errno: unix.EIO})
	if err != nil {
		return false, err
	}
	hidesError := write(bytes.Repeat([]byte{'x'}, len(data)))
	if _, err := remove(); err != nil {
		return false, err
	}
	return !hidesError && write(data), nil
}
