package durable

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/filetree"
)

// loader writes a tree into an empty directory, and gives a model what undoes its unsynced changes.
type loader struct {
	attributes []Attributes
	tree       *tree
	model      *Model
	paths      map[int]string // of the inodes that exist
}

func (l *loader) load() (err error) {
	root := l.model.inodes.root()
	l.paths[0] = root
	if err := l.createChildren(0); err != nil {
		return err
	}
	if a := l.tree.image(0).attributes; a != nil {
		defer l.withInode(0, func(n *inode) { setAttributes(n, l.harmless(0, *a)) })
	}
	deleted, err := os.MkdirTemp(root, ".deleted-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, filetree.Remove(deleted)) }()
	for numbers := slices.Collect(maps.Keys(l.paths)); len(numbers) > 0; numbers = numbers[1:] {
		for _, child := range l.tree.image(numbers[0]).syncedChildren {
			if child == noInode || l.paths[child] != "" {
				continue
			}
			if err := l.create(child, filepath.Join(deleted, fmt.Sprint(child))); err != nil {
				return err
			}
			numbers = append(numbers, child)
		}
	}
	for number := range l.tree.changed {
		l.withInode(number, func(n *inode) { l.markUnsynced(n, l.tree.images[number]) })
	}
	for number, synced := range l.tree.syncedAttributes {
		l.withInode(number, func(n *inode) { l.model.attributes.add(n, l.harmless(number, synced)) })
	}
	return nil
}

func (l *loader) create(number int, path string) error {
	if first := l.paths[number]; first != "" {
		if l.attributes[number].kind() == unix.S_IFDIR { // a rename was under way
			return nil
		}
		return os.Link(first, path)
	}
	i := l.tree.image(number)
	a := l.harmless(number, *cmp.Or(i.attributes, &l.attributes[number]))
	fd, err := createInode(path, a, i.size, maps.All(i.pages))
	if err != nil {
		return err
	}
	l.paths[number] = path
	err = errors.Join(unix.Close(fd), l.createChildren(number))
	if a.kind() == unix.S_IFDIR {
		setTime(path, a)
	}
	return err
}

// harmless returns attributes that grant no rights, because a recording may come from someone else. The node's directory keeps its own.
func (l *loader) harmless(number int, a Attributes) Attributes {
	a.Mode &^= unix.S_ISUID
	if a.kind() == unix.S_IFDIR {
		a.Mode |= unix.S_IRWXU
	} else {
		a.Mode &^= unix.S_ISGID
	}
	var root unix.Stat_t
	if number == 0 && unix.Stat(l.paths[0], &root) == nil {
		a.Mode = root.Mode
		a.User = root.Uid
		a.Group = root.Gid
	}
	return a
}

// withInode calls a function for an inode, if it exists.
func (l *loader) withInode(number int, do func(*inode)) {
	if n := l.model.inodes.acquire(unix.AT_FDCWD, l.paths[number]); n != nil {
		do(n)
		l.model.inodes.release(n)
	}
}

func (l *loader) createChildren(number int) error {
	for name, child := range l.tree.image(number).children {
		if err := l.create(child, filepath.Join(l.paths[number], name)); err != nil {
			return err
		}
	}
	return nil
}

func (l *loader) markUnsynced(n *inode, i *image) {
	m := l.model
	if i.unsynced != nil {
		n.unsynced = i.unsynced
		m.files.add(n)
	}
	for name, child := range i.syncedChildren {
		synced := m.inodes.acquire(unix.AT_FDCWD, l.paths[child])
		m.names.add(n, name, synced)
		m.names.refresh(n, name)
		m.inodes.release(synced)
	}
}
