package durable

import (
	"bytes"
	"errors"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"chaosctl/metrics/history"
)

// sector is a part of a file as it was synced.
type sector struct {
	offset int64
	data   []byte
}

// restoreData takes the unsynced data from a file.
func (c *cutter) restoreData(n *inode, isWrittenBack bool) (err error) {
	before := n.stat()
	var file *os.File
	err = withAccess(func() (err error) {
		file, err = os.OpenFile(n.link(), os.O_WRONLY, 0)
		return err
	}, n)
	if errors.Is(err, os.ErrPermission) || errors.Is(err, unix.ETXTBSY) { // another user's file, or a program that runs elsewhere
		c.loss.Kept = append(c.loss.Kept, c.pathOf(n.id))
		return nil
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	if n.unsynced != nil && !isWrittenBack {
		if err := c.undoWrites(n, file, before); err != nil {
			return err
		}
	}
	var failed []sector
	size := n.stat().Size
	for number, page := range n.failed {
		failed = append(failed, changedSectors(n, number, page, size)...)
	}
	c.loss.SectorsLost += len(failed)
	if len(failed) > 0 {
		c.report(c.pathOf(n.id), history.FileSyncFailed, int64(len(failed))*sectorSize, before.Mtim)
	}
	return writeSectors(file, failed)
}

func (c *cutter) undoWrites(n *inode, file *os.File, before unix.Stat_t) error {
	u := n.unsynced
	path := c.pathOf(n.id)
	floor := min(u.floor, before.Size)
	size := u.size
	if c.keepsMetadata {
		size = floor
	}
	var lost []sector
	for _, number := range changedPages(n, allPages()) {
		lost = append(lost, changedSectors(n, number, u.pages[number], size)...)
	}
	isTorn := c.State == Torn && size == floor // a truncation that is lost takes the later writes with it
	if isTorn {
		lost = c.tearSectors(lost)
	}
	if c.State == WithOverwrites && size == floor {
		c.loss.SectorsKept += len(lost)
		lost = nil
	}
	c.loss.SectorsLost += len(lost)
	appended := before.Size - size
	keepsAppend := isTorn && c.random.IntN(2) == 0
	var err error
	switch {
	case size > floor:
		c.report(path, history.FileTruncated, 0, before.Mtim)
		err = file.Truncate(size)
	case appended > 0 && isTorn && c.TearsAppends:
		err = TearAppend(file, size, before.Size, c.Seed+uint64(len(c.loss.TornAppends)))
		c.loss.TornAppends = append(c.loss.TornAppends, path)
	case appended > 0 && !keepsAppend:
		c.report(path, history.FileWritten, appended, before.Mtim)
		c.loss.SectorsLost += sectorsIn(appended)
		err = file.Truncate(size)
	default:
		c.loss.SectorsKept += sectorsIn(appended)
		if len(lost) > 0 {
			c.report(path, history.FileOverwritten, int64(len(lost))*sectorSize, before.Mtim)
		}
	}
	return errors.Join(err, writeSectors(file, lost))
}

func sectorsIn(size int64) int { return int((size + sectorSize - 1) / sectorSize) }

// changedSectors returns the sectors of a page within a size that the file no longer has.
func changedSectors(n *inode, number int64, synced []byte, size int64) (changed []sector) {
	var old, current [pageSize]byte
	copy(old[:], synced)
	copy(current[:], n.readPage(number))
	length := min(pageSize, size-number*pageSize)
	for from := int64(0); from < length; from += sectorSize {
		to := min(length, from+sectorSize)
		if !bytes.Equal(old[from:to], current[from:to]) {
			changed = append(changed, sector{number*pageSize + from, old[from:to]})
		}
	}
	return changed
}

// tearSectors returns the sectors that are lost. Of several, at least one is lost and one survives, because other states have the rest.
func (c *cutter) tearSectors(changed []sector) (lost []sector) {
	count := c.random.IntN(len(changed) + 1)
	if len(changed) > 1 {
		count = 1 + c.random.IntN(len(changed)-1)
	}
	lost = slices.Clone(changed)
	c.random.Shuffle(len(lost), func(i, j int) { lost[i], lost[j] = lost[j], lost[i] })
	c.loss.SectorsKept += len(changed) - count
	return lost[:count]
}

func writeSectors(file *os.File, sectors []sector) error {
	for _, s := range sectors {
		if _, err := file.WriteAt(s.data, s.offset); err != nil {
			return err
		}
	}
	return nil
}
