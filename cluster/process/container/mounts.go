package container

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/files/nodepath"
	"chaosctl/internal/linux/procs"
)

// mounts returns all mounts of the container, each after those above it.
func (t Task) mounts(d *disk) ([]mountPoint, error) {
	all := []mountPoint{
		special("sysfs", "/sys", "ro"),
		special("tmpfs", "/dev", "mode=755,size=65536k"),
		special("devpts", "/dev/pts", "dev,newinstance,ptmxmode=0666,mode=0620"),
		special("tmpfs", "/dev/shm", fmt.Sprint("mode=1777,size=", cmp.Or(t.ShmSize, defaultShmSize))),
	}
	all = append(all, t.Cgroups.mounts()...)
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
			mount = mount.readOnly()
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
	switch m.Kind {
	case Tmpfs:
		return special("tmpfs", target, strings.Join(m.Options, ",")), nil
	case Inline:
		source := filepath.Join(bundle, "inline-"+shortHash(target))
		return bind(source, target), m.File.write(source)
	default:
		if err := t.checkSource(m); err != nil {
			return mountPoint{}, err
		}
		source, err := m.provide(d, t.Image)
		return bind(source, target), err
	}
}

func (f File) write(path string) error {
	err := os.WriteFile(path, []byte(f.Content), 0o600)
	if err == nil && !procs.HasOneUser() {
		err = os.Chown(path, f.UID, f.GID)
	}
	return cmp.Or(err, os.Chmod(path, os.FileMode(f.Mode).Perm()))
}

// checkSource returns an error for a missing source of a bind mount, unless an empty folder can take its place.
func (t Task) checkSource(m Mount) error {
	_, missing := os.Stat(filepath.Join(m.Source, m.Path))
	if missing == nil || m.Kind != Bind {
		return nil
	}
	if m.Required {
		return fmt.Errorf("its source existed when the campaign began: %w", missing)
	}
	target, _ := nodepath.InRoot(filepath.Join(t.Image, RootFolder), m.Target) // the mount reports a loop
	if info, _ := os.Stat(target); info != nil && !info.IsDir() && m.Path == "" {
		return serviceError{fmt.Errorf("its source must be a file: %w", missing)}
	}
	return nil
}
