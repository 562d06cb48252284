package history

// Value is the text behind a ContentHash. Built-in checkers compare only hashes.
type Value struct {
	Hash string `json:"hash"`
	Data string `json:"data"`
}

// ValuesByHash returns the values that the history has kept.
func (h *History) ValuesByHash() map[string]string {
	all := make(map[string]string, len(h.Values))
	for _, v := range h.Values {
		all[v.Hash] = v.Data
	}
	return all
}

// MaxShortValue is the length in bytes up to which histories keep every value, and reports quote it in full.
const MaxShortValue = 64

// ValueFinder returns a function that finds a kept value by its ContentHash, or by its hash as a field.
func (h *History) ValueFinder() func(hash string) (value string, isKept bool) {
	all := h.ValuesByHash()
	for _, v := range h.Values {
		all[v.Hash[:min(len(v.Hash), fieldHashLength)]] = v.Data
	}
	return func(hash string) (string, bool) {
		value, isKept := all[hash]
		return value, isKept
	}
}
