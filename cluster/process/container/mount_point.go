package container

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/nodepath"
)

// mountPoint holds the arguments of mount(2). The target is a path in the container.
type mountPoint struct {
	source, target, kind, data string
	flags                      uintptr
	isReadOnly                 bool // once the mounts below it exist
}

// special returns a file system of the kernel. It is nosuid, nodev and noexec, unless the options say otherwise.
func special(kind, target, options string) mountPoint {
	m := mountPoint{source: kind, kind: kind, target: target, flags: unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC}
	flags := map[string]uintptr{"suid": unix.MS_NOSUID, "dev": unix.MS_NODEV, "exec": unix.MS_NOEXEC, "atime": 0, "relatime": 0, "rw": 0, "defaults": 0, "": 0}
	var data []string
	for option := range strings.SplitSeq(options, ",") {
		switch _, isFlag := flags[strings.TrimPrefix(option, "no")]; {
		case option == "ro":
			m.flags |= unix.MS_RDONLY
		case isFlag:
			m.flags &^= flags[option]
		default:
			data = append(data, option)
		}
	}
	m.data = strings.Join(data, ",")
	return m
}

func bind(source, target string) mountPoint {
	return mountPoint{source: source, target: target, flags: unix.MS_BIND}
}

func (m mountPoint) readOnly() mountPoint {
	m.isReadOnly = true
	return m
}

// inRoot calls a function with the path that the links of the container lead to.
func inRoot(path string, do func(path string) error) error {
	resolved, err := nodepath.InRoot(root, path)
	if err != nil {
		return err
	}
	return do(resolved)
}

func makeDirs(path string) error { return os.MkdirAll(path, 0o755) }

func (m mountPoint) attach() error {
	return inRoot(m.target, func(target string) (err error) {
		if info, _ := os.Stat(m.source); m.kind != "" || info == nil || info.IsDir() {
			err = makeDirs(target)
		} else if _, missing := os.Stat(target); missing != nil {
			err = cmp.Or(makeDirs(filepath.Dir(target)), os.WriteFile(target, nil, 0o644))
		}
		// Without root, the kernel refuses sysfs if the host hides parts of its own. Few servers need it.
		if err = cmp.Or(err, unix.Mount(m.source, target, m.kind, m.flags, m.data)); err != nil && m.kind != "sysfs" {
			return fmt.Errorf("mount %s: %w", m.target, err)
		}
		return nil
	})
}

// makeReadOnly keeps the other flags of a mount, as a user namespace must.
func makeReadOnly(path string) error {
	var system unix.Statfs_t
	err := unix.Statfs(path, &system)
	kept := uintptr(system.Flags) & (unix.MS_RDONLY | unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC)
	return os.NewSyscallError("remount "+path, cmp.Or(err, unix.Mount("", path, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY|kept, "")))
}

// attachAll completes the root folder, except for the mount of /proc.
func (t Task) attachAll(all []mountPoint) error {
	for _, m := range all {
		if err := m.attach(); err != nil {
			return err
		}
	}
	err := cmp.Or(inRoot("/proc", makeDirs), inRoot(t.WorkingDir, makeDirs))
	for name, target := range map[string]string{"fd": "/proc/self/fd", "stdin": "fd/0", "stdout": "fd/1", "stderr": "fd/2", "ptmx": "pts/ptmx"} {
		err = cmp.Or(err, inRoot("/dev/"+name, func(path string) error { return os.Symlink(target, path) }))
	}
	if t.ReadOnly {
		all = append(all, mountPoint{target: "/", isReadOnly: true})
	}
	for _, m := range all {
		if m.isReadOnly {
			err = cmp.Or(err, inRoot(m.target, makeReadOnly))
		}
	}
	return err
}

// addDockerFiles adds the files that Docker puts into each container. Entry points look for them, and few need them.
func addDockerFiles() {
	_ = inRoot("/.dockerenv", func(path string) error { return unix.Mknod(path, unix.S_IFREG|0o755, 0) })
	_ = inRoot("/etc", func(dir string) error { return cmp.Or(makeDirs(dir), os.Symlink("/proc/mounts", dir+"/mtab")) })
}
