package simdisk

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/simdisk/drive"
)

// mkfsProgram creates the file systems.
const mkfsProgram = "mkfs.ext4"

// size is the capacity of a disk in bytes. It takes only as much memory as was written.
const size = 8 << 30

// format returns a file in memory with an empty file system. Its tables and its journal come before all data.
func format(ctx context.Context) (*os.File, error) {
	fd, err := unix.MemfdCreate("disk", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("allocate memory: %w", err)
	}
	memory := os.NewFile(uintptr(fd), "disk")
	if err := memory.Truncate(size); err != nil {
		return nil, errors.Join(err, memory.Close())
	}
	// Only the journal's header and one inode table are written, which takes milliseconds.
	mkfs := exec.CommandContext(ctx, mkfsProgram, "-q", "-F", "-b", fmt.Sprint(drive.BlockSize), "-m", "0", "-N", "65536", "-J", "size=16",
		"-O", "^resize_inode,sparse_super2,flex_bg,metadata_csum",
		"-E", "lazy_itable_init=1,lazy_journal_init=1,nodiscard,num_backup_sb=0,packed_meta_blocks=1", "/proc/self/fd/3")
	mkfs.ExtraFiles = []*os.File{memory}
	if output, err := mkfs.CombinedOutput(); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w: %s", mkfsProgram, err, strings.TrimSpace(string(output))), memory.Close())
	}
	return memory, nil
}

// emptyImage returns the blocks of an empty file system.
func emptyImage(ctx context.Context) (drive.Layout, drive.Blocks, error) {
	memory, err := format(ctx)
	if err != nil {
		return drive.Layout{}, nil, err
	}
	defer memory.Close()
	blocks, block := drive.Blocks{}, make([]byte, drive.BlockSize)
	for at := int64(0); ; at += drive.BlockSize {
		if at, err = memory.Seek(at, unix.SEEK_DATA); errors.Is(err, unix.ENXIO) {
			return readLayout(blocks[0]), blocks, nil
		}
		if err == nil {
			_, err = memory.ReadAt(block, at)
		}
		if err != nil {
			return drive.Layout{}, nil, fmt.Errorf("read the new file system: %w", err)
		}
		blocks.Put(at/drive.BlockSize, block)
	}
}

// readLayout reads the copy of the journal's only extent in the superblock (s_jnl_blocks).
func readLayout(first []byte) drive.Layout {
	const superblock, journalInode, extentHeader = 1024, 0x10c, 12
	extent := first[superblock+journalInode+extentHeader:]
	start, length := int64(binary.LittleEndian.Uint32(extent[8:])), int64(binary.LittleEndian.Uint16(extent[4:]))
	return drive.Layout{Size: size, JournalStart: start, JournalEnd: start + length}
}
