package sqlitefeed

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
)

// maxBytes limits a database, because each of its commits costs a reading.
const maxBytes = 64 << 20

// These are fixed by the file format of SQLite.
const (
	headerSize      = 100
	walHeaderSize   = 32
	frameHeaderSize = 24
)

// image is the content of a database, as one file without a WAL would have it. It is never changed.
type image []byte

// patch leads from one image to another. Its pages are numbered from 1.
type patch struct {
	size  int
	pages map[int][]byte
}

// readImage needs a writer that has the lock, and waits. A checkpoint may run meanwhile, but only copies pages that the WAL has too.
func readImage(path string) (image, error) {
	if info, err := os.Stat(path); err == nil && info.Size() > maxBytes {
		return nil, fmt.Errorf("it is too large to compare, with more than %d MiB", maxBytes>>20)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	wal, err := os.ReadFile(path + "-wal")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if committed := committedIn(wal); committed.size > 0 {
		return image(content).with(committed), nil
	}
	return content, nil
}

// committedIn returns the frames of a WAL up to its last commit. Those with other salts than its header are left from an earlier round.
func committedIn(wal []byte) patch {
	committed := patch{pages: map[int][]byte{}}
	if len(wal) < walHeaderSize {
		return committed
	}
	pageSize, salts := int(binary.BigEndian.Uint32(wal[8:])), wal[16:24]
	var open [][]byte
	for frame := range slices.Chunk(wal[walHeaderSize:], frameHeaderSize+pageSize) {
		if len(frame) < frameHeaderSize+pageSize || !bytes.Equal(frame[8:16], salts) {
			break
		}
		open = append(open, frame)
		if pagesAfterCommit := int(binary.BigEndian.Uint32(frame[4:])); pagesAfterCommit > 0 {
			committed.size = pagesAfterCommit * pageSize
			for _, own := range open {
				committed.pages[int(binary.BigEndian.Uint32(own))] = own[frameHeaderSize:]
			}
			open = nil
		}
	}
	return committed
}

func (i image) with(p patch) image {
	result := make(image, p.size)
	copy(result, i)
	for number, page := range p.pages {
		copy(result[min(p.size, (number-1)*len(page)):], page)
	}
	return result
}

func (i image) patchTo(other image) patch {
	p := patch{size: len(other), pages: map[int][]byte{}}
	if len(other) < headerSize {
		return p
	}
	pageSize := int(binary.BigEndian.Uint16(other[16:]))
	if pageSize <= 1 { // It stands for the largest one.
		pageSize = 1 << 16
	}
	for start := 0; start+pageSize <= len(other); start += pageSize {
		page := other[start : start+pageSize]
		if !bytes.HasPrefix(i[min(start, len(i)):], page) {
			p.pages[start/pageSize+1] = slices.Clone(page)
		}
	}
	return p
}
