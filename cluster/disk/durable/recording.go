package durable

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/filetree"
)

// Recording has all that happened to a directory from some moment on. It can be stored with encoding/gob.
type Recording struct {
	Inodes  []Attributes // by number, at first sight; the first one is the directory itself
	Events  []Event
	Flushes []Flush // the last one stands for the end of the recording, and was not requested
	// Gap says why the recording lacks changes, or is empty. Its states must then not be used.
	Gap string
}

// Flush is the moment before a sync takes effect, or one that Model.Mark returns.
type Flush struct {
	At     time.Duration
	Events int     // that came before it
	States []State // that differ from each other; at a sync, the first one is OnlySynced

	Call, File string // a call of filecall, and a filecall.Pattern; empty if they are not known
}

// Event is one change of an inode.
type Event struct {
	Kind  EventKind
	Inode int
	Value int64  // a size, the number of a page, or the inode behind a name
	Name  string // in a directory
	Page  []byte

	End, SetSize int64
	Attributes   *Attributes
}

// EventKind says which fields of an Event count.
type EventKind uint8

// The kinds of events.
const (
	resized   EventKind = iota // to Value
	written                    // Page, at the number Value
	named                      // Name leads to the inode Value, or to noInode
	namedSafe                  // the same, and no cut undoes it
	madeDurable
	madePartlyDurable // the pages from Value up to End, and the size SetSize of a truncation
	attributed        // the inode has Attributes
	attributedSafe    // the same, and no cut undoes it
)

const noInode = -1

// image is an inode in memory.
type image struct {
	attributes *Attributes // nil if they were not recorded

	size     int64
	pages    map[int64][]byte
	unsynced *unsyncedData

	children       map[string]int
	syncedChildren map[string]int // of the names that have changed since the last sync
}

// tree is the state of a directory after some events.
type tree struct {
	images  map[int]*image
	changed map[int]bool // the images that have changed since their last sync
	events  int

	syncedAttributes map[int]Attributes // of the images in which they have changed
}

func newTree() *tree {
	return &tree{images: map[int]*image{}, changed: map[int]bool{}, syncedAttributes: map[int]Attributes{}}
}

func (t *tree) image(number int) *image {
	if t.images[number] == nil {
		t.images[number] = &image{pages: map[int64][]byte{}, children: map[string]int{}, syncedChildren: map[string]int{}}
	}
	return t.images[number]
}

func (i *image) child(name string) int {
	if number, ok := i.children[name]; ok {
		return number
	}
	return noInode
}

func (t *tree) apply(e Event) {
	t.events++
	i := t.image(e.Inode)
	if e.Kind == resized || e.Kind == written {
		if i.unsynced == nil {
			i.unsynced = newUnsyncedData(i.size)
		}
		i.unsynced.order = t.events
		t.changed[e.Inode] = true
	}
	switch e.Kind {
	case resized:
		i.resize(e.Value)
	case written:
		i.setPage(e.Value, e.Page)
	case named:
		if _, isSaved := i.syncedChildren[e.Name]; !isSaved {
			i.syncedChildren[e.Name] = i.child(e.Name)
		}
		t.changed[e.Inode] = true
		i.setChild(e.Name, int(e.Value))
	case namedSafe:
		delete(i.syncedChildren, e.Name)
		i.setChild(e.Name, int(e.Value))
	case madeDurable:
		i.unsynced = nil
		clear(i.syncedChildren)
		delete(t.changed, e.Inode)
	case madePartlyDurable:
		t.syncRange(i, e)
	case attributed:
		if _, isSaved := t.syncedAttributes[e.Inode]; !isSaved && i.attributes != nil {
			t.syncedAttributes[e.Inode] = *i.attributes
		}
		i.attributes = e.Attributes
	case attributedSafe:
		delete(t.syncedAttributes, e.Inode)
		i.attributes = e.Attributes
	}
}

func (t *tree) syncRange(i *image, e Event) {
	if i.unsynced == nil {
		return
	}
	i.unsynced.setSize = e.SetSize
	i.unsynced.syncRange(pageRange{e.Value, e.End}, i.size, func(r pageRange) iter.Seq2[int64, []byte] { return r.within(i.pages) })
	if i.unsynced.isEmpty(i.size) {
		i.unsynced = nil
		delete(t.changed, e.Inode)
	}
}

func (i *image) setChild(name string, number int) {
	if number == noInode {
		delete(i.children, name)
	} else {
		i.children[name] = number
	}
}

