package fleet

import (
	"archive/tar"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"chaosctl/internal/files/filetree"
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
	found, err := filetree.DescribeFile(path)
	return err == nil && found.Hash == hex.EncodeToString(f.SHA256)
}

// unpack writes a program or an archive into a new folder, and nowhere else.
func (f file) unpack(content io.Reader, folder string) error {
	if err := os.Mkdir(folder, 0o755); err != nil {
		return err
	}
	out := filetree.Packer{Send: func(batch []filetree.Piece) error { return filetree.Unpack(folder, batch) }}
	if !f.IsFolder {
		return cmp.Or(out.AddContent(filetree.Piece{Name: filepath.Base(f.Path), Mode: 0o755}, content), out.Flush())
	}
	for archive := tar.NewReader(content); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return out.Flush()
		} else if err != nil {
			return err
		}
		piece := filetree.Piece{Name: h.Name, Mode: h.FileInfo().Mode(), Link: h.Linkname, Time: h.ModTime} // Python and make compare times
		if piece.Mode.IsDir() {
			piece.Mode |= 0o755
		}
		if err := out.AddContent(piece, archive); err != nil {
			return err
		}
	}
}
