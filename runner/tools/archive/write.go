package archive

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"time"
)

// Write writes the archive as a compressed tar file with one folder. It names no user.
func (a *Archive) Write(w io.Writer, now time.Time) error {
	compressed := gzip.NewWriter(w)
	out := tar.NewWriter(compressed)
	for _, e := range a.Entries {
		header := &tar.Header{Name: path.Join(a.Name, e.Name), Mode: int64(e.mode.Perm()), Size: e.Size, ModTime: now.Truncate(time.Second)}
		switch {
		case e.mode.IsDir():
			header.Typeflag = tar.TypeDir
		case e.link != "":
			header.Typeflag = tar.TypeSymlink
			header.Linkname = e.link
		}
		if err := e.write(out, compressed, header); err != nil {
			return fmt.Errorf("pack %s: %w", e.Name, err)
		}
	}
	return errors.Join(out.Close(), compressed.Close())
}

// write takes the writer of the archive, and the stream below it.
func (e Entry) write(out *tar.Writer, stream io.Writer, header *tar.Header) error {
	var content io.ReaderAt = bytes.NewReader(e.content)
	if e.source != "" {
		file, err := os.OpenInRoot(e.root, e.source)
		if err != nil {
			return err
		}
		defer file.Close()
		content = file
	}
	if e.extents != nil {
		if err := out.Flush(); err != nil { // it pads the previous file
			return err
		}
		return writeSparse(stream, *header, e.extents, content)
	}
	if err := out.WriteHeader(header); err != nil {
		return err
	}
	_, err := io.CopyN(out, io.NewSectionReader(content, 0, e.Size), e.Size)
	return err
}
