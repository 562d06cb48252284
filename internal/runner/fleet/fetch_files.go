package fleet

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// fetch provides the files of a campaign, and returns their paths on this host by those on the coordinator.
func (s *store) fetch(ctx context.Context, files []file, dir, executable string) (map[string]string, error) {
	paths := map[string]string{}
	for i, f := range files {
		// An installed program may need the files beside it, as PostgreSQL does.
		if !f.IsFolder && isInstalled(f.Path) && f.equals(f.Path) {
			paths[f.Path] = f.Path
			continue
		}
		if !f.IsFolder && filepath.Base(f.Path) == filepath.Base(executable) && f.equals(executable) {
			paths[f.Path] = executable
			continue
		}
		folder := filepath.Join(dir, fmt.Sprintf("f%d", i))
		if paths[f.Path] = folder; !f.IsFolder {
			paths[f.Path] = filepath.Join(folder, filepath.Base(f.Path)) // a program may depend on its name
		}
		if err := f.unpack(s.get(ctx, f.Object), folder); err != nil {
			return nil, fmt.Errorf("fetch %s: %w", f.Path, err)
		}
	}
	return paths, nil
}

func (f file) equals(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() != f.Size {
		return false
	}
	content, err := os.Open(path)
	if err != nil {
		return false
	}
	defer content.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, content)
	return err == nil && bytes.Equal(hash.Sum(nil), f.SHA256)
}

// unpack writes a program or an archive into a new folder, and nowhere else.
func (f file) unpack(content io.Reader, folder string) error {
	if err := os.Mkdir(folder, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // each file is closed with a check
	if !f.IsFolder {
		return writeFile(root, filepath.Base(f.Path), 0o755, content)
	}
	for archive := tar.NewReader(content); err == nil; {
		var h *tar.Header
		switch h, err = archive.Next(); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
		case h.Typeflag == tar.TypeDir:
			err = root.Mkdir(h.Name, 0o755)
		case h.Typeflag == tar.TypeSymlink:
			err = root.Symlink(h.Linkname, h.Name)
		default:
			if err = writeFile(root, h.Name, h.FileInfo().Mode().Perm(), archive); err == nil {
				err = root.Chtimes(h.Name, h.ModTime, h.ModTime) // Python and make compare times
			}
		}
	}
	return err
}

func writeFile(root *os.Root, name string, mode fs.FileMode, content io.Reader) error {
	out, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, content)
	return errors.Join(err, out.Close())
}
