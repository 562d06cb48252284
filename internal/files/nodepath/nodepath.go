// Package nodepath translates the paths that a node sees into those of chaosctl. They differ if the node has mounts of its own.
package nodepath

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/moby/sys/mountinfo"
)

// Folders on the disk of a container.
const (
	MountPrefix = "oci-"               // of those that it sees as mounts
	Scratch     = MountPrefix + "work" // of overlayfs; it has no data
)

// InMount removes the folder of a container's mount from a path that is relative to the node's disk.
func InMount(relative string) string {
	if first, rest, ok := strings.Cut(relative, "/"); ok && strings.HasPrefix(first, MountPrefix) {
		return rest
	}
	return relative
}

// MatchesInContainer reports whether an absolute pattern, such as /data/*.db, ends in the path that a file has within its mount.
func MatchesInContainer(pattern, relative string) bool {
	path := InMount(relative)
	for hasMore := filepath.IsAbs(pattern) && path != relative; hasMore; _, pattern, hasMore = strings.Cut(pattern, "/") {
		if ok, _ := filepath.Match(pattern, path); ok {
			return true
		}
	}
	return false
}

// Below returns a path relative to a folder, if it is that folder or lies in it.
func Below(dir, path string) (relative string, ok bool) {
	relative, err := filepath.Rel(dir, path)
	return relative, err == nil && filepath.IsLocal(relative)
}

// Finder finds the files of one run of a node in its folder.
type Finder struct {
	Dir    string           // without links
	mounts map[string]mount // by their ids
	byKey  map[mountKey]mount
}

// mount says that a node sees the folder source of chaosctl at point.
type mount struct {
	point, source string // the source is empty on other file systems
	isOverlay     bool
}

// Descriptor returns the path of an open file of a thread, if it is in Dir.
func (f *Finder) Descriptor(thread, fd int) (string, bool) {
	path, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", thread, fd)) // it may be closed
	return f.find(path, func() mount {
		info, _ := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", thread, fd))
		_, id, _ := strings.Cut(string(info), "mnt_id:")
		id, _, _ = strings.Cut(id, "\n")
		if _, isKnown := Below(f.mounts[id].point, path); !isKnown {
			if f.mounts == nil {
				f.mounts = map[string]mount{}
			}
			f.mounts[id] = f.mountOf(thread, path)
		}
		return f.mounts[id]
	})
}

// Path is Descriptor for an absolute path.
func (f *Finder) Path(thread int, path string) (string, bool) {
	return f.find(path, func() mount { return f.cachedMountOf(thread, path) })
}

func (f *Finder) find(path string, mountOf func() mount) (string, bool) {
	if !filepath.IsAbs(path) { // a connection or a pipe
		return "", false
	}
	if _, ok := Below(f.Dir, path); !ok {
		m := mountOf()
		relative, _ := Below(m.point, path)
		if path = filepath.Join(m.source, relative); m.isOverlay && !strings.HasSuffix(path, " (deleted)") {
			if _, err := os.Lstat(path); err != nil { // only the image has it
				return "", false
			}
		}
	}
	relative, ok := Below(f.Dir, path)
	return path, ok && !strings.HasPrefix(relative, Scratch)
}

func (f *Finder) mountOf(thread int, path string) mount {
	theirs, ours := innermost(strconv.Itoa(thread), path), innermost("self", f.Dir)
	if theirs == nil || ours == nil {
		return mount{}
	}
	m := mount{point: theirs.Mountpoint}
	if relative, ok := Below(ours.Root, theirs.Root); ok && theirs.Major == ours.Major && theirs.Minor == ours.Minor {
		m.source = filepath.Join(ours.Mountpoint, relative)
	} else if _, upper, ok := strings.Cut(theirs.VFSOptions, ",upperdir="); ok {
		upper, _, _ = strings.Cut(upper, ",")
		m.source, m.isOverlay = filepath.Join(unescape(upper), theirs.Root), true
	}
	return m
}

// innermost returns the mount with a path, or nil if the process has ended.
func innermost(process, path string) (found *mountinfo.Info) {
	table, _ := os.ReadFile("/proc/" + process + "/mountinfo")
	all, _ := mountinfo.GetMountsFromReader(strings.NewReader(string(table)), nil)
	for _, m := range slices.Backward(all) {
		if _, ok := Below(m.Mountpoint, path); ok && (found == nil || len(m.Mountpoint) > len(found.Mountpoint)) {
			found = m
		}
	}
	return found
}

// unescape removes the octal escapes of mountinfo, and then the backslashes of overlayfs.
func unescape(option string) string {
	option = regexp.MustCompile(`\\[0-7]{3}`).ReplaceAllStringFunc(option, func(escape string) string {
		text, _ := strconv.Unquote(`"` + escape + `"`)
		return text
	})
	return regexp.MustCompile(`\\(.)`).ReplaceAllString(option, "$1")
}

// maxLinks is the limit of Linux for one path.
const maxLinks = 40

// InRoot returns the path that a process would reach if root were its root folder. The result has no links, and need not exist.
// Unlike os.Root, it follows absolute links. Nothing may change the folder meanwhile.
func InRoot(root, path string) (string, error) {
	reached := "/"
	for links, rest := 0, path; rest != ""; {
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		next := filepath.Join(reached, name)
		target, err := os.Readlink(filepath.Join(root, next))
		if err != nil || next == "/" {
			reached = next
			continue
		}
		if links++; links > maxLinks {
			return "", fmt.Errorf("%q has a loop of links: %w", path, syscall.ELOOP)
		}
		if rest = target + "/" + rest; filepath.IsAbs(target) {
			reached = "/"
		}
	}
	return filepath.Join(root, reached), nil
}
