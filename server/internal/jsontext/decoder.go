package jsontext

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Decoder reads a stream of any length. It bounds each value that is decoded at once, because that is held in memory.
type Decoder struct {
	*json.Decoder
	MaxValueBytes int64
	from          io.Reader
	read          int64
}

// NewDecoder returns a decoder for values of at most maxValueBytes.
func NewDecoder(from io.Reader, maxValueBytes int64) *Decoder {
	d := &Decoder{MaxValueBytes: maxValueBytes, from: from}
	d.Decoder = json.NewDecoder(boundedReader{d})
	return d
}

// More reports whether the current array or object has another element. Unlike json.Decoder, it reports none if the stream ends or
// fails before one begins. The next call of Token then returns that error.
func (d *Decoder) More() bool {
	if !d.Decoder.More() {
		return false
	}
	rest := d.Buffered()
	var next [1]byte
	for {
		if n, _ := rest.Read(next[:]); n == 0 {
			return false
		}
		if !strings.ContainsRune(" \t\r\n", rune(next[0])) {
			return true
		}
	}
}

// Token returns the next token. If the stream is truncated, the error is io.EOF or io.ErrUnexpectedEOF.
func (d *Decoder) Token() (json.Token, error) {
	token, err := d.Decoder.Token()
	return token, normalizeTruncation(err)
}

// Decode reads the next value. If the stream is truncated, the error is io.EOF or io.ErrUnexpectedEOF.
func (d *Decoder) Decode(to any) error { return normalizeTruncation(d.Decoder.Decode(to)) }

// normalizeTruncation replaces the syntax error that json.Decoder returns after More has met the end of the stream.
func normalizeTruncation(err error) error {
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok && syntax.Error() == "unexpected end of JSON input" {
		return io.ErrUnexpectedEOF
	}
	return err
}

type boundedReader struct{ *Decoder }

func (r boundedReader) Read(p []byte) (int, error) {
	room := r.MaxValueBytes - (r.read - r.InputOffset())
	if room <= 0 {
		return 0, fmt.Errorf("a value exceeds the limit of %d MiB", r.MaxValueBytes>>20)
	}
	n, err := r.from.Read(p[:min(int64(len(p)), room)])
	r.read += int64(n)
	return n, err
}
