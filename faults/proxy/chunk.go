package proxy

import (
	"slices"
	"time"

	"chaosctl/internal/network/protocol"
)

// chunk is data that arrived at once, or a piece of that. All its positions count from the start of the data that arrived.
type chunk struct {
	data     []byte
	start    int // the position of data
	arrived  time.Time
	isStream bool // the connection does not carry HTTP/1
	isFirst  bool // of the server
	marks    []mark
	signals  []protocol.Signal   // of the client
	parts    []protocol.Response // of the server
	settled  []protocol.Settlement

	exchanges *chunk // see ActiveRule.view; nil for most protocols

	end error // instead of data: why no more follows
}

// mark is the beginning of a request, or of its response.
type mark struct {
	*request
	others    []*request // that share the response
	position  int
	isRefusal bool
}

// head returns the mark at the start of the chunk, or nil.
func (c chunk) head() *mark {
	if len(c.marks) == 0 || c.marks[0].position != c.start {
		return nil
	}
	return &c.marks[0]
}

// cut splits the chunk at the position of a mark.
func (c chunk) cut(position int) (before, after chunk) {
	before, after = c, c
	after.start = position
	before.data, after.data = c.data[:position-c.start], c.data[position-c.start:]
	before.marks, after.marks = cutBefore(c.marks, func(m mark) bool { return m.position >= position })
	before.signals, after.signals = cutBefore(c.signals, func(s protocol.Signal) bool { return s.End > position })
	before.parts, after.parts = cutBefore(c.parts, func(r protocol.Response) bool { return r.Start >= position })
	return before, after
}

func cutBefore[T any](all []T, isAfter func(T) bool) (before, after []T) {
	i := slices.IndexFunc(all, isAfter)
	if i < 0 {
		return all, nil
	}
	return all[:i], all[i:]
}
