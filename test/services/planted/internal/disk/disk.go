// Package disk provides records with checksums and atomic replacement of files.
package disk

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

const headerSize = 8

// Frame puts a length and a checksum before a record, which must not be empty.
func Frame(record []byte) []byte {
	header := binary.BigEndian.AppendUint32(nil, uint32(len(record)))
	header = binary.BigEndian.AppendUint32(header, crc32.ChecksumIEEE(record))
	return append(header, record...)
}

// Records returns the intact records at the start of data, and whether other bytes follow.
func Records(data []byte) (records [][]byte, torn bool) {
	for len(data) >= headerSize {
		end := headerSize + int(binary.BigEndian.Uint32(data))
		if end <= headerSize || end > len(data) {
			break
		}
		record := data[headerSize:end]
		if crc32.ChecksumIEEE(record) != binary.BigEndian.Uint32(data[4:]) {
			break
		}
		records = append(records, record)
		data = data[end:]
	}
	return records, len(data) > 0
}

// Read returns the contents of a file, or nil if it does not exist.
func Read(path string) ([]byte, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return data, err
}

// open waits while the process has no free descriptor.
func open(path string, flags int) (*os.File, error) {
	for {
		file, err := os.OpenFile(path, flags, 0o600)
		if !errors.Is(err, syscall.EMFILE) {
			return file, err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// SyncDir makes the entries of a directory durable.
func SyncDir(path string) error {
	dir, err := open(path, os.O_RDONLY)
	if err != nil {
		return err
	}
	err = dir.Sync()
	return errors.Join(err, dir.Close())
}

// Replace writes a temporary file, syncs it if asked to, and renames it durably to path.
func Replace(path string, data []byte, sync bool) error {
	temporary := path + ".tmp"
	file, err := open(temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if err == nil && sync {
		err = file.Sync()
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	if err := os.Rename(temporary, path); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// RestartLog closes old, if any, replaces the log by data, and opens it for appending.
// Recovery must do this too: after a failed sync, readable records may not be on the disk.
func RestartLog(old *os.File, path string, data []byte) (*os.File, error) {
	if old != nil {
		if err := old.Close(); err != nil {
			return nil, err
		}
	}
	if err := Replace(path, data, true); err != nil {
		return nil, err
	}
	return open(path, os.O_WRONLY|os.O_APPEND)
}
