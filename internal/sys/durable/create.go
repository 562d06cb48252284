package durable

import (
	"errors"
	"iter"

	"golang.org/x/sys/unix"
)

// Attributes describe an inode.
type Attributes struct {
	Mode, User, Group uint32
	Target            string // of a symbolic link
}

func (a Attributes) kind() uint32 { return a.Mode & unix.S_IFMT }

func attributesOf(n *inode) Attributes {
	stat := n.stat()
	a := Attributes{Mode: stat.Mode, User: stat.Uid, Group: stat.Gid}
	if n.kind == unix.S_IFLNK {
		a.Target = n.target()
	}
	return a
}

// createInode makes a file, an empty directory or a link at a free path, and opens it. Only a file uses the size and the pages.
func createInode(path string, a Attributes, size int64, pages iter.Seq2[int64, []byte]) (fd int, err error) {
	flags := unix.O_RDONLY
	switch a.kind() {
	case unix.S_IFDIR:
		err = unix.Mkdir(path, unix.S_IRWXU)
	case unix.S_IFLNK:
		flags = unix.O_PATH
		err = unix.Symlink(a.Target, path)
	default:
		err = createFile(path, size, pages)
	}
	if err == nil {
		fd, err = unix.Open(path, flags|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	}
	if err != nil {
		return 0, err
	}
	_ = unix.Lchown(path, int(a.User), int(a.Group)) // without the privilege, the node has the same user
	if a.kind() != unix.S_IFLNK {
		_ = unix.Fchmod(fd, a.Mode&^unix.S_IFMT) // its creator may
	}
	return fd, nil
}

func createFile(path string, size int64, pages iter.Seq2[int64, []byte]) (err error) {
	fd, err := unix.Open(path, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL|unix.O_CLOEXEC, unix.S_IRUSR|unix.S_IWUSR)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unix.Close(fd)) }()
	for number, page := range pages {
		if written, err := unix.Pwrite(fd, page, number*pageSize); err != nil {
			return err
		} else if written < len(page) {
			return unix.ENOSPC
		}
	}
	return unix.Ftruncate(fd, size)
}
