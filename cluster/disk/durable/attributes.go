package durable

import (
	"maps"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Attributes describe an inode.
type Attributes struct {
	Mode, User, Group uint32
	Target            string            // of a symbolic link
	Modified          *unix.Timespec    // nil if it was not recorded
	Extended          map[string]string // those of users
}

func (a Attributes) kind() uint32 { return a.Mode & unix.S_IFMT }

func (a Attributes) equalsButForTime(b Attributes) bool {
	return a.Mode == b.Mode && a.User == b.User && a.Group == b.Group && maps.Equal(a.Extended, b.Extended)
}

func attributesOf(n *inode) Attributes {
	stat := n.stat()
	a := Attributes{Mode: stat.Mode, User: stat.Uid, Group: stat.Gid, Modified: new(stat.Mtim)}
	if n.kind == unix.S_IFLNK {
		a.Target = n.target()
	}
	for name, value := range extendedAttributes(n) {
		if !isUserAttribute(name) {
			continue
		}
		if a.Extended == nil {
			a.Extended = map[string]string{}
		}
		a.Extended[name] = string(value)
	}
	return a
}

// isUserAttribute is false for extended attributes that grant rights, or that the kernel sets by itself.
func isUserAttribute(name string) bool {
	return strings.HasPrefix(name, "user.") && !strings.HasPrefix(name, "user.overlay.")
}

func extendedAttributes(n *inode) map[string][]byte {
	const maxSize = 64 << 10 // XATTR_SIZE_MAX
	if size, _ := unix.Flistxattr(n.fd, nil); size <= 0 {
		return nil
	}
	buffer := make([]byte, maxSize)
	length, _ := unix.Flistxattr(n.fd, buffer)
	all := map[string][]byte{}
	for name := range strings.SplitSeq(string(buffer[:max(length, 0)]), "\x00") {
		if size, err := unix.Fgetxattr(n.fd, name, buffer); err == nil {
			all[name] = slices.Clone(buffer[:size])
		}
	}
	return all
}

// setAttributes sets as much as this process may. Without privileges, the node has the same user and the same rights.
func setAttributes(n *inode, a Attributes) {
	current := attributesOf(n)
	for name := range current.Extended {
		if _, isWanted := a.Extended[name]; !isWanted {
			_ = withAccess(func() error { return unix.Fremovexattr(n.fd, name) }, n)
		}
	}
	for name, value := range a.Extended {
		if former, exists := current.Extended[name]; isUserAttribute(name) && (!exists || former != value) {
			_ = withAccess(func() error { return unix.Fsetxattr(n.fd, name, []byte(value), 0) }, n)
		}
	}
	if current.User != a.User || current.Group != a.Group {
		_ = unix.Fchownat(n.fd, "", int(a.User), int(a.Group), unix.AT_EMPTY_PATH)
	}
	if n.kind != unix.S_IFLNK && n.stat().Mode != a.Mode {
		_ = unix.Chmod(n.link(), a.Mode&^unix.S_IFMT)
	}
	if a.Modified != nil && *a.Modified != *current.Modified {
		setTime(n.link(), a)
	}
}

func setTime(path string, a Attributes) {
	if a.Modified != nil {
		_ = unix.UtimesNano(path, []unix.Timespec{{Nsec: unix.UTIME_OMIT}, *a.Modified}) // only the owner may
	}
}

// attributeLog saves the attributes of inodes before they change. As in the journal of ext4, they all become durable together.
type attributeLog struct {
	inodes *inodeTable
	synced map[*inode]Attributes // it holds them
}

func (l *attributeLog) has(n *inode) bool {
	_, isSaved := l.synced[n]
	return isSaved
}

func (l *attributeLog) add(n *inode, synced Attributes) { l.synced[l.inodes.hold(n)] = synced }

// save precedes each change, also one of the contents, which sets the time.
func (l *attributeLog) save(n *inode, tape *recorder) {
	if !l.has(n) {
		tape.captureAttributes(n, attributedSafe)
		l.add(n, attributesOf(n))
	}
}

func (l *attributeLog) drop(n *inode) {
	if l.has(n) {
		delete(l.synced, n)
		l.inodes.release(n)
	}
}

func (l *attributeLog) syncAll(tape *recorder) {
	for n := range l.synced {
		tape.captureAttributes(n, attributedSafe)
		l.drop(n)
	}
}
