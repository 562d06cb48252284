package fulltext

import "unicode/utf8"

const fnvOffset, fnvPrime = 14695981039346656037, 1099511628211 // FNV-1a

// AppendHashes appends a hash of each word. Words that the index does not distinguish have equal hashes.
func AppendHashes(hashes []uint64, text string) []uint64 {
	hash, begin := uint64(fnvOffset), 0 // of the current word
	for i := range len(text) {
		if lower := asciiLower[text[i]]; lower != 0 {
			hash = (hash ^ uint64(lower)) * fnvPrime
			continue
		}
		if text[i] >= utf8.RuneSelf {
			return appendFolded(hashes, text[begin:])
		}
		if i > begin {
			hashes = append(hashes, spread(hash))
		}
		hash, begin = fnvOffset, i+1
	}
	if len(text) > begin {
		hashes = append(hashes, spread(hash))
	}
	return hashes
}

// appendFolded is AppendHashes for a text with characters beyond ASCII.
func appendFolded(hashes []uint64, text string) []uint64 {
	for word := range Words(text) {
		hash := uint64(fnvOffset)
		for _, c := range []byte(word) {
			hash = (hash ^ uint64(c)) * fnvPrime
		}
		hashes = append(hashes, spread(hash))
	}
	return hashes
}

// spread mixes a hash, because the lower bits of FNV depend on few bits of the last characters.
func spread(hash uint64) uint64 { return (hash ^ hash>>32) * 0x9E3779B97F4A7C15 }
