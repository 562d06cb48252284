package container

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/nodepath"
	"chaosctl/internal/sys/procs"
)

// sharedCopy returns the path of the source of a bind mount in a copy that all containers of the cluster use.
func (d *disk) sharedCopy(m Mount) (string, error) {
	source, whole := resolveLinks(m.Source), resolveLinks(cmp.Or(m.Within, m.Source))
	part, ok := nodepath.Below(whole, source)
	if !ok { // a link leads elsewhere
		whole, part = source, "."
	}
	dir := filepath.Join(filepath.Dir(d.dir), fmt.Sprintf("%sbind-%.8x", nodepath.MountPrefix, sha256.Sum256([]byte(whole))))
	info, _ := os.Stat(whole) // Docker would create a missing folder
	if info != nil && !info.IsDir() {
		return filepath.Join(dir, filepath.Base(whole)), fillOnce(dir, func() error { return copyInto(dir, whole) })
	}
	if err := d.createVolume(dir, whole, true); err != nil {
		return "", err
	}
	path, err := nodepath.InRoot(dir, part) // no link may lead back to the user's files
	if _, missing := os.Stat(path); err == nil && missing != nil {
		err = makeDirs(path)
	}
	return path, err
}

// resolveLinks resolves the part of an absolute path that exists.
func resolveLinks(path string) string {
	resolved, _ := nodepath.InRoot("/", path) // a loop counts as a missing file
	return cmp.Or(resolved, path)
}

// fillOnce fills a shared folder in place, because a node whose image lacks the folder may have mounted it already.
func fillOnce(dir string, fill func() error) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	mark, err := os.OpenFile(dir+" seeded", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer mark.Close()
	if err := unix.Flock(int(mark.Fd()), unix.LOCK_EX); err != nil {
		return err
	}
	const unseeded, copying, seeded = 0, 1, 2 // sizes of the mark; a node may be killed while it copies
	state, _ := mark.Read(make([]byte, seeded))
	entries, err := os.ReadDir(dir)
	if err != nil || state == seeded || state == unseeded && len(entries) > 0 {
		return err
	}
	if err := mark.Truncate(copying); err != nil {
		return err
	}
	if err := fill(); err != nil {
		return err
	}
	return mark.Truncate(seeded)
}

// copyWithoutCampaigns copies a folder in which --out may lie.
func (d *disk) copyWithoutCampaigns(from, to string) error {
	if _, hasDisks := nodepath.Below(from, d.dir); !hasDisks {
		return copyTree(from, to)
	}
	entries, err := os.ReadDir(from)
	if err := cmp.Or(err, makeLike(to, from)); err != nil {
		return err
	}
	var others []string
	for _, entry := range entries {
		path := filepath.Join(from, entry.Name())
		if _, err := os.Lstat(filepath.Join(path, "chaos-report.jsonl")); err == nil || path == d.workDir() {
			continue
		}
		if _, hasDisks := nodepath.Below(path, d.dir); !hasDisks {
			others = append(others, path)
		} else if err := d.copyWithoutCampaigns(path, filepath.Join(to, entry.Name())); err != nil {
			return err
		}
	}
	return copyInto(to, others...)
}

func copyTree(from, to string) error { return copyInto(to, from+"/.") }

func copyInto(dir string, paths ...string) error {
	flags := []string{"-a"}
	if procs.HasOneUser() {
		flags = append(flags, "--no-preserve=ownership")
	}
	for some := range slices.Chunk(paths, 100) {
		if output, err := exec.Command("cp", slices.Concat(flags, some, []string{dir})...).CombinedOutput(); err != nil {
			return fmt.Errorf("copy its files: %w: %s", err, output)
		}
	}
	return nil
}

// WroteOnlyShared reports whether files have changed since a time in the shared mounts of a cluster, and none on the disk of a node.
func WroteOnlyShared(disk string, since time.Time) bool {
	hasChanged := func(dir string) (found bool) {
		_ = filepath.Walk(dir, func(_ string, info os.FileInfo, err error) error { // running nodes remove files
			if found = err == nil && info.Mode().IsRegular() && info.ModTime().After(since); found {
				return filepath.SkipAll
			}
			return nil
		})
		return found
	}
	beside, _ := os.ReadDir(filepath.Dir(disk))
	return !hasChanged(disk) && slices.ContainsFunc(beside, func(e os.DirEntry) bool {
		return strings.HasPrefix(e.Name(), nodepath.MountPrefix) && hasChanged(filepath.Join(filepath.Dir(disk), e.Name()))
	})
}
