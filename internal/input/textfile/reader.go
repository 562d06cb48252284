package textfile

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// EncodingError reports bytes that are not text. It does not quote the text, which may be a secret.
type EncodingError struct {
	line    int
	problem string
}

func (e *EncodingError) Error() string {
	return fmt.Sprintf("line %d: %s; save the file as UTF-8", e.line, e.problem)
}

// NewReader returns a reader that works like Decode, for input of any size. It waits for the first byte. The reader returns the text
// before an invalid byte, and then an *EncodingError.
func NewReader(from io.Reader) io.Reader {
	in := bufio.NewReaderSize(from, 32<<10)
	start, _ := in.Peek(1) // the first Read reports an error
	return transform.NewReader(in, transform.Chain(unicode.BOMOverride(transform.Nop), &validator{isUTF16: isUTF16(start)}))
}

// isUTF16 reports whether a text starts with 0xFE or 0xFF, as the marks of UTF-16 do. UTF-8 has neither byte.
func isUTF16(start []byte) bool { return len(start) > 0 && start[0] >= 0xFE }

// validator refuses decoded input that is not text, and converts CRLF to LF.
type validator struct {
	transform.NopResetter
	isUTF16 bool // the library replaces invalid UTF-16 by U+FFFD, and reports no error
	lines   int  // line feeds so far
}

// Transform implements transform.Transformer.
func (v *validator) Transform(dst, src []byte, atEOF bool) (written, read int, _ error) {
	for read < len(src) {
		rest := src[read:]
		c, size := utf8.DecodeRune(rest)
		problem := ""
		switch {
		case !atEOF && (!utf8.FullRune(rest) || string(rest) == "\r"):
			return written, read, transform.ErrShortSrc
		case written+size > len(dst):
			return written, read, transform.ErrShortDst
		case c == utf8.RuneError && size == 1:
			problem = fmt.Sprintf("the byte 0x%02X is not valid UTF-8", rest[0])
		case c == utf8.RuneError && v.isUTF16:
			problem = "the UTF-16 is invalid, or has the replacement character U+FFFD"
		case c == 0:
			problem = "the byte 0x00 (NUL) is not text: this may be UTF-16 without a byte-order mark, or UTF-32"
		case c == '\n':
			v.lines++
		}
		if problem != "" {
			return written, read, &EncodingError{v.lines + 1, problem}
		}
		if c != '\r' || !bytes.HasPrefix(rest, []byte("\r\n")) {
			written += copy(dst[written:], rest[:size])
		}
		read += size
	}
	return written, read, nil
}
