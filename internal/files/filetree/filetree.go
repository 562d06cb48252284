// Package filetree ships folders to hosts and workers. It selects the files that may travel, cuts them into batches of bounded size,
// and puts them together again. Unpacking follows no link out of its folder.
package filetree

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Piece is a folder, a link, a part of a file, or the removal of one of them.
type Piece struct {
	Name   string // within the root
	Mode   fs.FileMode
	Time   time.Time // modification time of a file; if zero, the file gets the time of unpacking
	Group  int       // above 0: the group of a folder
	Link   string
	Offset int64
	Data   []byte
	Hole   int64 // the size of a file whose content is left out
	Remove bool
}

// BatchSize is the number of bytes in a batch. Renewals of a lease must pass between two, also on a slow link.
const BatchSize = 256 << 10

// Packer collects pieces into batches.
type Packer struct {
	Send func([]Piece) error

	batch []Piece
	size  int
}

// Add adds one piece.
func (p *Packer) Add(piece Piece) error {
	p.batch, p.size = append(p.batch, piece), p.size+len(piece.Data)+len(piece.Name)
	if p.size < BatchSize {
		return nil
	}
	return p.Flush()
}

// Flush sends what is left.
func (p *Packer) Flush() error {
	batch := p.batch
	if p.batch, p.size = nil, 0; len(batch) == 0 {
		return nil
	}
	return p.Send(batch)
}

// AddContent adds a file.
func (p *Packer) AddContent(file Piece, content io.Reader) error {
	for offset := int64(0); ; offset += BatchSize {
		data, err := io.ReadAll(io.LimitReader(content, BatchSize))
		if err == nil {
			file.Offset, file.Data = offset, data
			err = p.Add(file)
		}
		if err != nil || len(data) < BatchSize {
			return err
		}
	}
}

// AddEntry adds an entry of a tree under a name. It leaves out sockets and devices.
func (p *Packer) AddEntry(tree fs.FS, path, name string, info fs.FileInfo) error {
	switch mode := info.Mode(); {
	case mode.IsDir():
		return p.Add(Piece{Name: name, Mode: mode})
	case mode&fs.ModeSymlink != 0:
		target, err := fs.ReadLink(tree, path)
		if err != nil {
			return err
		}
		return p.Add(Piece{Name: name, Mode: mode, Link: target})
	case !mode.IsRegular():
		return nil
	}
	file, err := tree.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(p.AddContent(Piece{Name: name, Mode: info.Mode()}, file), file.Close())
}

// Walk visits all entries of a tree, each folder before its content. It leaves out those that vanish meanwhile.
func Walk(tree fs.FS, visit func(path string, info fs.FileInfo) error) error {
	return fs.WalkDir(tree, ".", func(path string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		if err == nil {
			err = visit(path, info)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
}

// Unpack applies a batch to a folder, which it creates.
func Unpack(dir string, batch []Piece) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // its files are closed one by one
	for _, p := range batch {
		if err := p.apply(root); err != nil {
			return err
		}
	}
	return nil
}

func (p Piece) apply(root *os.Root) error {
	if p.Remove {
		return root.RemoveAll(p.Name)
	}
	if err := root.MkdirAll(filepath.Dir(p.Name), 0o755); err != nil {
		return err
	}
	switch {
	case p.Mode.IsDir():
		err := root.MkdirAll(p.Name, 0o700)
		if err == nil && p.Group > 0 {
			err = root.Chown(p.Name, -1, p.Group)
		}
		return errors.Join(err, root.Chmod(p.Name, p.Mode.Perm()|0o700))
	case p.Mode&fs.ModeSymlink != 0:
		return errors.Join(root.RemoveAll(p.Name), root.Symlink(p.Link, p.Name))
	}
	flags := os.O_WRONLY | os.O_CREATE
	if p.Offset == 0 {
		flags |= os.O_TRUNC
	}
	file, err := root.OpenFile(p.Name, flags, 0o600)
	if err != nil {
		return err
	}
	if _, err = file.WriteAt(p.Data, p.Offset); err == nil && p.Hole > 0 {
		err = file.Truncate(p.Hole)
	}
	return errors.Join(err, file.Chmod(p.Mode.Perm()|0o600), file.Close(), root.Chtimes(p.Name, p.Time, p.Time))
}

// DiskUsage sums up the space of all files in a folder. Files that vanish meanwhile do not count.
func DiskUsage(dir string) uint64 {
	total := int64(0)
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		var stat unix.Stat_t
		if err == nil && unix.Lstat(path, &stat) == nil {
			total += stat.Blocks * 512 // stat(2)
		}
		return nil
	})
	return uint64(total)
}

// File is a regular file with the hash of its content.
type File struct {
	Path, Hash string
	Size       int64
}

// DescribeFile reads a file of this host.
func DescribeFile(path string) (File, error) {
	opened, err := os.Open(path)
	if err != nil {
		return File{}, err
	}
	defer opened.Close()
	hash := sha256.New()
	size, err := io.Copy(hash, opened)
	return File{path, hex.EncodeToString(hash.Sum(nil)), size}, err
}

// GiveAway changes the owner of a folder and its files. It follows no link, which the service may have made.
func GiveAway(dir string, ids *syscall.Credential) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // nothing is written through it
	return Walk(root.FS(), func(path string, _ fs.FileInfo) error { return root.Lchown(path, int(ids.Uid), int(ids.Gid)) })
}
