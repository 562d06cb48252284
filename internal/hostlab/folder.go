package hostlab

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/agent/filetree"
)

// A description may be in a folder with much else, such as a home. Above these limits, only the files that commands name are copied.
const (
	maxFolderBytes = 32 << 20
	maxFolderFiles = 2000
)

var errTooLarge = fmt.Errorf("it has more than %d files or %d MiB", maxFolderFiles, maxFolderBytes>>20)

// ship copies the folder of a description to the host if one of the names is in it, and returns its path there. Otherwise it returns
// the folder as it is: the name then means something that only the host has.
func (h *host) ship(ctx context.Context, folder string, names ...string) (string, error) {
	i := slices.IndexFunc(names, func(name string) bool { return exists(folder + name) })
	if i < 0 || !filepath.IsLocal("."+names[i]) {
		return folder, nil
	}
	copyName := fmt.Sprintf("files-%.4x", sha256.Sum256([]byte(folder)))
	h.mu.Lock()
	defer h.mu.Unlock()
	upload := h.Upload(ctx)
	for _, part := range []string{".", filepath.Clean("." + names[i])} { // scripts need the files beside them
		path := filepath.Join(folder, part)
		if h.shipped[path] {
			continue
		}
		files, err := listFiles(folder, part)
		if errors.Is(err, errTooLarge) && part == "." && names[i] != "" {
			continue
		}
		for _, file := range files {
			if err == nil && !h.shipped[filepath.Join(folder, file)] {
				err = addFile(upload, filepath.Join(folder, file), filepath.Join(copyName, file))
			}
		}
		if err := cmp.Or(err, upload.Flush()); err != nil {
			return "", fmt.Errorf("copy %s to host %s: %w", path, h.Name, err)
		}
		for _, file := range files {
			h.shipped[filepath.Join(folder, file)] = true
		}
	}
	return filepath.Join(h.WorkDir, copyName), nil
}

// exists also accepts a pattern, such as a class path with *.
func exists(path string) bool {
	if _, err := os.Stat(path); err == nil {
		return true
	}
	matches, _ := filepath.Glob(path)
	return len(matches) > 0
}

// listFiles returns a part of a folder. Unless they are that part, it leaves out hidden files, keys for SSH and stored campaigns.
func listFiles(folder, part string) (files []string, err error) {
	size := int64(0)
	err = fs.WalkDir(os.DirFS(folder), part, func(path string, entry fs.DirEntry, err error) error {
		info, statErr := os.Stat(filepath.Join(folder, path))
		switch {
		case err != nil || statErr != nil:
			return nil //nolint:nilerr // a command that needs the file says so
		case path == part:
		case entry.IsDir() && (strings.HasPrefix(entry.Name(), ".") || exists(filepath.Join(folder, path, "campaign.json"))):
			return fs.SkipDir
		case entry.IsDir():
		case strings.HasPrefix(entry.Name(), ".") || !info.Mode().IsRegular() || isUnreadableOrKey(filepath.Join(folder, path)):
			return nil
		default:
			size += info.Size()
		}
		if files = append(files, path); len(files) > maxFolderFiles || size > maxFolderBytes {
			return errTooLarge
		}
		return nil
	})
	return files, err
}

func isUnreadableOrKey(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return true
	}
	defer file.Close()
	start, _ := io.ReadAll(io.LimitReader(file, 64))
	return bytes.HasPrefix(start, []byte("-----BEGIN OPENSSH PRIVATE KEY"))
}

// addFile follows links. The copy belongs to root, and the node may run as another user, so all may read it.
func addFile(upload *filetree.Packer, path, name string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if info.IsDir() {
		return upload.Add(filetree.Piece{Name: name, Mode: fs.ModeDir | 0o755})
	}
	return upload.AddContent(name, info.Mode().Perm()|0o444|info.Mode()&0o100>>6*0o11, file)
}
