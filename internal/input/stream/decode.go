package stream

import (
	"bufio"
	"cmp"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/unreadable"
)

// maxEncodings bounds the decompressors of one body, each of which has its own buffers.
const maxEncodings = 4

// Decode returns the text of a body with a Content-Encoding. It removes a byte-order mark, and converts UTF-16 that has one.
// It takes a body with an unknown encoding as it is. That body must be text, or compressed bytes would count as wrong data.
func Decode(body io.Reader, contentEncoding string) (io.Reader, error) {
	names := strings.Split(strings.ToLower(contentEncoding), ",")
	if len(names) > maxEncodings {
		return nil, &bounded.LimitError{What: "the response", Limit: maxEncodings, Unit: "encodings"}
	}
	var check transform.Transformer = transform.Nop
	for _, name := range slices.Backward(names) {
		var err error
		switch strings.TrimSpace(name) {
		case "gzip", "x-gzip":
			body, err = newGzipMembers(body)
		case "deflate":
			body, err = zlib.NewReader(body)
		case "", "identity":
		default:
			check = encoding.UTF8Validator
		}
		if errors.Is(err, io.EOF) { // an empty stream, such as that of a long poll without events
			return strings.NewReader(""), nil
		}
		if err != nil {
			return nil, err
		}
	}
	return transform.NewReader(body, transform.Chain(unicode.BOMOverride(transform.Nop), check)), nil
}

// gzipMembers passes on each member of a body as soon as it ends. By itself, gzip.Reader first waits for the next header. In a stream
// with one member for each event, the last event would then count as lost. Like gunzip, it ignores other bytes after a
// member, such as a line end.
type gzipMembers struct {
	body   *bufio.Reader
	member *gzip.Reader
}

func newGzipMembers(body io.Reader) (gzipMembers, error) {
	buffered := bufio.NewReader(body)
	member, err := gzip.NewReader(buffered)
	return gzipMembers{buffered, member}, err
}

func (g gzipMembers) Read(p []byte) (int, error) {
	g.member.Multistream(false)
	n, err := g.member.Read(p)
	switch {
	case !errors.Is(err, io.EOF):
		return n, err
	case n > 0:
		return n, nil
	}
	const firstHeaderByte = 0x1f
	if next, err := g.body.Peek(1); err != nil || next[0] != firstHeaderByte {
		return 0, cmp.Or(err, io.EOF)
	}
	return 0, g.member.Reset(g.body)
}

// IsPlain reports whether Decode is sure to leave a body as it is. That saves most responses a copy.
func IsPlain(body, contentEncoding string) bool {
	const lowestMarkByte = 0xef // the marks begin with EF, FE or FF
	return body == "" || contentEncoding == "" && body[0] < lowestMarkByte
}

// IsWrongEncoding reports whether an error of Decode or its reader is due to the Content-Encoding, and not to a damaged body.
func IsWrongEncoding(err error) bool {
	return errors.Is(err, gzip.ErrHeader) || errors.Is(err, zlib.ErrHeader) || errors.Is(err, encoding.ErrInvalidUTF8)
}

// EncodingError returns the error for a body that cannot be read with its Content-Encoding. It wraps unreadable.Err and the cause.
func EncodingError(contentEncoding string, cause error) error {
	return fmt.Errorf("%w with the Content-Encoding %.40q (%w): the header must be true, and name gzip, deflate or no compression",
		unreadable.Err, contentEncoding, cause)
}
