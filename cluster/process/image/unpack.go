package image

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"golang.org/x/sys/unix"

	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/linux/subid"
)

// Names with which a layer removes files of earlier layers.
const (
	whiteout       = ".wh."
	opaqueWhiteout = ".wh..wh..opq"
)

type budget struct{ bytes, entries int64 }

// unpacker applies layers to a folder, one by one. Links lead where they would in the container, so never out of the folder.
type unpacker struct {
	root       string
	left       budget
	skipsLinks bool
	owners     subid.Owners
	written    map[string]bool // by the current layer, with their parents; its whiteouts spare them
}

func newUnpacker(root string, limit budget) (*unpacker, error) {
	return &unpacker{root: root, left: limit, owners: subid.Owners{}}, makeDirs(root)
}

// makeDirs is os.MkdirAll without the umask.
func makeDirs(dir string) error {
	if _, err := os.Lstat(dir); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return cmp.Or(makeDirs(filepath.Dir(dir)), os.Mkdir(dir, 0o755), os.Chmod(dir, 0o755))
}

// applyVerified checks the digest again, because the file may have been in the cache for long.
func (u *unpacker) applyVerified(ctx context.Context, path string, digest v1.Hash) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	hash := sha256.New()
	if err := u.apply(ctx, io.TeeReader(file, hash)); err != nil {
		return err
	}
	_, err = io.Copy(hash, file)
	return cmp.Or(err, verify(hash.Sum(nil), digest))
}

func (u *unpacker) apply(ctx context.Context, layer io.Reader) error {
	u.written = map[string]bool{u.root: true}
	for archive := tar.NewReader(layer); ctx.Err() == nil; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if u.left.bytes, u.left.entries = u.left.bytes-max(h.Size, 0), u.left.entries-1; u.left.bytes < 0 || u.left.entries < 0 {
			return tooLarge()
		}
		if err := u.add(h, archive); err != nil {
			return fmt.Errorf("unpack %.200q: %w", h.Name, err)
		}
	}
	return context.Cause(ctx)
}

// locate resolves the links in all elements of a name but the last.
func (u *unpacker) locate(name string) (string, error) {
	if name = filepath.Clean(strings.TrimLeft(name, "/")); !filepath.IsLocal(name) {
		return "", errors.New("it leads outside the image")
	}
	if len(name) > unix.PathMax {
		return "", unix.ENAMETOOLONG
	}
	parent, err := nodepath.InRoot(u.root, filepath.Dir(name))
	return filepath.Join(parent, filepath.Base(name)), err
}

func (u *unpacker) add(h *tar.Header, content io.Reader) error {
	path, err := u.locate(h.Name)
	if err != nil {
		return err
	}
	parent := filepath.Dir(path)
	switch hidden, isWhiteout := strings.CutPrefix(filepath.Base(path), whiteout); {
	case path == u.root:
		return nil
	case filepath.Base(path) == opaqueWhiteout:
		return u.removeOlderIn(parent)
	case isWhiteout && (hidden == "" || hidden == "." || hidden == ".."):
		return errors.New("the whiteout names no file")
	case isWhiteout:
		return u.removeOlder(filepath.Join(parent, hidden))
	}
	for above := path; !u.written[above]; above = filepath.Dir(above) {
		u.written[above] = true
	}
	if info, err := os.Lstat(path); err == nil && info.IsDir() && h.Typeflag == tar.TypeDir {
		return u.setAttributes(path, h)
	}
	if err := cmp.Or(makeDirs(parent), u.remove(path)); err != nil {
		return err
	}
	return u.create(path, h, content)
}

func (u *unpacker) create(path string, h *tar.Header, content io.Reader) (err error) {
	switch kind := h.Typeflag; {
	case kind == tar.TypeDir:
		err = os.Mkdir(path, 0o700)
	case kind == tar.TypeReg || kind == tar.TypeGNUSparse:
		err = writeFile(path, content)
	case u.skipsLinks:
		return nil
	case kind == tar.TypeSymlink:
		err = os.Symlink(h.Linkname, path)
	case kind == tar.TypeFifo:
		err = unix.Mkfifo(path, 0o600)
	case kind == tar.TypeLink:
		target, err := u.locate(h.Linkname)
		if err != nil {
			return err
		}
		if owner, ok := u.owners[target]; ok { // a later layer may remove the target
			u.owners[path] = owner
		}
		return os.Link(target, path)
	default: // a device would be one of the host
		return nil
	}
	if err != nil {
		return err
	}
	return u.setAttributes(path, h)
}

func writeFile(path string, content io.Reader) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return cmp.Or(err, file.Close())
}

// setAttributes gives all files to the user, unless that is root.
func (u *unpacker) setAttributes(path string, h *tar.Header) error {
	info, err := os.Lstat(path) // the mode in a header may claim another type
	if err != nil {
		return err
	}
	mode := info.Mode().Type() | h.FileInfo().Mode()&^os.ModeType
	owner := subid.Owner{UID: h.Uid, GID: h.Gid, Mode: mode, Capabilities: h.PAXRecords["SCHILY.xattr."+subid.CapabilitiesAttribute]}
	if os.Geteuid() != 0 {
		u.owners[path] = owner
		const unchanged = -1
		owner = subid.Owner{UID: unchanged, GID: unchanged, Mode: mode}
		if mode.IsDir() {
			owner.Mode |= 0o700
		}
	}
	if err := owner.Apply(path); err != nil || h.Typeflag == tar.TypeSymlink {
		return err
	}
	return os.Chtimes(path, h.ModTime, h.ModTime)
}

// remove also drops the owners below a path, because a link may take its place.
func (u *unpacker) remove(root string) error {
	_ = filepath.WalkDir(root, func(path string, _ os.DirEntry, _ error) error { // RemoveAll reports errors
		delete(u.owners, path)
		return nil
	})
	return os.RemoveAll(root)
}

func (u *unpacker) removeOlder(path string) error {
	if u.written[path] {
		return u.removeOlderIn(path)
	}
	return u.remove(path)
}

func (u *unpacker) removeOlderIn(dir string) error {
	if info, _ := os.Lstat(dir); info == nil || !info.IsDir() {
		return nil
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		err = cmp.Or(err, u.removeOlder(filepath.Join(dir, e.Name())))
	}
	return err
}