func (i *image) setPage(number int64, page []byte) {
	if _, isSaved := i.unsynced.pages[number]; !isSaved && number < pagesIn(i.unsynced.size) {
		i.unsynced.pages[number] = i.pages[number]
	}
	if len(page) == 0 {
		delete(i.pages, number)
	} else {
		i.pages[number] = page
	}
}

func (i *image) resize(size int64) {
	if size < i.size {
		for number, page := range i.pages {
			if length := max(0, size-number*pageSize); length < int64(len(page)) {
				i.setPage(number, compact(page[:length]))
			}
		}
	}
	i.size = size
	i.unsynced.floor = min(i.unsynced.floor, size)
}

// states returns those that are worth a restart before the sync of an inode. The next flush shows what that sync writes.
func (t *tree) states(syncing int) []State {
	hasMetadata := false
	hasOverwrites := false
	files := 0
	last := noInode
	lastOrder := 0
	for number := range t.changed {
		i := t.images[number]
		hasMetadata = hasMetadata || len(i.syncedChildren) > 0 || i.unsynced != nil && i.unsynced.floor < i.unsynced.size
		if i.unsynced == nil {
			continue
		}
		files++
		hasOverwrites = hasOverwrites || i.hasGrownAndChanged()
		if i.unsynced.order > lastOrder {
			last = number
			lastOrder = i.unsynced.order
		}
	}
	for number, synced := range t.syncedAttributes {
		hasMetadata = hasMetadata || !synced.equalsButForTime(*t.images[number].attributes)
	}
	states := []State{OnlySynced}
	if hasMetadata {
		states = append(states, WithMetadata)
	}
	if files > 1 && last != syncing {
		states = append(states, WithLastWrite)
	}
	if files > 0 {
		states = append(states, Torn)
	}
	if hasOverwrites {
		states = append(states, WithOverwrites)
	}
	return states
}

// hasGrownAndChanged reports whether one sync must cover both a longer file and other bytes within its former length. Those may be a
// header that needs the new length.
func (i *image) hasGrownAndChanged() bool {
	u := i.unsynced
	if i.size <= u.size || u.floor < u.size {
		return false
	}
	for number, synced := range u.pages {
		if number < pagesIn(u.size) && !bytes.Equal(pageBelow(u.size, number, synced), pageBelow(u.size, number, i.pages[number])) {
			return true
		}
	}
	return false
}

var errDamaged = errors.New("the recording is damaged")

// LoadAt replaces the contents of a directory by what a power cut at a moment of the recording leaves.
func (r Recording) LoadAt(dir string, at Flush, cut Cut) (Loss, error) {
	t, err := r.replay(at.Events)
	if err != nil {
		return Loss{}, err
	}
	if err := filetree.Empty(dir); err != nil {
		return Loss{}, fmt.Errorf("empty the node's directory: %w", err)
	}
	m := New(dir)
	defer m.Close()
	l := loader{attributes: r.Inodes, tree: t, model: m, paths: map[int]string{}}
	if err := l.load(); err != nil {
		return Loss{}, fmt.Errorf("write the recorded files: %w", err)
	}
	return m.undo(cut, listPaths(m.inodes))
}

// replay checks the events, because a recording may come from someone else.
func (r Recording) replay(count int) (*tree, error) {
	if count < 0 || count > len(r.Events) || len(r.Inodes) == 0 || r.Inodes[0].kind() != unix.S_IFDIR {
		return nil, errDamaged
	}
	t := newTree()
	for _, e := range r.Events[:count] {
		if !r.isValid(e) {
			return nil, errDamaged
		}
		t.apply(e)
	}
	return t, nil
}

func (r Recording) isValid(e Event) bool {
	if e.Inode < 0 || e.Inode >= len(r.Inodes) {
		return false
	}
	kind := r.Inodes[e.Inode].kind()
	switch e.Kind {
	case named, namedSafe:
		isName := filepath.IsLocal(e.Name) && e.Name != "." && !strings.Contains(e.Name, "/")
		return kind == unix.S_IFDIR && isName && e.Value >= noInode && e.Value != 0 && e.Value < int64(len(r.Inodes))
	case resized, written:
		return kind == unix.S_IFREG && e.Value >= 0 && len(e.Page) <= pageSize
	case madePartlyDurable:
		return kind == unix.S_IFREG && 0 <= e.Value && e.Value <= e.End && e.End <= maxPages
	case attributed, attributedSafe:
		return e.Attributes != nil && e.Attributes.kind() == kind
	default:
		return true
	}
}
