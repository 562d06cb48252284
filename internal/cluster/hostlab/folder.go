package hostlab

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/input/textfile"

	"chaosctl/internal/sys/filetree"
)

// A description may be in a folder with much else, such as a home. Above these limits, only the files that commands name are copied.
const (
	maxFolderBytes = 32 << 20
	maxFolderFiles = 2000
)

var errTooLarge = fmt.Errorf("it has more than %d files or %d MiB", maxFolderFiles, maxFolderBytes>>20)

// ship copies the folder of a description to the host if one of the names is in it, and returns its path there. Otherwise it returns
// the folder as it is: the name then means something of the host, also if this machine gets such a file later.
func (h *host) ship(ctx context.Context, folder string, names ...string) (string, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	i := slices.IndexFunc(names, func(name string) bool {
		path := folder + name
		h.absent[path] = h.absent[path] || !exists(path) || !filepath.IsLocal("."+name) || filepath.Clean(path) == "/tmp"
		return !h.absent[path]
	})
	if i < 0 {
		return folder, nil
	}
	copyName := fmt.Sprintf("files-%.4x", sha256.Sum256([]byte(folder)))
	named := filepath.Clean("." + names[i])
	for _, part := range []string{".", named} { // scripts need the files beside them
		path := filepath.Join(folder, part)
		if _, isTried := h.shipped[path]; !isTried {
			h.shipped[path] = h.copyPart(ctx, folder, part, copyName)
		}
		if err := h.shipped[path]; err != nil && (part == named || !errors.Is(err, errTooLarge)) {
			if !errors.Is(err, errTooLarge) {
				delete(h.shipped, path) // it may have been interrupted
			}
			return "", fmt.Errorf("copy %s to host %s: %w", path, h.Name, err)
		}
	}
	return filepath.Join(h.WorkDir, copyName), nil
}

// copyPart copies the files that the host does not have yet; mu is held.
func (h *host) copyPart(ctx context.Context, folder, part, copyName string) error {
	files, err := listFiles(folder, part)
	upload := h.Upload(ctx)
	for _, file := range files {
		if _, isTried := h.shipped[filepath.Join(folder, file)]; err == nil && !isTried {
			err = addFile(upload, filepath.Join(folder, file), filepath.Join(copyName, file))
		}
	}
	if err := cmp.Or(err, upload.Flush()); err != nil {
		return err
	}
	for _, file := range files {
		h.shipped[filepath.Join(folder, file)] = nil
	}
	return nil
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
	return unix.Access(path, unix.R_OK) != nil || textfile.HasPrivateKey(path)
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
