package durable

import "iter"

// unsyncedData undoes the changes of a file since its last sync. Pages lack their trailing zeros.
type unsyncedData struct {
	size     int64            // at the sync
	floor    int64            // the least size since then
	setSize  int64            // by the last truncation or fallocate; 0 if there was none
	pages    map[int64][]byte // as synced, of those that may have changed
	isMapped bool             // any page may have changed, and one that is missing had only zeros
	order    int              // higher for a later change

	savedBytes int64
}

func newUnsyncedData(size int64) *unsyncedData {
	return &unsyncedData{size: size, floor: size, pages: map[int64][]byte{}}
}

// pageOverhead is about the memory of an entry in a map of pages.
const pageOverhead = 64

func (u *unsyncedData) save(number int64, page []byte) {
	former, isSaved := u.pages[number]
	if !isSaved {
		u.savedBytes += pageOverhead
	}
	u.pages[number] = page
	u.savedBytes += int64(len(page) - len(former))
}

func (u *unsyncedData) forget(number int64) {
	if page, isSaved := u.pages[number]; isSaved {
		u.savedBytes -= int64(len(page)) + pageOverhead
		delete(u.pages, number)
	}
}

// isEmpty reports whether there is nothing to undo in a file of some size.
func (u *unsyncedData) isEmpty(size int64) bool {
	return len(u.pages) == 0 && !u.isMapped && u.size == size && u.floor == size
}

// sizeAfter returns the size that the sync of a range saves of a file with a current size.
func (u *unsyncedData) sizeAfter(r pageRange, current int64) int64 {
	size := max(u.floor, u.setSize)
	if r.first*pageSize < current {
		size = max(size, r.end*pageSize)
	}
	return min(size, current)
}

// syncRange makes some pages durable, as msync and a write with O_DSYNC do. It also saves a truncation, and as much of the length as
// those pages need. The function yields the current pages of the file.
//
// For example, a file has the synced page A. The node appends B, C and D, and syncs only C. The durable file then has three pages:
// A, zeros and C. So B, which a cut could undo by the length alone, now needs a saved page.
func (u *unsyncedData) syncRange(r pageRange, current int64, dataPages func(pageRange) iter.Seq2[int64, []byte]) {
	u.floor = min(u.floor, current)
	size := u.sizeAfter(r, current)
	if u.floor < max(u.size, size) {
		tail := pageRange{u.floor / pageSize, pagesIn(max(u.size, size))}
		for number, page := range tail.within(u.pages) {
			if number < pagesIn(size) {
				u.save(number, pageBelow(u.floor, number, page))
			} else {
				u.forget(number)
			}
		}
		u.saveAppended(dataPages(pageRange{tail.first, min(r.first, pagesIn(size))}))
		u.saveAppended(dataPages(pageRange{max(tail.first, r.end), pagesIn(size)}))
	}
	u.size = size
	u.floor = size
	for number := range r.within(u.pages) {
		u.forget(number)
	}
	if u.isMapped {
		for number, page := range dataPages(r) {
			u.save(number, compact(page))
		}
	}
}

// saveAppended saves pages without the bytes that were appended to them.
func (u *unsyncedData) saveAppended(pages iter.Seq2[int64, []byte]) {
	if u.isMapped {
		return
	}
	for number, page := range pages {
		if _, isSaved := u.pages[number]; !isSaved {
			u.save(number, pageBelow(u.floor, number, page))
		}
	}
}
