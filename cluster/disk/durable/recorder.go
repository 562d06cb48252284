package durable

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
)

// maxRecordedBytes limits a recording, with the files that exist at its start.
const maxRecordedBytes = 1 << 30

// recorder reads what the calls have changed before each sync. Its methods do nothing for a nil recorder.
type recorder struct {
	Recording
	clock      func() time.Duration
	inodes     *inodeTable
	files      *fileLog
	attributes *attributeLog

	tree              *tree // after all events
	numbers           map[identity]int
	touched           map[*inode]*touch // since their last capture; it holds them
	captureBegan      time.Duration
	bytes, startBytes int64
}

// touch lists the parts of an inode that may differ from its image.
type touch struct {
	extents []filecall.Extent
	names   map[string]bool
	order   int
}

func (r *recorder) emit(e Event) {
	r.bytes += int64(len(e.Page)) + pageOverhead
	if e.Attributes != nil {
		for name, value := range e.Attributes.Extended {
			r.bytes += int64(len(name) + len(value))
		}
	}
	if r.bytes > maxRecordedBytes {
		r.Gap = fmt.Sprintf("the node's files and their changes exceed %d MiB", maxRecordedBytes>>20)
		return
	}
	r.Events = append(r.Events, e)
	r.tree.apply(e)
}

// numberOf records an inode at first sight, as durable: no call that the model has seen can have changed it yet.
func (r *recorder) numberOf(n *inode) int {
	if number, isKnown := r.numbers[n.id]; isKnown {
		return number
	}
	number := len(r.Inodes)
	r.numbers[n.id] = number
	r.Inodes = append(r.Inodes, attributesOf(n))
	r.captureAttributes(n, attributedSafe)
	switch n.kind {
	case unix.S_IFDIR:
		for _, name := range n.childNames() {
			r.captureName(n, name)
		}
	case unix.S_IFREG:
		r.captureFile(n, true, nil)
	}
	r.emit(Event{Kind: madeDurable, Inode: number})
	return number
}

func (r *recorder) touch(n *inode) *touch {
	r.numberOf(n)
	if r.touched[n] == nil {
		r.touched[r.inodes.hold(n)] = &touch{names: map[string]bool{}}
	}
	return r.touched[n]
}

// touchData also notes a truncation, which a later write would hide.
func (r *recorder) touchData(file *inode, e filecall.Extent) {
	if r == nil {
		return
	}
	t := r.touch(file)
	t.order = max(t.order, orderOf(file))
	if e.Length > 0 && !e.KeepsData {
		t.extents = append(t.extents, e)
	}
	number := r.numbers[file.id]
	if size := file.stat().Size; size < r.tree.image(number).size && file.unsavedWriters == 0 {
		r.emit(Event{Kind: resized, Inode: number, Value: size})
	}
}

func (r *recorder) touchName(dir *inode, name string) {
	if r != nil {
		r.touch(dir).names[name] = true
	}
}

// prepareName records the state of an entry that the model is about to save.
func (r *recorder) prepareName(dir *inode, name string) {
	if r != nil && dir.entries[name] == nil {
		r.captureName(dir, name)
	}
}

// capture records all changes so far, also those of calls that may still run.
func (r *recorder) capture(flights map[int]flight) {
	if r == nil {
		return
	}
	r.captureBegan = r.clock()
	for _, f := range flights {
		if f.file != nil {
			r.touchData(f.file, f.extent)
		}
		for _, change := range f.names {
			r.touchName(change.dir, change.name)
		}
	}
	for file := range r.files.pending {
		if file.unsynced != nil && file.unsynced.isMapped {
			r.touch(file)
		}
	}
	inOrder := slices.SortedFunc(maps.Keys(r.touched), func(a, b *inode) int { return cmp.Compare(r.touched[a].order, r.touched[b].order) })
	for _, n := range inOrder {
		r.captureTouched(n)
	}
	for _, f := range flights {
		if f.isSync() { // it may have returned
			r.syncFile(f.file, f.synced)
		}
	}
}

func (r *recorder) captureTouched(n *inode) {
	t := r.touched[n]
	if t == nil {
		return
	}
	delete(r.touched, n)
	defer r.inodes.release(n)
	for name := range t.names {
		r.captureName(n, name)
	}
	if r.attributes.has(n) {
		r.captureAttributes(n, attributed)
	} else {
		r.captureAttributes(n, attributedSafe)
	}
	if n.kind != unix.S_IFREG {
		return
	}
	r.captureFile(n, n.unsynced != nil && n.unsynced.isMapped, t.extents)
}

func (r *recorder) captureName(dir *inode, name string) {
	number := r.numberOf(dir)
	child := noInode
	if n := r.inodes.acquire(dir.fd, name); n != nil {
		child = r.numberOf(n)
		r.inodes.release(n)
	}
	e := Event{Kind: named, Inode: number, Name: name, Value: int64(child)}
	if dir.entries[name] == nil {
		e.Kind = namedSafe
	}
	if child != r.tree.image(number).child(name) {
		r.emit(e)
	}
}

