package cgroup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	prefix      = "chaosctl-" // of all groups that Create makes
	processList = "cgroup.procs"
)

// Owned is a group that this process uses. It holds a shared lock on the folder, which the kernel releases however the process
// ends. So Sweep can tell which groups are abandoned.
type Owned struct {
	Group
	lock *os.File
}

// SweepProgram names the janitor that removes the groups of sandboxes that have ended without doing that.
const SweepProgram = "remove-cgroups"

// NameOfNode is the same for all limits of the node with a folder, because in version 2 a process is in only one group. Process ids and
// folders repeat in other sandboxes.
func NameOfNode(dir string) string {
	namespace, _ := os.Readlink("/proc/self/ns/pid") // without it, there are no others
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, namespace, os.Getpid(), dir)))
}

// Create makes a group below this one, or shares the one that has the name.
func (g Group) Create(name string) (*Owned, error) {
	g.Dir = filepath.Join(g.Dir, prefix+name)
	for {
		if err := os.Mkdir(g.Dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, fmt.Errorf("create a cgroup: %w", err)
		}
		lock, err := lockDir(g.Dir, unix.LOCK_SH)
		if err == nil {
			return &Owned{g, lock}, nil
		}
		if !errors.Is(err, fs.ErrNotExist) { // else the Sweep of another process came before the lock
			return nil, errors.Join(fmt.Errorf("lock the cgroup %s: %w", g.Dir, err), unix.Rmdir(g.Dir))
		}
	}
}

func lockDir(dir string, how int) (*os.File, error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err = unix.Flock(int(f.Fd()), how); err == nil {
		_, err = os.Stat(dir)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// OpenEntry returns a file with which a process moves itself into the group, by writing "0".
func (g Group) OpenEntry() (*os.File, error) {
	return os.OpenFile(filepath.Join(g.Dir, processList), os.O_WRONLY, 0)
}

// Add moves a process into the group.
func (o *Owned) Add(pid int) error { return o.write(processList, strconv.Itoa(pid)) }

// Remove removes the group once its processes have ended.
func (o *Owned) Remove(ctx context.Context) error {
	return errors.Join(remove(ctx, o.Dir), o.lock.Close())
}

// busyInterval is the time between two attempts to remove a group whose processes are ending.
const busyInterval = 2 * time.Millisecond

// remove also removes the groups that a node has created below its own.
func remove(ctx context.Context, dir string) error {
	for {
		err := unix.Rmdir(dir)
		if err == nil || errors.Is(err, unix.ENOENT) {
			return nil
		}
		if errors.Is(err, unix.EBUSY) {
			entries, _ := os.ReadDir(dir) // the next attempt reports a problem
			for _, e := range entries {
				if e.IsDir() {
					_ = remove(ctx, filepath.Join(dir, e.Name()))
				}
			}
			select {
			case <-time.After(busyInterval):
				continue
			case <-ctx.Done():
			}
		}
		return fmt.Errorf("remove the cgroup %s: %w", dir, err)
	}
}

// Sweep removes the groups below this one whose owners have ended.
func (g Group) Sweep(ctx context.Context) error {
	entries, err := os.ReadDir(g.Dir)
	errs := []error{err}
	for _, e := range entries {
		if !e.IsDir() || !strings.HasPrefix(e.Name(), prefix) {
			continue
		}
		dir := filepath.Join(g.Dir, e.Name())
		if lock, err := lockDir(dir, unix.LOCK_EX|unix.LOCK_NB); err == nil {
			errs = append(errs, remove(ctx, dir), lock.Close())
		}
	}
	return errors.Join(errs...)
}
