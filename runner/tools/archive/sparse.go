package archive

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

const tarBlock = 512

// extent is a part of a file that is no hole.
type extent struct{ offset, length int64 }

// extentsOf returns nil for a file without holes. Otherwise the last extent is empty, and marks the size.
func extentsOf(root *os.Root, name string, size int64) (all []extent) {
	file, err := root.Open(name)
	if err != nil {
		return nil // Archive.Write reports the error
	}
	defer file.Close()
	var stored int64
	for end := int64(0); end < size; {
		start, err := file.Seek(end, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) { // only a hole follows
			break
		}
		if err == nil {
			end, err = file.Seek(start, unix.SEEK_HOLE)
		}
		if err != nil || end > size {
			return nil
		}
		all = append(all, extent{start, end - start})
		stored += end - start
	}
	if stored == size {
		return nil
	}
	return append(all, extent{size, 0})
}

// writeSparse writes a file in GNU's sparse format 1.0, which archive/tar reads but does not write.
//
// PAX records have the real name and size. The content begins with the extents in decimal lines, and continues with their data. For
// 4096 bytes at the start of 1 MiB, those lines are 2, 0, 4096, 1048576 and 0.
func writeSparse(w io.Writer, header tar.Header, extents []extent, content io.ReaderAt) error {
	table := fmt.Appendf(nil, "%d\n", len(extents))
	var data []io.Reader
	var stored int64
	for _, e := range extents {
		table = fmt.Appendf(table, "%d\n%d\n", e.offset, e.length)
		data = append(data, io.NewSectionReader(content, e.offset, e.length))
		stored += e.length
	}
	table = append(table, padding(int64(len(table)))...)
	encoded, err := sparseHeader(header, int64(len(table))+stored)
	if err != nil {
		return err
	}
	if _, err := w.Write(append(encoded, table...)); err != nil {
		return err
	}
	if _, err := io.CopyN(w, io.MultiReader(data...), stored); err != nil {
		return err
	}
	_, err = w.Write(padding(stored))
	return err
}

func padding(size int64) []byte { return make([]byte, (tarBlock-size%tarBlock)%tarBlock) }

// sparseHeader gives the records a stand-in prefix, because archive/tar drops the real one. No clean path contains it, and no checksum
// covers the records.
func sparseHeader(header tar.Header, storedSize int64) ([]byte, error) {
	const prefix, standIn = "GNU.sparse.", "GNU//sparse"
	header.PAXRecords = map[string]string{
		standIn + "major":    "1",
		standIn + "minor":    "0",
		standIn + "name":     header.Name,
		standIn + "realsize": strconv.FormatInt(header.Size, 10),
	}
	header.Name = "GNUSparseFile.0/data" // for readers without the format; a long name would need a record that hides the real one
	header.Size = storedSize
	var encoded bytes.Buffer
	err := tar.NewWriter(&encoded).WriteHeader(&header)
	return bytes.ReplaceAll(encoded.Bytes(), []byte(standIn), []byte(prefix)), err
}
