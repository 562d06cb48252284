// Package bounded reads input that may have no end, such as a damaged file or the answer of a broken service.
package bounded

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
)

// MaxRecord is the length in bytes of the longest line in a file of records.
const MaxRecord = 64 << 20

// LimitError reports that an input is too large.
type LimitError struct {
	What  string
	Limit int
	Unit  string // of Limit, such as "keys"; if it is empty, Limit is in bytes and a multiple of 1 MiB
}

func (e *LimitError) Error() string {
	if e.Unit != "" {
		return fmt.Sprintf("%s has more than the limit of %d %s", e.What, e.Limit, e.Unit)
	}
	return fmt.Sprintf("%s is longer than the limit of %d MiB", e.What, e.Limit>>20)
}

// Exceeded reports whether an error is a LimitError. Asking again would only take the time and the memory again.
func Exceeded(err error) bool {
	_, is := errors.AsType[*LimitError](err)
	return is
}

// Line is like ReadBytes('\n'), but refuses a line of more than limit bytes.
func Line(r *bufio.Reader, limit int) ([]byte, error) {
	var pieces [][]byte // a growing buffer would need a multiple of the limit
	for size := 0; ; {
		piece, err := r.ReadSlice('\n')
		if size += len(piece); size > limit {
			return nil, &LimitError{What: "a line", Limit: limit}
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return bytes.Join(append(pieces, piece), nil), err
		}
		pieces = append(pieces, bytes.Clone(piece))
	}
}

// Reader fails when it has given Limit bytes since its start or the last Reset. Unlike io.LimitReader, it says why.
type Reader struct {
	In    io.Reader
	What  string // names the input in the error
	Limit int
	count int
}

func (r *Reader) Read(p []byte) (int, error) {
	if r.count >= r.Limit {
		return 0, &LimitError{What: r.What, Limit: r.Limit}
	}
	n, err := r.In.Read(p[:min(len(p), r.Limit-r.count)])
	r.count += n
	return n, err
}

// Reset allows another Limit bytes.
func (r *Reader) Reset() { r.count = 0 }
