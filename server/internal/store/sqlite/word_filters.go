package sqlite

import (
	"sync"

	"chaosctl/server/internal/fulltext"
)

const (
	blockRows      = 64   // as many as a rowSet has bits
	filterBits     = 2048 // for each memory
	hashesPerWord  = 4
	maxFilterWords = 256 // with more words, a filter would match too much
)

// wordFilters has a Bloom filter of the words of each memory that the full-text index lacks. A search finds with them the
// few new memories that it has to read.
type wordFilters struct {
	mu     sync.Mutex
	first  int64                  // rowid of the first memory with a filter
	next   int64                  // the one after the last
	blocks map[int64]*filterBlock // by rowid / blockRows
	hashes []uint64               // buffer
}

// filterBlock has the filters of consecutive memories.
type filterBlock struct {
	bits  [filterBits]rowSet
	all   rowSet // memories with too many words, which may contain any word
	words [blockRows]int
}

// rowSet has one bit for each memory of a block.
type rowSet uint64

func (s rowSet) has(row int64) bool { return s>>row&1 != 0 }

// indexedText holds the columns of a memory that the full-text index covers.
type indexedText struct{ title, content, tags string }

// reset removes all filters. The next memory that gets one has the given rowid.
func (f *wordFilters) reset(next int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.first, f.next, f.blocks = next, next, map[int64]*filterBlock{}
}

// add adds the next memories.
func (f *wordFilters) add(texts []indexedText) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, text := range texts {
		number, row := f.next/blockRows, f.next%blockRows
		block := f.blocks[number]
		if block == nil {
			block = &filterBlock{}
			f.blocks[number] = block
		}
		f.next++
		f.hashes = f.hashes[:0]
		for _, part := range [...]string{text.title, text.content, text.tags} {
			f.hashes = fulltext.AppendHashes(f.hashes, part)
		}
		block.add(row, f.hashes)
	}
}

// add sets the filter of a memory.
func (b *filterBlock) add(row int64, words []uint64) {
	set := rowSet(1) << row
	if b.words[row] = len(words); len(words) > maxFilterWords {
		b.all |= set
		return
	}
	for _, hash := range words {
		for range hashesPerWord {
			b.bits[hash%filterBits] |= set
			hash /= filterBits
		}
	}
}

// remove removes the filters of memories that the index has now.
func (f *wordFilters) remove(indexed int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for f.first <= indexed && f.first < f.next {
		end := min((f.first/blockRows+1)*blockRows, indexed+1, f.next)
		if end%blockRows == 0 {
			delete(f.blocks, f.first/blockRows)
		}
		f.first = end
	}
}

// firstRow returns the rowid of the first memory with a filter.
func (f *wordFilters) firstRow() int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.first
}

// termFilter has the hashes of the words in each form of a term.
type termFilter [][]uint64

func newTermFilter(t fulltext.Term) (filter termFilter) {
	for _, form := range t.Forms {
		if words := fulltext.AppendHashes(nil, form); len(words) > 0 {
			filter = append(filter, words)
		}
	}
	return filter
}

// rows returns the memories of a block that may contain the term.
func (t termFilter) rows(block *filterBlock) rowSet {
	found := block.all
	for _, words := range t {
		form := ^rowSet(0)
		for _, hash := range words {
			for range hashesPerWord {
				form &= block.bits[hash%filterBits]
				hash /= filterBits
			}
		}
		found |= form
	}
	return found
}

// find returns the memories with a filter that may contain terms, newest first, and the range of those that were looked
// at, with their number of words.
func (f *wordFilters) find(terms []termFilter, after, upto int64) (found []unindexedRow, first, next int64, words float64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	first, next = max(f.first, after+1), min(f.next, upto+1)
	if first >= next {
		return nil, next, next, 0
	}
	for number := (next - 1) / blockRows; number >= first/blockRows; number-- {
		block := f.blocks[number]
		sets := make([]rowSet, len(terms))
		for i, t := range terms {
			sets[i] = t.rows(block)
		}
		for rowid := min(next, (number+1)*blockRows) - 1; rowid >= max(first, number*blockRows); rowid-- {
			row := rowid % blockRows
			words += float64(block.words[row])
			found = appendRow(found, rowid, sets, row)
		}
	}
	return found, first, next, words
}

func appendRow(found []unindexedRow, rowid int64, sets []rowSet, row int64) []unindexedRow {
	terms := uint64(0)
	for i, set := range sets {
		if set.has(row) {
			terms |= 1 << i
		}
	}
	if terms == 0 {
		return found
	}
	return append(found, unindexedRow{rowid, terms})
}
