package textfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// EncodingError reports bytes that are not text. It does not quote the text, which may be a secret.
type EncodingError struct{ problem string }

func (e *EncodingError) Error() string { return e.problem + "; save the file as UTF-8" }

// NewReader returns a reader that works like Decode, for input of any size. It returns the text before an invalid byte, and
// then an *EncodingError. It does not wait for more input after a line.
func NewReader(from io.Reader) io.Reader { return &reader{from: from} }

// NewLenientReader converts UTF-16 and skips a byte-order mark, but passes on all other input as it is. It suits formats whose own
// parser judges the bytes: one that allows Latin-1 in comments, or a file whose last line a crash has torn.
func NewLenientReader(from io.Reader) io.Reader { return &reader{from: from, isLenient: true} }

const chunkSize = 32 << 10

type reader struct {
	from      io.Reader
	isLenient bool

	raw     []byte // read, but not decoded
	text    []byte // decoded, but not returned
	err     error  // follows the text
	started bool
	order   binary.ByteOrder // nil for UTF-8
	heldCR  bool             // the decoded text ends with a CR, which a LF may follow
	lines   int              // line feeds so far
}

func (r *reader) Read(p []byte) (int, error) {
	for len(r.text) == 0 && r.err == nil {
		if r.started && r.isVerbatim() {
			return r.from.Read(p)
		}
		r.fill()
	}
	if len(r.text) == 0 {
		return 0, r.err
	}
	n := copy(p, r.text)
	r.text = r.text[n:]
	return n, nil
}

func (r *reader) isVerbatim() bool { return r.isLenient && r.order == nil }

// fill reads once, and decodes all complete characters.
func (r *reader) fill() {
	r.raw = slices.Grow(r.raw, chunkSize)
	n, err := r.from.Read(r.raw[len(r.raw):cap(r.raw)])
	r.raw, r.err = r.raw[:len(r.raw)+n], err
	if !r.started && !r.start() {
		return
	}
	if r.isVerbatim() {
		r.text, r.raw = r.raw, nil
		return
	}
	var text []byte
	if r.heldCR {
		text = append(text, '\r')
	}
	decode := r.decodeUTF8
	if r.order != nil {
		decode = r.decodeUTF16
	}
	text, used, problem := decode(text, errors.Is(err, io.EOF))
	r.raw = r.raw[:copy(r.raw, r.raw[used:])]
	// NUL is the sign of a binary file, or of UTF-16 that was appended to UTF-8.
	if i := bytes.IndexByte(text, 0); i >= 0 {
		text, problem = text[:i], "the byte 0x00 (NUL) is not text"
	}
	r.lines += bytes.Count(text, []byte("\n"))
	if problem != "" {
		r.err = &EncodingError{fmt.Sprintf("line %d: %s", r.lines+1, problem)}
	}
	if r.heldCR = false; r.err == nil {
		text, r.heldCR = bytes.CutSuffix(text, []byte("\r"))
	}
	r.text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
}

// start detects the encoding and skips a byte-order mark. It returns false if it needs more bytes, or has failed.
func (r *reader) start() bool {
	const utf8Mark, utf32LE, utf32BE = "\xef\xbb\xbf", "\xff\xfe\x00\x00", "\x00\x00\xfe\xff"
	head := string(r.raw[:min(len(r.raw), 4)])
	isPartOf := func(mark string) bool { return len(head) < len(mark) && strings.HasPrefix(mark, head) }
	if r.err == nil && (len(head) < 2 || isPartOf(utf8Mark) || isPartOf(utf32LE) || len(head) < 4 && strings.Contains(head, "\x00")) {
		return false
	}
	switch {
	case head == utf32LE, head == utf32BE:
		r.err = &EncodingError{"UTF-32 is not supported"}
		return false
	case strings.HasPrefix(head, utf8Mark):
		r.raw = r.raw[len(utf8Mark):]
	case strings.HasPrefix(head, "\xff\xfe"):
		r.order, r.raw = binary.LittleEndian, r.raw[2:]
	case strings.HasPrefix(head, "\xfe\xff"):
		r.order, r.raw = binary.BigEndian, r.raw[2:]
	// Without a byte-order mark, UTF-16 shows in the zero bytes of two first characters from ASCII.
	case (len(head) == 2 || len(head) == 4 && head[3] == 0) && head[0] != 0 && head[1] == 0:
		r.order = binary.LittleEndian
	case (len(head) == 2 || len(head) == 4 && head[2] == 0) && head[0] == 0 && head[1] != 0:
		r.order = binary.BigEndian
	}
	r.started = true
	return true
}

// decodeUTF8 appends the valid start of r.raw to a text, and returns how many bytes it has used.
func (r *reader) decodeUTF8(text []byte, atEnd bool) (_ []byte, used int, problem string) {
	if utf8.Valid(r.raw) {
		return append(text, r.raw...), len(r.raw), ""
	}
	for atEnd || utf8.FullRune(r.raw[used:]) {
		c, size := utf8.DecodeRune(r.raw[used:])
		if c == utf8.RuneError && size == 1 {
			problem = fmt.Sprintf("the byte 0x%02X is not valid UTF-8", r.raw[used])
			break
		}
		used += size
	}
	return append(text, r.raw[:used]...), used, problem
}

// decodeUTF16 exists because the decoders of unicode/utf16 and golang.org/x/text silently replace invalid input.
func (r *reader) decodeUTF16(text []byte, atEnd bool) (_ []byte, used int, problem string) {
	for len(r.raw)-used >= 2 {
		data := r.raw[used:]
		unit := r.order.Uint16(data)
		c, size := rune(unit), 2
		if utf16.IsSurrogate(c) {
			if len(data) >= 4 {
				c, size = utf16.DecodeRune(c, rune(r.order.Uint16(data[2:]))), 4
			} else if !atEnd {
				break
			}
			if size == 2 || c == utf8.RuneError {
				return text, used, fmt.Sprintf("the unpaired surrogate 0x%04X is not valid UTF-16", unit)
			}
		}
		text, used = utf8.AppendRune(text, c), used+size
	}
	if atEnd && used < len(r.raw) {
		problem = fmt.Sprintf("the last byte 0x%02X is not valid UTF-16", r.raw[used])
	}
	return text, used, problem
}
