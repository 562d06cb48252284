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
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/unreadable"
)

// ErrEncoding marks a body whose Content-Encoding is unknown or untrue. Only an unknown one also wraps unreadable.Err.
var ErrEncoding = errors.New("the Content-Encoding must be gzip, deflate or none")

// maxEncodings bounds the decompressors of one body, each of which has its own buffers.
const maxEncodings = 4

// Decode returns the text of a body with a Content-Encoding. It removes a byte-order mark, and converts UTF-16 that has one.
// It waits for the first bytes of the body.
func Decode(body io.Reader, encoding string) (io.Reader, error) {
	names := strings.Split(strings.ToLower(encoding), ",")
	if len(names) > maxEncodings {
		return nil, &bounded.LimitError{What: "the response", Limit: maxEncodings, Unit: "encodings"}
	}
	for _, name := range slices.Backward(names) {
		var err error
		body, err = decompress(bufio.NewReader(body), strings.TrimSpace(name))
		if err != nil {
			return nil, err
		}
	}
	return transform.NewReader(body, unicode.BOMOverride(transform.Nop)), nil
}

// IsPlain reports whether Decode is sure to leave a body as it is. That saves most responses a copy.
func IsPlain(body, encoding string) bool {
	const lowestMarkByte = 0xef // the marks begin with EF, FE or FF
	return body == "" || encoding == "" && body[0] < lowestMarkByte
}

func decompress(body *bufio.Reader, encoding string) (io.Reader, error) {
	switch _, err := body.Peek(1); {
	case errors.Is(err, io.EOF): // an empty body has no encoding
		return body, nil
	case err != nil:
		return nil, err
	}
	switch encoding {
	case "", "identity":
		return body, nil
	case "none", "binary", "utf-8", "utf8", "us-ascii", "iso-8859-1": // common mistakes, which browsers ignore
		return body, nil
	case "gzip", "x-gzip":
		content, err := gzip.NewReader(body)
		if errors.Is(err, gzip.ErrHeader) {
			return nil, fmt.Errorf("%w: %w", ErrEncoding, err)
		}
		return content, err
	case "deflate":
		if hasZlibHeader(body) {
			return zlib.NewReader(body)
		}
		return flate.NewReader(body), nil // some servers leave it out
	}
	return nil, fmt.Errorf("%w: %w, not %.40q: send Accept-Encoding: gzip", unreadable.Err, ErrEncoding, encoding)
}

// hasZlibHeader checks the method and the checksum of RFC 1950, section 2.2.
func hasZlibHeader(body *bufio.Reader) bool {
	header, err := body.Peek(2)
	return err == nil && header[0]&0x0f == 8 && binary.BigEndian.Uint16(header)%31 == 0
}
