package durable

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/metrics/history"
)

// State is one of the states that a power cut can leave.
type State int

// The states.
const (
	OnlySynced    State = iota // nothing survives without a sync
	WithMetadata               // names and truncations survive, but no unsynced data
	WithLastWrite              // as WithMetadata, and the file that changed last was written back before the others
	Torn                       // the seed decides about the metadata, and about each sector and each append
)

// Cut selects what survives.
type Cut struct {
	State        State
	TearsAppends bool // with Torn, appended data may be cut short or read as zeros
	Seed         uint64
}

// Loss says what a cut has taken.
type Loss struct {
	Changes                  []Change
	TornAppends              []string // the files
	SectorsKept, SectorsLost int
	// Blindness says why the model has missed calls. The cut has then taken nothing.
	Blindness string
}

// Unsynced returns the changes as a history has them.
func (l Loss) Unsynced(node int) []history.UnsyncedFile {
	return WithTorn(Group(l.Changes, node), l.TornAppends, node)
}

// Cut changes the directory as a power cut would. The node must have ended. Afterwards all files are durable.
func (m *Model) Cut(cut Cut) (Loss, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	defer m.forget()
	m.landAll()
	m.keepUnexplained()
	if m.files.hasOverflowed {
		m.goBlind(exceedsMemory)
	}
	if blindness := m.blindness; blindness != "" {
		m.blindness = ""
		return Loss{Blindness: blindness}, nil
	}
	return m.undo(cut)
}

// keepUnexplained counts files and directories as synced that something has changed without the hook.
func (m *Model) keepUnexplained() {
	for file := range m.files.pending {
		m.checkExplained(file)
	}
	hadName := map[identity]bool{}
	for dir := range m.names.pending {
		for _, e := range dir.entries {
			if e.synced != nil {
				hadName[e.synced.id] = true
			}
		}
	}
	for dir := range m.names.pending {
		for _, e := range dir.entries {
			isNew := e.hasChanged() && !hadName[e.current]
			if dir.child(e.name) != e.current || isNew && m.hasUnseenContents(e) {
				m.syncInode(dir)
				break
			}
		}
	}
}

// hasUnseenContents reports whether a new file or directory holds something that no call has put there.
func (m *Model) hasUnseenContents(e *entry) bool {
	n := m.inodes.acquire(e.dir.fd, e.name)
	if n == nil {
		return e.current != identity{}
	}
	defer m.inodes.release(n)
	if stat := n.stat(); !n.isDirectory() {
		return n.kind == unix.S_IFREG && stat.Size > 0 && stat.Nlink == 1 && !m.files.pending[n]
	}
	return slices.ContainsFunc(n.childNames(), func(name string) bool {
		child := n.entries[name]
		return n.child(name) != identity{} && (child == nil || child.synced != nil)
	})
}

// cutter carries out one cut.
type cutter struct {
	Cut
	inodes        *inodeTable
	random        *rand.Rand
	keepsMetadata bool
	paths         map[identity][]string // of all that is in the node's directory, relative to it
	loss          Loss
}

func (m *Model) undo(cut Cut) (_ Loss, err error) {
	if len(m.files.pending) == 0 && len(m.names.pending) == 0 {
		return Loss{}, nil
	}
	c := &cutter{Cut: cut, inodes: m.inodes, random: rand.New(rand.NewPCG(cut.Seed, 0)), paths: listPaths(m.inodes)}
	c.keepsMetadata = cut.State != OnlySynced && (cut.State != Torn || c.random.IntN(2) == 0)
	names := &nameRestorer{cutter: c}
	defer func() { err = errors.Join(err, names.close()) }()
	if !c.keepsMetadata {
		if err := names.prepare(m.names); err != nil {
			return c.loss, fmt.Errorf("bring deleted files back: %w", err)
		}
	}
	files := slices.DeleteFunc(slices.Collect(maps.Keys(m.files.pending)), func(n *inode) bool { return !c.ownsData(n) })
	slices.SortFunc(files, func(a, b *inode) int { return cmp.Compare(orderOf(b), orderOf(a)) })
	for i, file := range files {
		isWrittenBack := i == 0 && cut.State == WithLastWrite
		if err := c.restoreData(file, isWrittenBack); err != nil {
			return c.loss, fmt.Errorf("restore %s: %w", c.pathOf(file.id), err)
		}
	}
	if err := names.restore(); err != nil {
		return c.loss, fmt.Errorf("restore the names of files: %w", err)
	}
	return c.loss, nil
}

func orderOf(file *inode) int {
	if file.unsynced == nil {
		return 0
	}
	return file.unsynced.order
}

// ownsData reports whether all names of a file are in the node's directory. Otherwise a change would reach beyond it.
func (c *cutter) ownsData(file *inode) bool {
	names := len(c.paths[file.id])
	return names > 0 && uint64(names) >= uint64(file.stat().Nlink) //nolint:unconvert // it has 32 bits on arm64
}

func (c *cutter) pathOf(id identity) string {
	if paths := c.paths[id]; len(paths) > 0 {
		return paths[0]
	}
	return ""
}

func (c *cutter) report(file string, kind history.FileChange, bytes int64, modified unix.Timespec) {
	c.loss.Changes = append(c.loss.Changes, Change{File: file, Kind: kind, Bytes: bytes, Modified: time.Unix(modified.Unix())})
}

// listPaths follows no link. It leaves out what it cannot read, which a cut then does not change.
func listPaths(inodes *inodeTable) map[identity][]string {
	paths := map[identity][]string{}
	_ = filepath.WalkDir(inodes.root(), func(path string, _ fs.DirEntry, err error) error {
		var stat unix.Stat_t
		if err == nil && unix.Lstat(path, &stat) == nil {
			paths[identityOf(&stat)] = append(paths[identityOf(&stat)], inodes.relative(path))
		}
		return nil
	})
	return paths
}

// withAccess runs a change once more with the owner's rights on some inodes, if their modes forbid it.
func withAccess(change func() error, inodes ...*inode) error {
	err := change()
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	for _, n := range inodes {
		mode := n.stat().Mode &^ unix.S_IFMT
		if unix.Fchmod(n.fd, mode|unix.S_IRWXU) == nil {
			defer unix.Fchmod(n.fd, mode) //nolint:errcheck,gocritic // it has just worked, and must last until the change
		}
	}
	return change()
}
