package stream

import (
	"bufio"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/unreadable"
)

// ErrEncoding marks a body that is no text, and whose Content-Encoding is unknown. Such an error also wraps unreadable.Err.
var ErrEncoding = errors.New("the Content-Encoding must be gzip, deflate or none")

// maxEncodings bounds the decompressors of one body, each of which has its own buffers.
const maxEncodings = 4

// Decode returns the text of a body with a Content-Encoding. It removes a byte-order mark, and converts UTF-16 that has one.
// It waits for the first bytes of the body. If these are text, the header is untrue, and is ignored.
func Decode(body io.Reader, encoding string) (io.Reader, error) {
	for i, name := range layersOf(encoding) {
		layer := bufio.NewReader(body)
		body = layer
		if _, err := layer.Peek(1); err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		start, _ := layer.Peek(layer.Buffered()) // it reads nothing more
		if isText(start) {
			break
		}
		if i == maxEncodings {
			return nil, &bounded.LimitError{What: "the response", Limit: maxEncodings, Unit: "encodings"}
		}
		var err error
		body, err = decompress(layer, name)
		if err != nil {
			return nil, err
		}
	}
	return transform.NewReader(body, unicode.BOMOverride(transform.Nop)), nil
}

// layersOf returns the names in a Content-Encoding, the outermost first.
func layersOf(encoding string) (names []string) {
	for _, name := range slices.Backward(strings.Split(strings.ToLower(encoding), ",")) {
		names = append(names, strings.TrimSpace(name))
	}
	return names
}

// isText reports whether the start of a body is text in UTF-8 or in a code page. Compressed data has a control character in one of nine
// bytes, so only a short start must also be valid UTF-8 to tell them apart.
func isText(start []byte) bool {
	const surelyLongEnough = 128
	return !slices.ContainsFunc(start, isControl) && (len(start) >= surelyLongEnough || utf8.Valid(start))
}

func isControl(b byte) bool { return b < ' ' && b != '\t' && b != '\n' && b != '\r' }

// IsPlain reports whether Decode is sure to leave a body as it is. That saves most responses a copy.
func IsPlain(body, encoding string) bool {
	const lowestMarkByte = 0xef // the marks begin with EF, FE or FF
	return body == "" || encoding == "" && body[0] < lowestMarkByte
}

func decompress(body *bufio.Reader, encoding string) (io.Reader, error) {
	switch encoding {
	case "gzip", "x-gzip":
		if !hasGzipHeader(body) {
			return body, nil
		}
		member, err := gzip.NewReader(body)
		return &gzipMembers{body, member}, err
	case "deflate":
		if hasZlibHeader(body) {
			return zlib.NewReader(body)
		}
		if start, _ := body.Peek(body.Buffered()); !slices.ContainsFunc(start, isControl) { // a short block ends with zeros
			return body, nil
		}
		return flate.NewReader(body), nil // some servers leave out the header
	}
	if noCompression.MatchString(encoding) {
		return body, nil
	}
	return nil, fmt.Errorf("%w: %w, not %.40q: send Accept-Encoding: gzip", unreadable.Err, ErrEncoding, encoding)
}

// noCompression matches common mistakes, which browsers ignore: the names of transfer codings, character sets and media types.
var noCompression = regexp.MustCompile(`^(|identity|none|binary|[78]bit|(aws-)?chunked|(utf|iso|windows|cp|latin)[-\d].*|(us-)?ascii|.+/.+)$`)

func hasGzipHeader(body *bufio.Reader) bool {
	const magic = "\x1f\x8b"
	header, _ := body.Peek(len(magic)) // a header that is cut off counts as one
	return len(header) > 0 && strings.HasPrefix(magic, string(header))
}

// gzipMembers reads all members of a body. It ignores other bytes after them, such as a line end.
type gzipMembers struct {
	body   *bufio.Reader
	member *gzip.Reader
}

func (g *gzipMembers) Read(p []byte) (int, error) {
	for {
		g.member.Multistream(false)
		n, err := g.member.Read(p)
		if !errors.Is(err, io.EOF) {
			return n, err
		}
		if n > 0 { // the next member of a stream may come much later
			return n, nil
		}
		if _, err := g.body.Peek(1); err != nil {
			return 0, err
		}
		if !hasGzipHeader(g.body) {
			return 0, io.EOF
		}
		if err := g.member.Reset(g.body); err != nil {
			return 0, err
		}
	}
}

// hasZlibHeader checks the method and the checksum of RFC 1950, section 2.2.
func hasZlibHeader(body *bufio.Reader) bool {
	header, err := body.Peek(2)
	return err == nil && header[0]&0x0f == 8 && binary.BigEndian.Uint16(header)%31 == 0
}
