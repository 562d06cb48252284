package filetree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// Revert makes a folder equal to an earlier Copy of it again, and writes only what differs. It compares contents, because a store to a
// mapping need not change the time of a file. No process may use the folder meanwhile.
func Revert(ctx context.Context, saved, dir string) error {
	const blockSize = 64 << 10
	r := reverter{wanted: make([]byte, blockSize), found: make([]byte, blockSize)}
	return r.folder(ctx, saved, dir)
}

type reverter struct{ wanted, found []byte }

func (r reverter) folder(ctx context.Context, saved, dir string) error {
	wanted, wantedErr := os.ReadDir(saved)
	found, foundErr := os.ReadDir(dir)
	if err := errors.Join(wantedErr, foundErr); err != nil {
		return err
	}
	missing := map[string]fs.FileMode{}
	for _, entry := range wanted {
		missing[entry.Name()] = entry.Type()
	}
	for _, entry := range found {
		from := filepath.Join(saved, entry.Name())
		to := filepath.Join(dir, entry.Name())
		kind, isWanted := missing[entry.Name()]
		var err error
		if isWanted && kind == entry.Type() && (kind.IsDir() || kind.IsRegular()) {
			delete(missing, entry.Name())
			err = r.entry(ctx, from, to)
		} else {
			err = Remove(to)
		}
		if err != nil {
			return err
		}
	}
	return copyEntries(ctx, saved, missing, dir)
}

func copyEntries(ctx context.Context, saved string, names map[string]fs.FileMode, dir string) error {
	if len(names) == 0 {
		return nil
	}
	cmd := exec.CommandContext(ctx, "cp", "-a", "--")
	cmd.Dir = saved
	for name := range names {
		cmd.Args = append(cmd.Args, name)
	}
	cmd.Args = append(cmd.Args, dir)
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("copy from %s: %w: %.200s", saved, err, output)
	}
	return nil
}

func (r reverter) entry(ctx context.Context, from, to string) error {
	wanted, err := os.Lstat(from)
	if err != nil {
		return err
	}
	if wanted.IsDir() {
		err = r.folder(ctx, from, to)
	} else {
		err = r.file(from, to, wanted.Size())
	}
	if err != nil {
		return err
	}
	found, err := os.Lstat(to)
	if err != nil || found.Mode() == wanted.Mode() && found.ModTime().Equal(wanted.ModTime()) {
		return err
	}
	owner := wanted.Sys().(*syscall.Stat_t)
	return errors.Join(os.Lchown(to, int(owner.Uid), int(owner.Gid)), os.Chmod(to, wanted.Mode()), os.Chtimes(to, wanted.ModTime(), wanted.ModTime()))
}

func (r reverter) file(from, to string, size int64) (err error) {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrPermission) && os.Chmod(to, 0o600) == nil { // entry restores the mode
		target, err = os.OpenFile(to, os.O_RDWR, 0)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, target.Close()) }()
	for offset := int64(0); offset < size; offset += int64(len(r.wanted)) {
		wanted, err := source.ReadAt(r.wanted, offset)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		found, _ := target.ReadAt(r.found[:wanted], offset) // what cannot be read is written
		if bytes.Equal(r.wanted[:wanted], r.found[:found]) {
			continue
		}
		if _, err := target.WriteAt(r.wanted[:wanted], offset); err != nil {
			return err
		}
	}
	if end, err := target.Seek(0, io.SeekEnd); err != nil || end == size {
		return err
	}
	return target.Truncate(size)
}
