package durable

import (
	"errors"
	"iter"

	"golang.org/x/sys/unix"
)

// createInode makes a file, an empty directory, a pipe or a link at a free path, and opens it. Only a file uses the size and the pages.
func createInode(path string, a Attributes, size int64, pages iter.Seq2[int64, []byte]) (fd int, err error) {
	flags := unix.O_RDONLY
	switch a.kind() {
	case unix.S_IFDIR:
		err = unix.Mkdir(path, unix.S_IRWXU)
	case unix.S_IFLNK:
		flags = unix.O_PATH
		err = unix.Symlink(a.Target, path)
	case unix.S_IFIFO:
		flags = unix.O_PATH
		err = unix.Mkfifo(path, unix.S_IRUSR|unix.S_IWUSR)
	default:
		err = createFile(path, size, pages)
	}
	if err == nil {
		fd, err = unix.Open(path, flags|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	}
	if err != nil {
		return 0, err
	}
	setAttributes(&inode{kind: a.kind(), fd: fd}, a)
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
