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

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/filetree"
)

// A description may be in a folder with much else, such as a home. Above these limits, only the files that commands name are copied.
const (
	maxFolderBytes = 32 << 20
	maxFolderFiles = 2000
)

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
		if err := h.shipped[path]; err != nil && (part == named || !errors.Is(err, filetree.ErrTooLarge)) {
			if !errors.Is(err, filetree.ErrTooLarge) {
				delete(h.shipped, path) // it may have been interrupted
			}
			return "", fmt.Errorf("copy %s to host %s: %w", path, h.Name, err)
		}
	}
	return filepath.Join(h.WorkDir, copyName), nil
}

// copyPart copies the files that the host does not have yet; mu is held.
func (h *host) copyPart(ctx context.Context, folder, part, copyName string) error {
	files, err := h.listFiles(folder, part)
	upload := h.Upload(ctx)
	if err == nil {
		err = upload.Add(filetree.Piece{Name: copyName, Mode: fs.ModeDir | 0o750, Group: nodesGroup})
	}
	for _, file := range files {
		if _, isTried := h.shipped[filepath.Join(folder, file)]; err == nil && !isTried && file != "." {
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

// listFiles returns a part of a folder, even a hidden one, and the selected entries below it.
func (h *host) listFiles(folder, part string) ([]string, error) {
	path := filepath.Join(folder, part)
	info, err := os.Stat(path)
	if err != nil {
		return nil, nil //nolint:nilerr // the name may be a shell pattern; a command that lacks a file reports it
	}
	files := []string{part}
	if !info.IsDir() {
		return files, nil
	}
	entries, _, err := filetree.Selection{MaxBytes: maxFolderBytes, MaxEntries: maxFolderFiles, Stat: statReadable, Secrets: h.secrets}.List(folder, part)
	for _, e := range entries {
		files = append(files, e.Name)
	}
	return files, err
}

// statReadable follows links to files, and leaves out other links and all that cannot be read.
func statReadable(path, _ string) (fs.FileInfo, error) {
	info, err := os.Stat(path)
	if target, _ := os.Readlink(path); err != nil || target != "" && info.IsDir() || unix.Access(path, unix.R_OK) != nil {
		return nil, nil //nolint:nilerr // a command that needs the file says so
	}
	return info, nil
}

// addFile follows links. The copy belongs to root, and the node may run as another user, so all may read it who can enter the
// copy of the folder.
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
	return upload.AddContent(filetree.Piece{Name: name, Mode: info.Mode().Perm() | 0o444 | info.Mode()&0o100>>6*0o11}, file)
}
