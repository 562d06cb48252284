package container

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/nodepath"
)

// mounts returns all mounts of the container, each after those above it.
func (t Task) mounts(d *disk) ([]mountPoint, error) {
	all := []mountPoint{
		special("sysfs", "/sys", "ro"),
		special("tmpfs", "/dev", "mode=755,size=65536k"),
		special("devpts", "/dev/pts", "dev,newinstance,ptmxmode=0666,mode=0620"),
		special("tmpfs", "/dev/shm", fmt.Sprint("mode=1777,size=", cmp.Or(t.ShmSize, defaultShmSize))),
	}
	for path, number := range deviceNumbers() {
		device, err := createDevice(path, number)
		if err != nil {
			return nil, err
		}
		all = append(all, device)
	}
	for name, text := range t.nameFiles() {
		if err := os.WriteFile(filepath.Join(bundle, name), []byte(text), 0o644); err != nil {
			return nil, err
		}
		all = append(all, bind(filepath.Join(bundle, name), "/etc/"+name))
	}
	for _, m := range t.Mounts {
		mount, err := t.mount(d, m)
		if err != nil {
			return nil, fmt.Errorf("mount %s: %w", m.Target, err)
		}
		if m.ReadOnly {
			mount = mount.restricted(unix.MS_RDONLY)
		}
		all = append(all, mount)
	}
	own := OwnDir(t.Disk)
	all = append(all, bind(own, own))
	if path := os.Getenv(assertionsVariable); path != "" {
		file, err := os.OpenFile(path, os.O_CREATE, 0o600)
		if err := cmp.Or(err, file.Chmod(0o666), file.Close()); err != nil {
			return nil, err
		}
		all = append(all, bind(path, assertionsFile))
	}
	slices.SortStableFunc(all, func(a, b mountPoint) int {
		return strings.Count(a.target, "/") - strings.Count(b.target, "/")
	})
	return all, cmp.Or(os.MkdirAll(own, 0o755), makeReachable(own))
}

// makeReachable lets every user pass the folders of the image above a path of the host, such as /root.
func makeReachable(path string) error {
	path, err := nodepath.InRoot(root, filepath.Dir(path))
	for ; err == nil && path != root; path = filepath.Dir(path) {
		if info, _ := os.Stat(path); info != nil && info.Mode()&0o011 != 0o011 {
			err = os.Chmod(path, info.Mode()|0o011)
		}
	}
	return err
}

func (t Task) mount(d *disk, m Mount) (mountPoint, error) {
	target := filepath.Join("/", m.Target)
	name := url.PathEscape(target[1:])
	if err := t.checkSource(m); err != nil {
		return mountPoint{}, err
	}
	switch m.Kind {
	case Tmpfs:
		return special("tmpfs", target, strings.Join(m.Options, ",")), nil
	case SharedBind:
		source, err := d.sharedCopy(m)
		if resolveLinks(m.Source) == os.DevNull {
			return bind(source, target), err
		}
		return bind(source, target).restricted(unix.MS_NODEV), err // the copy of a device node leads to the same device
	case Bind:
		if m.Within != "" {
			var err error
			if m.Source, err = d.sharedCopy(m); err != nil {
				return mountPoint{}, err
			}
		}
		source, err := d.copyOnWrite(m.Source, "bind-"+name)
		if !errors.Is(err, errNoSource) {
			return bind(source, target), err
		}
		m.Source, m.NoCopy = fmt.Sprintf("%.8x", sha256.Sum256([]byte(m.Source))), true // Docker would create an empty folder
	}
	if m.Disk != "" {
		d = &disk{dir: m.Disk}
	}
	dir := d.path("volume-" + name)
	if m.Source != "" {
		dir = d.path("named-" + url.PathEscape(m.Source))
	}
	if m.Kind == SharedVolume {
		dir = filepath.Join(filepath.Dir(d.dir), filepath.Base(dir))
	}
	seed, err := nodepath.InRoot(filepath.Join(t.Image, RootFolder), target)
	if m.NoCopy {
		seed = ""
	}
	return bind(dir, target), cmp.Or(err, d.createVolume(dir, seed, m.Kind == SharedVolume))
}

// checkSource returns an error for a missing source of a bind mount, unless an empty folder can take its place.
func (t Task) checkSource(m Mount) error {
	_, missing := os.Stat(m.Source)
	if missing == nil || m.Kind != Bind && m.Kind != SharedBind {
		return nil
	}
	if m.Required {
		return fmt.Errorf("its source existed when the campaign began: %w", missing)
	}
	target, _ := nodepath.InRoot(filepath.Join(t.Image, RootFolder), m.Target) // the mount reports a loop
	if info, _ := os.Stat(target); info != nil && !info.IsDir() && m.Within == "" {
		return serviceError{fmt.Errorf("its source must be a file: %w", missing)}
	}
	return nil
}