func (r *recorder) captureFile(file *inode, isWhole bool, extents []filecall.Extent) {
	number := r.numbers[file.id]
	image := r.tree.image(number)
	size := file.stat().Size
	if size != image.size {
		r.emit(Event{Kind: resized, Inode: number, Value: size})
	}
	pages := map[int64]bool{}
	for _, e := range extents {
		end := min(size, e.Offset+min(e.Length, math.MaxInt64-e.Offset))
		isWhole = isWhole || end-e.Offset > MaxSavedBytes
		for page := e.Offset / pageSize; page < pagesIn(end) && !isWhole; page++ {
			pages[page] = true
		}
	}
	if isWhole {
		for page := range image.pages {
			pages[page] = true
		}
		for page, data := range file.dataPages(allPages()) {
			delete(pages, page)
			r.capturePage(number, page, data)
		}
	}
	for page := range pages {
		r.capturePage(number, page, file.readPage(page))
	}
}

// capturePage ignores what another thread has appended since the size was read.
func (r *recorder) capturePage(number int, page int64, data []byte) {
	image := r.tree.image(number)
	data = bytes.TrimRight(data[:min(int64(len(data)), max(0, image.size-page*pageSize))], "\x00")
	if !bytes.Equal(data, image.pages[page]) {
		r.emit(Event{Kind: written, Inode: number, Value: page, Page: bytes.Clone(data)})
	}
}

// previewWrite records a write that syncs itself before it runs, so that a cut can tear it.
func (r *recorder) previewWrite(file *inode, e filecall.Extent, thread int) {
	if r == nil || e.Offset < 0 || e.Length <= 0 || e.Length > MaxSavedBytes || e.Offset > math.MaxInt64-e.Length-pageSize {
		return
	}
	data := make([]byte, e.Length)
	if !e.Bytes(thread, data) {
		return
	}
	number := r.numberOf(file)
	image := r.tree.image(number)
	if e.IsAppend {
		e.Offset = image.size
	}
	if end := e.Offset + e.Length; end > image.size {
		r.emit(Event{Kind: resized, Inode: number, Value: end})
	}
	for at := e.Offset; len(data) > 0; {
		var page [pageSize]byte
		copy(page[:], image.pages[at/pageSize])
		copied := copy(page[at%pageSize:], data)
		r.capturePage(number, at/pageSize, page[:])
		data = data[copied:]
		at += int64(copied)
	}
}

// addFlush follows a capture. Stores to a mapping go on during that, so its end is the time of the flush. But a write that syncs itself
// can end and be acknowledged meanwhile.
func (r *recorder) addFlush(syncing *inode, isWrite bool, flights map[int]flight) {
	if r == nil {
		return
	}
	flush := Flush{Call: filecall.Sync}
	if isWrite {
		flush.Call = filecall.Write
	}
	number := noInode
	if syncing != nil {
		flush.File = filecall.Pattern(r.inodes.relative(syncing.path()))
		number = r.numberOf(syncing)
	}
	flush.At = r.clock()
	for _, f := range flights {
		if f.isSync() {
			flush.At = r.captureBegan
		}
	}
	flush.Events = len(r.Events)
	flush.States = r.tree.states(number)
	r.Flushes = append(r.Flushes, flush)
}

func (r *recorder) syncFile(file *inode, pages pageRange) {
	if r == nil {
		return
	}
	r.captureTouched(file)
	if pages == allPages() || file.unsynced == nil { // then a sync of another thread has included the pages
		r.emit(Event{Kind: madeDurable, Inode: r.numberOf(file)})
	} else {
		r.emit(Event{Kind: madePartlyDurable, Inode: r.numberOf(file), Value: pages.first, End: pages.end, SetSize: file.unsynced.setSize})
	}
}

// adopt records a file of which only a first part is durable.
func (r *recorder) adopt(file *inode, syncedSize int64) {
	if r != nil {
		r.emit(Event{Kind: resized, Inode: r.numberOf(file), Value: syncedSize})
		r.emit(Event{Kind: madeDurable, Inode: r.numberOf(file)})
		r.touchData(file, wholeFile())
	}
}

func (r *recorder) captureAttributes(n *inode, kind EventKind) {
	if r == nil {
		return
	}
	number := r.numberOf(n)
	current := attributesOf(n)
	known := r.tree.image(number).attributes
	_, isUnsynced := r.tree.syncedAttributes[number]
	if known == nil || !known.equalsButForTime(current) || *known.Modified != *current.Modified || isUnsynced && kind == attributedSafe {
		r.emit(Event{Kind: kind, Inode: number, Attributes: &current})
	}
}

func (r *recorder) syncDirectory(dir *inode) {
	if r != nil {
		r.emit(Event{Kind: madeDurable, Inode: r.numberOf(dir)})
	}
}

// compare says how a file differs from its image, or returns "".
func (r *recorder) compare(dirFD int, name string, number int) (gap string) {
	n := r.inodes.acquire(dirFD, name)
	if n == nil && number == noInode {
		return ""
	}
	unseen := "something that the model does not see has changed " + filepath.Base(name)
	if n == nil {
		return unseen
	}
	defer r.inodes.release(n)
	if known, isKnown := r.numbers[n.id]; !isKnown || known != number {
		return unseen
	}
	if number != 0 && n.kind != unix.S_IFLNK && !r.tree.image(number).attributes.equalsButForTime(attributesOf(n)) {
		return unseen
	}
	events := len(r.Events)
	if n.kind == unix.S_IFREG {
		r.captureFile(n, true, nil)
	}
	if len(r.Events) > events {
		return unseen
	}
	if !n.isDirectory() {
		return ""
	}
	image := r.tree.image(number)
	for _, child := range slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(n.childNames(), maps.Keys(image.children))))) {
		if gap := r.compare(n.fd, child, image.child(child)); gap != "" {
			return gap
		}
	}
	return ""
}
