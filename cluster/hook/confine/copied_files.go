package confine

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"chaosctl/internal/files/filetree"
	"chaosctl/internal/linux/overlay"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/seccomp"
)

// copiedFiles gives a cluster its own copy of the host's files.
type copiedFiles struct {
	*mover
	view    *overlay.View
	layers  string
	dir     string   // of the nodes
	missing []string // shared paths that the host lacks, so that they could not be bound
}

// newCopiedFiles changes the mounts of a thread.
func newCopiedFiles(thread *procs.Thread, o Options, shared []string) (hostFiles, error) {
	dir := withoutLinks(o.Dir)
	f := &copiedFiles{layers: filepath.Join(dir, ".layers"), dir: dir}
	f.missing = slices.DeleteFunc(slices.Clone(shared), exists)
	plan := overlay.Plan{Root: "/", Shared: append(slices.Clone(shared), dir), Needed: []string{withoutLinks(o.Folder), withoutLinks("/tmp")}}
	plan.Wanted = f.missing
	if o.Folder == "" {
		plan = overlay.Plan{Root: "/tmp", Shared: slices.Concat(plan.Shared, overlay.FoldersIn("/tmp"))}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	if err := errors.Join(filetree.Remove(f.layers), os.Mkdir(f.layers, 0o700)); err != nil {
		return nil, err
	}
	err := thread.Do(context.Background(), func() (err error) {
		if f.view, err = overlay.CoverHost(f.layers, plan); err == nil {
			f.mover = newMover(thread)
		}
		return err
	})
	if err != nil {
		return nil, errors.Join(err, filetree.Remove(f.layers))
	}
	return f, nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func (f *copiedFiles) matches() []seccomp.Match { return moveCalls() }

// isOwnSocket leaves out the shared folders, in which the host may have sockets too. A sandbox has its own /run.
func (f *copiedFiles) isOwnSocket(path string) bool {
	return isWithin([]string{f.dir, "/run"}, path) || f.view.IsCopy(path)
}

func (f *copiedFiles) refused() (files, calls []string) { return nil, nil }

func (f *copiedFiles) close() (err error) {
	for _, path := range f.missing {
		if f.view.IsCopy(path) && !exists(path) {
			err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), copyAll(f.view.CopyOf(path), path))
		}
	}
	f.view.Close()
	if err := errors.Join(err, filetree.Remove(f.layers)); err != nil {
		return fmt.Errorf("discard the files of the cluster: %w", err)
	}
	return nil
}
