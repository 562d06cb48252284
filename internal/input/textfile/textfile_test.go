package textfile_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"

	"chaosctl/internal/input/textfile"
)

func TestDecode(t *testing.T) {
	t.Parallel()
	for name, e := range map[string]encoding.Encoding{
		"UTF-8":             unicode.UTF8,
		"UTF-8 with BOM":    unicode.UTF8BOM,
		"UTF-16LE with BOM": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE with BOM": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		for _, want := range []string{"", "a", "a = 1\n\nb = 2\n", "# é 語 😀 \ufeff\tx\ry\n😀\r", strings.Repeat("😀語\n", 3000)} {
			for _, newline := range []string{"\n", "\r\n"} {
				data, err := e.NewEncoder().Bytes([]byte(strings.ReplaceAll(want, "\n", newline)))
				if err != nil {
					t.Fatal(err)
				}
				if got, err := textfile.Decode(data); got != want || err != nil {
					t.Errorf("%s, %q: got %q, %v, want %q", name, data, got, err, want)
				}
				if got, err := readByBytes(string(data)); string(got) != want || err != nil {
					t.Errorf("%s, %q in single bytes: got %q, %v, want %q", name, data, got, err, want)
				}
			}
		}
	}
}

func TestDecodeRefusesOtherBytes(t *testing.T) {
	t.Parallel()
	const (
		nul    = "the byte 0x00 (NUL) is not text: this may be UTF-16 without a byte-order mark, or UTF-32"
		broken = "the UTF-16 is invalid, or has the replacement character U+FFFD"
	)
	for data, want := range map[string]string{
		"a\r\ncaf\xe9\n":                       "line 2: the byte 0xE9 is not valid UTF-8",
		"\xef\xbb\xbfa\n\n\xe8\xaa":            "line 3: the byte 0xE8 is not valid UTF-8",
		strings.Repeat("語\r\n", 9999) + "\xfc": "line 10000: the byte 0xFC is not valid UTF-8",
		"ab\nc\x00d\x00":                       "line 2: " + nul,
		"a\x00b\x00":                           "line 1: " + nul,
		"\x00a\x00b":                           "line 1: " + nul,
		"a\x00\x00\x00":                        "line 1: " + nul,
		"\xff\xfea\x00\n\x00b":                 "line 2: " + broken,
		"\xff\xfe\n\x00\x3d\xd8":               "line 2: " + broken,
		"\xfe\xff\xd8\x3d\x00a":                "line 1: " + broken,
		"\xfe\xff\xde\x00\xd8\x3d":             "line 1: " + broken,
		"\xff\xfe\x00\x00a\x00\x00\x00":        "line 1: " + nul,
		"\x00\x00\xfe\xff\x00\x00\x00\n":       "line 1: " + nul,
	} {
		want += "; save the file as UTF-8"
		if got, err := textfile.Decode([]byte(data)); got != "" || err == nil || err.Error() != want {
			t.Errorf("%q: got %q, %v, want the error %s", data, got, err, want)
		}
		if _, err := readByBytes(data); err == nil || err.Error() != want {
			t.Errorf("%q in single bytes: got %v, want %s", data, err, want)
		}
	}
}

func TestRead(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "file")
	if _, err := textfile.Read(path, 6); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("missing file: %v", err)
	}
	for data, want := range map[string]string{
		"\xef\xbb\xbfa\r\n": "a\n",
		"\ufeff\ufffd":      "\ufffd",
		"1234567":           path + ": the file has more than the limit of 6 bytes",
		"\n\xff":            path + ": line 2: the byte 0xFF is not valid UTF-8; save the file as UTF-8",
	} {
		if err := os.WriteFile(path, []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := textfile.Read(path, 6)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", data, got, want)
		}
	}
}

func readByBytes(data string) ([]byte, error) {
	return io.ReadAll(textfile.NewReader(iotest.OneByteReader(strings.NewReader(data))))
}

func TestReaderDoesNotReadBeyondALine(t *testing.T) {
	t.Parallel()
	from := iotest.TimeoutReader(strings.NewReader("q\r\n")) // the second read fails
	line := make([]byte, 9)
	if n, err := textfile.NewReader(from).Read(line); string(line[:n]) != "q\n" || err != nil {
		t.Errorf("got %q, %v", line[:n], err)
	}
	if _, err := from.Read(line); !errors.Is(err, iotest.ErrTimeout) {
		t.Errorf("the reader has read twice: %v", err)
	}
}
