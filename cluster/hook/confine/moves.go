package confine

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/seccomp"
)

// mover completes the renames and links that fail only because a cluster has a copy of the host's files.
//
// An application writes an upload to /tmp, and renames it to uploads/ in its project. On the host, both are on one disk. In the copy, they
// are two mounts, so the kernel would return EXDEV. The mover copies the file beside its target, renames it there, and removes the source.
// The call then returns 0 and does not run. A disk that a fault mounts later is really another device, and gets no such help.
type mover struct {
	thread  *procs.Thread // has the mounts of the cluster, so that no link leads to a file of the host
	decoder *filecall.Decoder
	mounts  map[uint64]string // the file systems by the ids of their mounts
}

// newMover must run on the thread.
func newMover(thread *procs.Thread) *mover {
	m := &mover{thread: thread, decoder: filecall.NewDecoder("/"), mounts: map[uint64]string{}}
	all, _ := mountinfo.GetMounts(nil) // without them, each call runs as it is
	for _, mount := range all {
		m.mounts[uint64(mount.ID)] = mount.FSType
	}
	return m
}

func moveCalls() (all []seccomp.Match) {
	for _, number := range filecall.Moves() {
		all = append(all, seccomp.Match{Number: uint32(number)})
	}
	return all
}

func (m *mover) decide(call seccomp.Call) (decision seccomp.Decision) {
	e := m.decoder.Effect(call.PID, call.Number, call.Args)
	var flags uint
	if call.Number == unix.SYS_RENAMEAT2 {
		flags = uint(call.Args[4])
	}
	_ = m.thread.Do(context.Background(), func() error { // a cluster that is closed needs no help
		switch {
		case e.Kind == filecall.Renames && flags&^unix.RENAME_NOREPLACE == 0:
			decision = m.rename(strings.TrimRight(e.Names[0], "/"), strings.TrimRight(e.Names[1], "/"), flags)
		case e.Kind == filecall.Creates && e.Source != "" && m.areApart(e.Source, e.Names[0]):
			decision = resultOf(placeCopy(e.Source, e.Names[0], unix.RENAME_NOREPLACE))
		}
		return nil
	})
	return decision
}

func (m *mover) rename(from, to string, flags uint) seccomp.Decision {
	var source unix.Stat_t
	if unix.Lstat(from, &source) != nil {
		return seccomp.Decision{}
	}
	if source.Mode&unix.S_IFMT == unix.S_IFREG && flags == 0 && isBoundFile(to) { // the kernel would return EBUSY
		return resultOf(overwrite(from, to))
	}
	// An overlay cannot rename a folder of the host.
	isOverlaidFolder := source.Mode&unix.S_IFMT == unix.S_IFDIR && m.mounts[mountOf(from)] == "overlay" && mountOf(from) == mountOf(to)
	if !isOverlaidFolder && !m.areApart(from, to) {
		return seccomp.Decision{}
	}
	err := unix.Renameat2(unix.AT_FDCWD, from, unix.AT_FDCWD, to, flags)
	if !errors.Is(err, unix.EXDEV) {
		return resultOf(err)
	}
	if err := placeCopy(from, to, flags); err != nil {
		return resultOf(err)
	}
	return resultOf(filetree.Remove(from))
}

func (m *mover) areApart(from, to string) bool {
	a := mountOf(from)
	b := mountOf(to)
	return a != b && m.mounts[a] != "" && m.mounts[b] != ""
}

// mountOf returns the id of the mount with the folder of a name, or 0.
func mountOf(path string) uint64 {
	var stat unix.Statx_t
	dir, _ := filepath.Split(path)
	if unix.Statx(unix.AT_FDCWD, dir, 0, unix.STATX_MNT_ID, &stat) != nil || stat.Mask&unix.STATX_MNT_ID == 0 {
		return 0
	}
	return stat.Mnt_id
}

// isBoundFile reports whether a file is a mount of its own, as an allowed one is.
func isBoundFile(path string) bool {
	var stat unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_TYPE, &stat)
	return err == nil && stat.Mode&unix.S_IFMT == unix.S_IFREG && stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}

// overwrite moves the content of a file into another one.
func overwrite(from, to string) error {
	if err := exec.Command("cp", "--", from, to).Run(); err != nil {
		return unix.EBUSY
	}
	return unix.Unlink(from)
}

// placeCopy lets a copy appear at once.
func placeCopy(from, to string, flags uint) error {
	dir, _ := filepath.Split(to)
	staged := dir + ".chaosctl-" + rand.Text()
	err := copyAll(from, staged)
	if err == nil {
		err = unix.Renameat2(unix.AT_FDCWD, staged, unix.AT_FDCWD, to, flags)
	}
	if err != nil {
		_ = filetree.Remove(staged) // the first error says more
	}
	return err
}

// copyAll copies a file, a link or a folder to a free name. A descriptor in /proc stands for its file.
func copyAll(from, to string) error {
	args := []string{"-aT", "--", from, to}
	if filepath.Base(filepath.Dir(from)) == "fd" {
		args[0] += "L"
	}
	if output, err := exec.Command("cp", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("copy %s: %w: %.200s", from, err, output)
	}
	return nil
}

// resultOf ends a call. If the copy has failed, the call fails as it would without help.
func resultOf(err error) seccomp.Decision {
	if err == nil {
		return seccomp.Decision{Skips: true}
	}
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return seccomp.Decision{Errno: errno}
	}
	return seccomp.Decision{Errno: unix.EXDEV}
}
