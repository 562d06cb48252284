package proxy

import "io"

// halver sends the first half of a response while the rest still arrives.
//
// It never sends more than half of the bytes that it has seen or that the server has announced. With a Content-Length of 10 MB, it passes
// the first 5 MB on as they come. With 40,000 rows, it sends one row for every two. The header of HTTP does not count, so the caller sees
// the status of a success.
type halver struct {
	client io.Writer
	id     int

	unsent      []piece
	unsentSize  int
	isTruncated bool // it has dropped data, and can send nothing after that

	// Bytes of the response:
	header, received, remaining, sent int
}

// piece is data of the response, or of other messages in between.
type piece struct {
	data       []byte
	isResponse bool
}

// add always returns true, because the server must finish also if the client reads nothing.
func (h *halver) add(next chunk) bool {
	taken := 0
	for _, part := range next.parts {
		if part.ID != h.id {
			continue
		}
		start, end := part.Start-next.start, part.End-next.start
		h.keep(piece{data: next.data[taken:start]})
		h.keep(piece{data: next.data[start:end], isResponse: true})
		taken = end
		h.header += part.HeaderSize
		h.received += end - start
		h.remaining = part.Remaining
	}
	h.keep(piece{data: next.data[taken:]})
	if h.bodySize() > 0 {
		h.sendUpTo(h.header + h.bodySize()/2)
	}
	return true
}

func (h *halver) bodySize() int { return h.received + h.remaining - h.header }

// end cuts a response that has had no body.
func (h *halver) end(isFinished bool) {
	switch {
	case h.bodySize() > 0:
	case isFinished:
		h.sendUpTo(h.header / 2)
	default:
		h.sendUpTo(h.header)
	}
}

func (h *halver) keep(p piece) {
	h.isTruncated = h.isTruncated || h.unsentSize > maxWithheld
	if len(p.data) > 0 && !h.isTruncated {
		h.unsent = append(h.unsent, p)
		h.unsentSize += len(p.data)
	}
}

func (h *halver) sendUpTo(total int) {
	for h.sent < total && len(h.unsent) > 0 {
		first := &h.unsent[0]
		size := len(first.data)
		if first.isResponse {
			size = min(size, total-h.sent)
			h.sent += size
		}
		if _, err := h.client.Write(first.data[:size]); err != nil {
			h.unsent = nil
			h.isTruncated = true
			return
		}
		h.unsentSize -= size
		first.data = first.data[size:]
		if len(first.data) == 0 {
			h.unsent = h.unsent[1:]
		}
	}
}
