package durable

import (
	"iter"
	"math"

	"chaosctl/cluster/hook/filecall"
)

// pageRange has the pages from first up to, but without, end.
type pageRange struct{ first, end int64 }

// maxPages is more than a file has, and its bytes fit into an int64.
const maxPages = math.MaxInt64/pageSize - 1

func allPages() pageRange { return pageRange{0, maxPages} }

func pagesOf(s filecall.Span) pageRange {
	return pageRange{s.Offset / pageSize, pagesIn(min(s.Offset+s.Length, maxPages*pageSize))}
}

func (r pageRange) has(number int64) bool { return r.first <= number && number < r.end }

// within yields the pages of a map that are in the range. It walks the smaller of the two.
func (r pageRange) within(pages map[int64][]byte) iter.Seq2[int64, []byte] {
	return func(yield func(int64, []byte) bool) {
		if r.end-r.first > int64(len(pages)) {
			for number, page := range pages {
				if r.has(number) && !yield(number, page) {
					return
				}
			}
			return
		}
		for number := r.first; number < r.end; number++ {
			if page, ok := pages[number]; ok && !yield(number, page) {
				return
			}
		}
	}
}

// pageBelow returns the part of a page that a file of some size has.
func pageBelow(size, number int64, page []byte) []byte {
	return compact(page[:min(int64(len(page)), max(0, size-number*pageSize))])
}
