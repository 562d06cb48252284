// Package edn reads a series of maps in EDN (github.com/edn-format/edn) or JSON, one at a time. It also accepts the other forms
// that Clojure prints into the errors of a history.
package edn

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"chaosctl/internal/input/textfile"
)

// Limits of the input.
const (
	maxFileBytes = 1 << 30
	maxMapBytes  = 16 << 20
	maxValues    = 1 << 20 // in a map; each takes far more memory than its text
	maxDepth     = 100
)

// Reader reads maps that follow each other, or that stand in vectors or lists.
type Reader struct {
	in       *bufio.Reader
	err      error // the first one; afterwards the input seems to have ended
	line     int
	offset   int
	limit    int  // of offset
	values   int  // in the current map
	closer   byte // of the vector or list around the maps, or 0
	openedAt int  // its line
	isJSON   bool // of the current map
	token    []byte
	stack    []Value // elements of the open collections
}

// NewReader returns a reader of UTF-8, or of UTF-16 with a byte-order mark.
func NewReader(in io.Reader) *Reader {
	raw := bufio.NewReader(in)
	head, _ := raw.Peek(2) // Next reports errors
	isCompressed := string(head) == "\x1f\x8b"
	r := &Reader{in: bufio.NewReaderSize(textfile.NewReader(raw), 1<<16), line: 1}
	if file, ok := in.(fs.File); ok { // reading up to the limit would take long
		if info, err := file.Stat(); err == nil && info.Size() > maxFileBytes {
			r.fail("a file may have at most %d MiB", maxFileBytes>>20)
		}
	}
	if isCompressed {
		r.fail("the file is compressed: unpack it with gunzip")
	}
	return r
}

// Next returns the next map and the line in which it begins, or io.EOF. Other errors begin with their line.
func (r *Reader) Next() (m Value, line int, err error) {
	r.values, r.isJSON = 0, false
	for r.limit = min(r.offset+maxMapBytes, maxFileBytes); r.err == nil; {
		c, ok := r.skip(0)
		line = r.line
		switch {
		case !ok && r.closer != 0:
			r.fail("the file ends before the %q of the list that begins in line %d: it may be truncated", r.closer, r.openedAt)
		case !ok && r.err == nil:
			return Value{}, line, io.EOF
		case !ok:
		case r.closer == 0 && (c == '[' || c == '('):
			r.closer, r.openedAt = closerOf(r.take()), line
		case r.closer != 0 && c == r.closer:
			r.take()
			r.closer = 0
		default:
			if m = r.value(0); m.Kind != Map {
				r.line = line
				r.fail("expected an operation, which is a map such as {:type :invoke ...}, but found %s", m.Brief())
			} else if r.err == nil {
				return m, line, nil
			}
		}
	}
	return Value{}, line, r.err
}

func (r *Reader) fail(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf("line %d: %s", r.line, fmt.Sprintf(format, args...))
	}
}

// peek returns the next byte, or false at the end.
func (r *Reader) peek() (byte, bool) {
	next, err := r.in.Peek(1)
	switch {
	case err != nil:
		r.stop(err)
	case r.offset >= r.limit:
		r.fail("an operation may have at most %d MiB, and a file %d MiB", maxMapBytes>>20, maxFileBytes>>20)
	case r.err == nil:
		return next[0], true
	}
	return 0, false
}

func (r *Reader) stop(err error) {
	if _, hasLine := errors.AsType[*textfile.EncodingError](err); hasLine {
		r.err = cmp.Or(r.err, err)
	} else if !errors.Is(err, io.EOF) {
		r.fail("%v", err)
	}
}

// take consumes the byte that peek has returned.
func (r *Reader) take() byte {
	c, _ := r.in.ReadByte()
	if r.offset++; c == '\n' {
		r.line++
	}
	return c
}

// skip consumes spaces, commas, comments and discarded values, and returns the next byte.
func (r *Reader) skip(depth int) (byte, bool) {
	for {
		c, ok := r.peek()
		switch {
		case !ok:
			return 0, false
		case isSpace(c):
			r.take()
		case c == ';':
			for ; ok && c != '\n'; c, ok = r.peek() {
				r.take()
			}
		case c == '#' && r.isNext("#_"):
			r.take()
			r.take()
			r.value(depth + 1)
		default:
			return c, true
		}
	}
}

func (r *Reader) isNext(text string) bool {
	next, _ := r.in.Peek(len(text)) // peek reports errors
	return string(next) == text
}

func isSpace(c byte) bool { return c == ' ' || c == ',' || c >= '\t' && c <= '\r' }

func closerOf(opener byte) byte { return ")]}"[strings.IndexByte("([{", opener)] }
