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
