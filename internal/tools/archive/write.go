package archive

import (
	"archive/tar"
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
		err := out.WriteHeader(header)
		if err == nil {
			err = e.writeContent(out)
		}
		if err != nil {
			return fmt.Errorf("pack %s: %w", e.Name, err)
		}
	}
	return errors.Join(out.Close(), compressed.Close())
}

func (e Entry) writeContent(out io.Writer) error {
	if e.source == "" {
		_, err := out.Write(e.content)
		return err
	}
	file, err := os.OpenInRoot(e.root, e.source)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.CopyN(out, file, e.Size)
	return err
}
