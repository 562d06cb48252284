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
	OnlySynced     State = iota // nothing survives without a sync
	WithMetadata                // names and truncations survive, but no unsynced data
	WithLastWrite               // as WithMetadata, and the file that changed last was written back before the others
	Torn                        // the seed decides about the metadata, and about each sector and each append
	Killed                      // all that was written survives, because only the process ends
	WithOverwrites              // data within the synced length of a file survives, but neither a new length nor other metadata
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
	// Kept lists the files with changes that have survived without a sync, because the model cannot explain or undo them.
	Kept []string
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
	defer m.ledger.acceptAll()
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
	paths := listPaths(m.inodes)
	kept := m.ledger.keptFiles(m.files, paths)
	loss, err := m.undo(cut, paths)
	loss.Kept = append(loss.Kept, kept...)
	return loss, err
}

// cutter carries out one cut.
type cutter struct {
	Cut
	inodes        *inodeTable
	random        *rand.Rand
	keepsMetadata bool
	paths         map[identity][]string // of all that is in the node's directory, relative to it
	owned         map[*inode]bool       // those that it may change
	loss          Loss
}

func (m *Model) undo(cut Cut, paths map[identity][]string) (Loss, error) {
	if cut.State == Killed {
		return Loss{}, nil
	}
	c := &cutter{Cut: cut, inodes: m.inodes, random: rand.New(rand.NewPCG(cut.Seed, 0)), paths: paths}
	c.keepsMetadata = cut.State != OnlySynced && cut.State != WithOverwrites && (cut.State != Torn || c.random.IntN(2) == 0)
	attributes := map[*inode]Attributes{} // restoring the contents sets the times
	for _, n := range m.inodes.open {
		attributes[n] = attributesOf(n)
	}
	if !c.keepsMetadata {
		maps.Copy(attributes, m.attributes.synced)
	}
	if err := c.restoreContents(m.files, m.names); err != nil {
		return c.loss, err
	}
	for n, a := range attributes {
		c.restoreAttributes(n, a)
	}
	return c.loss, nil
}

func (c *cutter) restoreContents(data *fileLog, entries *nameLog) (err error) {
	names := &nameRestorer{cutter: c}
	defer func() { err = errors.Join(err, names.close()) }()
	if !c.keepsMetadata {
		if err := names.prepare(entries); err != nil {
			return fmt.Errorf("bring deleted files back: %w", err)
		}
	}
	c.owned = map[*inode]bool{}
	for _, n := range c.inodes.open {
		c.owned[n] = hasAllNames(n, c.paths[n.id])
	}
	files := slices.DeleteFunc(slices.Collect(maps.Keys(data.pending)), func(n *inode) bool { return !c.owned[n] })
	slices.SortFunc(files, func(a, b *inode) int { return cmp.Compare(orderOf(b), orderOf(a)) })
	for i, file := range files {
		isWrittenBack := i == 0 && c.State == WithLastWrite
		if err := c.restoreData(file, isWrittenBack); err != nil {
			return fmt.Errorf("restore %s: %w", c.pathOf(file.id), err)
		}
	}
	if err := names.restore(); err != nil {
		return fmt.Errorf("restore the names of files: %w", err)
	}
	return nil
}

func (c *cutter) restoreAttributes(n *inode, a Attributes) {
	stat := n.stat()
	if !c.owned[n] || stat.Nlink == 0 {
		return
	}
	if !a.equalsButForTime(attributesOf(n)) {
		c.report(c.pathOf(n.id), history.FileAttributesSet, 0, stat.Ctim)
	}
	setAttributes(n, a)
}

func orderOf(file *inode) int {
	if file.unsynced == nil {
		return 0
	}
	return file.unsynced.order
}

// hasAllNames reports whether an inode has only some names, which are in the node's directory. Otherwise a change would reach beyond it.
func hasAllNames(n *inode, names []string) bool {
	return len(names) > 0 && (n.isDirectory() || uint64(len(names)) >= uint64(n.stat().Nlink)) //nolint:unconvert // it has 32 bits on arm64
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
	add := func(path string) {
		var stat unix.Stat_t
		if unix.Lstat(path, &stat) == nil {
			paths[identityOf(&stat)] = append(paths[identityOf(&stat)], inodes.relative(path))
		}
	}
	if inodes.touched != nil {
		for _, path := range inodes.touched() {
			add(path)
		}
		return paths
	}
	_ = filepath.WalkDir(inodes.root(), func(path string, _ fs.DirEntry, err error) error {
		if err == nil {
			add(path)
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
