package similar

import (
	"hash/maphash"
	"iter"
	"math/bits"
	"strings"
	"sync"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

const (
	maxRecentTitles = 1024
	maxPerWord      = 8    // newest titles that are found by one word
	wordBuckets     = 2048 // words with equal hashes modulo this number share a chain
	queryShare      = 50   // look-ups in the database take at most 1/50 of the time,
	queryBurst      = time.Second
)

// Titles finds similar titles. It keeps those written last in memory, because a query of a full-text index may cost more than a
// write. The zero value is ready for use.
type Titles struct {
	mu       sync.Mutex
	ring     []recentTitle // title number n is at n % maxRecentTitles
	next     int           // number of the next title
	newest   [wordBuckets]link
	queries  int       // calls of recent
	nextTime time.Time // when the queries so far have taken no more than their share
}

type recentTitle struct {
	titled
	key    uint64 // hash of namespace and title
	former [slots]link
	query  int // the last call of Titles.recent that found it
}

// titled is a memory with the words of its title.
type titled struct {
	id    string // empty if it was deleted
	words wordHashes
}

// A link leads to a title and to one of its words, or to its key. From there, the title's former links lead on to older
// titles with the same word. The zero value ends a chain.
type link int

func newLink(number, slot int) link { return link(number*slots + slot) }

func (l link) number() int { return int(l) / slots }
func (l link) slot() int   { return int(l) % slots }

// keySlot is the slot of a title's key. The others are indexes of its words.
const (
	keySlot = maxTitleWords
	slots   = keySlot + 1
)

// wordHashes has the hashes of the words of a title within its namespace. The rest is 0.
type wordHashes [maxTitleWords]uint64

func (w wordHashes) shared(others wordHashes) (n int) {
	for _, a := range w {
		for _, b := range others {
			if a == b && a != 0 {
				n++
			}
		}
	}
	return n
}

// Namespaces and words have different seeds. Otherwise, the two hashes would cancel out if a title contains the name of
// its namespace.
var namespaceSeed, wordSeed = maphash.MakeSeed(), maphash.MakeSeed()

// hashWords returns the hashes of the longest distinct words of a title, because these are usually rare.
func hashWords(namespace, title string) (hashes wordHashes) {
	namespaceHash := maphash.String(namespaceSeed, namespace)
	var lengths [maxTitleWords]int
	for word := range strings.FieldsFuncSeq(strings.ToLower(title), isSeparator) {
		hash, length := namespaceHash^maphash.String(wordSeed, word)|1, len(word)
		for i := range hashes {
			if hashes[i] == hash {
				break
			}
			if length > lengths[i] || length == lengths[i] && hash > hashes[i] {
				hash, hashes[i] = hashes[i], hash
				length, lengths[i] = lengths[i], length
			}
			if hash == 0 {
				break
			}
		}
	}
	return hashes
}

// Reset forgets all titles.
func (t *Titles) Reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ring != nil { // otherwise, writing zeros would only take memory
		t.ring, t.next = nil, 0
		clear(t.newest[:])
	}
}

// AddChanged adds the last memories that a transaction has written and removes the deleted ones.
func (t *Titles) AddChanged(changes []replication.Change) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i, c := range changes {
		if c.Kind != "" {
			continue
		}
		key := hashKey(c.Key)
		if known := t.find(key); known != nil {
			known.id = idOf(c.Memory)
		} else if c.Memory != nil && len(changes)-i <= maxRecentTitles {
			t.add(recentTitle{titled: titled{c.ID, hashWords(c.Namespace, c.Name)}, key: key})
		}
	}
}

// hashKey differs from the hash of a word that equals the title.
func hashKey(k merge.Key) uint64 {
	return bits.RotateLeft64(maphash.String(wordSeed, k.Namespace), 1) ^ maphash.String(wordSeed, k.Name)
}

func idOf(m *memory.Memory) string {
	if m == nil {
		return ""
	}
	return m.ID
}

func (t *Titles) add(title recentTitle) {
	if t.ring == nil {
		t.ring, t.next = make([]recentTitle, maxRecentTitles), 1 // a link to number 0 ends a chain
	}
	for slot := range title.former {
		if hash := title.hash(slot); hash != 0 {
			newest := &t.newest[hash%wordBuckets]
			title.former[slot], *newest = *newest, newLink(t.next, slot)
		}
	}
	t.ring[t.next%maxRecentTitles] = title
	t.next++
}

func (r *recentTitle) hash(slot int) uint64 {
	if slot == keySlot {
		return r.key
	}
	return r.words[slot]
}

// with returns the titles with the hash of a word or a key, newest first.
func (t *Titles) with(hash uint64) iter.Seq[*recentTitle] {
	return func(yield func(*recentTitle) bool) {
		oldest := max(1, t.next-maxRecentTitles)
		for l := t.newest[hash%wordBuckets]; l.number() >= oldest; {
			title := &t.ring[l.number()%maxRecentTitles]
			if title.hash(l.slot()) == hash && !yield(title) {
				return
			}
			l = title.former[l.slot()]
		}
	}
}

func (t *Titles) find(key uint64) *recentTitle {
	for title := range t.with(key) {
		return title
	}
	return nil
}

// recent returns titles that share a word with others.
func (t *Titles) recent(words wordHashes) (found []titled) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.queries++
	for _, word := range words {
		if word == 0 {
			break
		}
		seen := 0
		for title := range t.with(word) {
			if title.id != "" && title.query != t.queries {
				found = append(found, title.titled)
			}
			title.query = t.queries
			if seen++; seen == maxPerWord {
				break
			}
		}
	}
	return found
}

// mayQuery reports whether a look-up in the database is within its share of the time.
func (t *Titles) mayQuery(now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.nextTime.Before(now.Add(queryBurst))
}

func (t *Titles) queried(start, end time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.nextTime.Before(start) {
		t.nextTime = start
	}
	t.nextTime = t.nextTime.Add(queryShare * end.Sub(start))
}
