package backup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// listSnapshots returns the names of the snapshots in a directory, newest first.
func listSnapshots(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, entry := range entries {
		if _, ok := sortKey(entry.Name()); ok && entry.Type().IsRegular() {
			names = append(names, entry.Name())
		}
	}
	slices.SortFunc(names, func(a, b string) int {
		keyA, _ := sortKey(a)
		keyB, _ := sortKey(b)
		return cmp.Compare(keyB, keyA)
	})
	return names, nil
}

// removeOld removes the oldest snapshots of the database of the newest backup until keep are left. It always keeps
// that backup, even if the clock went back. It ignores snapshots without a matching manifest, because Create did
// not make them.
func removeOld(work *workspace, dir, newest string, keep int) (removed []string, failed []error) {
	names, err := listSnapshots(dir)
	if err != nil {
		return nil, []error{fmt.Errorf("looking for old snapshots: %w", err)}
	}
	own, _ := readSource(filepath.Join(dir, newest))
	for _, name := range names {
		if name == newest {
			continue
		}
		path := filepath.Join(dir, name)
		if other, _ := readSource(path); !other.is(own) {
			continue
		}
		if keep--; keep > 0 {
			continue
		}
		if err := removeSnapshot(work, path); err != nil {
			failed = append(failed, fmt.Errorf("removing an old snapshot: %w", err))
			continue
		}
		removed = append(removed, name)
	}
	return removed, failed
}

// removeSnapshot removes a snapshot and then its manifest: a snapshot without a manifest would stay forever.
// If the process is killed in between, removeOrphans finds the manifest through its link in the workspace.
func removeSnapshot(work *workspace, snapshot string) error {
	link := work.file(workRemoved)
	linkErr := os.Link(manifestPath(snapshot), link) // fails on file systems without hard links
	for _, path := range []string{snapshot, manifestPath(snapshot)} {
		// Another backup may have removed the file.
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if linkErr == nil {
		return os.Remove(link)
	}
	return nil
}
