// Package drive simulates drives with a volatile write cache. Each is a file of a FUSE file system, on which a loop device turns
// every flush into an fsync. So a drive sees each block, whichever way a program wrote it.
package drive

import (
	"bytes"
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Sizes in bytes. A drive writes a sector whole or not at all.
const (
	BlockSize  = 4096
	sectorSize = 512
)

// Blocks are contents by block number. An empty value stands for zeros. Values never change, so that maps can share them.
type Blocks map[int64][]byte

// Put stores a copy of a block.
func (b Blocks) Put(number int64, block []byte) {
	if bytes.Count(block, []byte{0}) == len(block) {
		b[number] = nil
	} else {
		b[number] = bytes.Clone(block)
	}
}

// Layout describes the ext4 file system on a drive.
type Layout struct {
	Size                     int64 // in bytes
	JournalStart, JournalEnd int64 // in blocks; the tables come before it
}

// Marks of the blocks in which ext4 describes files and directories (Documentation/filesystems/ext4).
const (
	extentMagic      = "\x0a\xf3"
	directoryTail    = "\x00\x00\x00\x00\x0c\x00\x00\xde" // before the checksum
	journalMagic     = 0xc03b3998
	journalCommit    = 2
	checksumSize     = 4
	journalTypeStart = 4
)

// lostAndFoundBlocks come just before the journal. Files use them, because that directory is removed.
const lostAndFoundBlocks = 4

// isData reports whether a block belongs to a file. ext4 stops when it cannot write one of the others.
func (l Layout) isData(number int64, block []byte) bool {
	isMetadata := len(block) == BlockSize &&
		(bytes.HasPrefix(block, []byte(extentMagic)) || bytes.HasSuffix(block[:BlockSize-checksumSize], []byte(directoryTail)))
	return !isMetadata && (number >= l.JournalEnd || number < l.JournalStart && number >= l.JournalStart-lostAndFoundBlocks)
}

// isCommit reports whether the blocks are only the end of a transaction of the journal.
func (l Layout) isCommit(cached Blocks) bool {
	for number, block := range cached {
		if number >= l.JournalEnd || len(block) != BlockSize ||
			binary.BigEndian.Uint32(block) != journalMagic || binary.BigEndian.Uint32(block[journalTypeStart:]) != journalCommit {
			return false
		}
	}
	return len(cached) == 1
}

// Tear says what becomes of the cached sectors in a power cut. With the zero value, all are lost.
type Tear struct {
	IsTorn bool
	Seed   uint64
}

// Loss counts the changed sectors that were in the cache at a power cut.
type Loss struct{ Kept, Lost int }

// apply writes the part of a cache that survives. The blocks of ext4 itself stay whole, because some kernels cannot mount a
// journal with half a commit block, which says nothing about the service.
func (t Tear) apply(l Layout, stored, cached Blocks) (loss Loss) {
	random := rand.New(rand.NewPCG(t.Seed, 0))
	for _, number := range slices.Sorted(maps.Keys(cached)) {
		var result, written [BlockSize]byte
		copy(result[:], stored[number])
		copy(written[:], cached[number])
		isData, survives := l.isData(number, cached[number]), false
		for at := 0; at < BlockSize; at += sectorSize {
			if isData || at == 0 {
				survives = t.IsTorn && random.IntN(2) == 0
			}
			switch sector := written[at : at+sectorSize]; {
			case bytes.Equal(sector, result[at:at+sectorSize]):
			case survives:
				copy(result[at:], sector)
				loss.Kept++
			default:
				loss.Lost++
			}
		}
		stored.Put(number, result[:])
	}
	return loss
}

// Flush is a request to empty the cache.
type Flush struct {
	At     time.Duration // on the clock of Now, before the drive answered
	Erased []int64       // the blocks that have become zeros since the flush before
	Cached Blocks
}

// Recording has everything that a drive has stored from some moment on.
type Recording struct {
	Layout  Layout
	Start   Blocks
	Flushes []Flush // the last one stands for the end of the recording, and was not requested
}

// Cut returns the contents after a power cut just before a flush, from 0.
func (r Recording) Cut(flush int, t Tear) (Blocks, Loss) {
	stored := Blocks{}
	maps.Copy(stored, r.Start)
	for i, f := range r.Flushes[:flush+1] {
		for _, number := range f.Erased {
			delete(stored, number)
		}
		if i < flush {
			maps.Copy(stored, f.Cached)
		}
	}
	return stored, t.apply(r.Layout, stored, r.Flushes[flush].Cached)
}

// IsCommit reports whether a flush only ends a transaction of the journal. The new lengths of files become durable with it.
func (r Recording) IsCommit(flush int) bool {
	return flush+1 < len(r.Flushes) && r.Layout.isCommit(r.Flushes[flush].Cached)
}

// Now returns the time on the monotonic clock, which all processes share.
func Now() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // Linux always has this clock
	return time.Duration(now.Nano())
}
