package protocol

// OpeningSize returns how many of a client's first bytes must come at once to cause no exchange.
func OpeningSize(data []byte) int {
	size := min(len(data), openingSize)
	if decoderOfOpening(data[:size], false) == nil {
		return 0
	}
	return size
}
