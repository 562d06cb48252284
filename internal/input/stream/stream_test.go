package stream

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"chaosctl/internal/input/bounded"
)

func TestEvents(t *testing.T) {
	t.Parallel()
	const text = "\ufeffid: 1\ndata: a\ndata:b\n\n: comment\n\nevent: ping\n\ndata: c\n\nevent: put\nid: 2\ndata: d\n\ndata\n\ndata: cut off\n"
	want := []Event{{"1", "message", "a\nb"}, {"1", "message", "c"}, {"2", "put", "d"}}
	for _, end := range []string{"\n", "\r", "\r\n"} {
		for _, wrap := range []func(io.Reader) io.Reader{iotest.OneByteReader, iotest.DataErrReader} {
			var got []Event
			err := Events(wrap(strings.NewReader(strings.ReplaceAll(text, "\n", end))), func(e Event) error {
				got = append(got, e)
				return nil
			})
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("lines that end in %q: got %q, %v", end, got, err)
			}
		}
	}
}

func TestJSON(t *testing.T) {
	t.Parallel()
	for rest, want := range map[string]error{"\n\n": nil, `{"cut`: io.ErrUnexpectedEOF, "<html>": ErrSyntax} {
		var got []string
		err := JSON(strings.NewReader("{}\r\n\n[\n1]"+rest), func(message []byte) error {
			got = append(got, string(message))
			return nil
		})
		if !errors.Is(err, want) || !slices.Equal(got, []string{"{}", "[\n1]"}) {
			t.Errorf("before %q: got %q, %v", rest, got, err)
		}
	}
}

func TestEndlessMessages(t *testing.T) {
	t.Parallel()
	endless := func(part string) io.Reader { return strings.NewReader(strings.Repeat(part, MaxMessage/len(part)+2)) }
	if err := JSON(endless(" "), nil); !bounded.Exceeded(err) {
		t.Errorf("JSON: %v", err)
	}
	long := strings.Repeat("x", 1000)
	for _, part := range []string{long, "data: " + long + "\n", ": " + long + "\n\n"} {
		if err := Events(endless(part), nil); !bounded.Exceeded(err) {
			t.Errorf("%.10q: %v", part, err)
		}
	}
}

func TestDecodePassesOnEachEventAtOnce(t *testing.T) {
	t.Parallel()
	for name, finish := range map[string]func(*gzip.Writer) error{"flush": (*gzip.Writer).Flush, "end of a member": (*gzip.Writer).Close} {
		var compressed bytes.Buffer
		writer := gzip.NewWriter(&compressed)
		if _, err := io.WriteString(writer, "data: a\n\n"); err != nil || finish(writer) != nil {
			t.Fatal("cannot compress", err)
		}
		isWaiting := false
		wait := readerFunc(func([]byte) (int, error) {
			isWaiting = true
			return 0, io.EOF
		})
		errGot := errors.New("the event has arrived")
		content, err := Decode(io.MultiReader(&compressed, wait), "gzip")
		if err == nil {
			err = Events(content, func(Event) error { return errGot })
		}
		if !errors.Is(err, errGot) || isWaiting {
			t.Errorf("%s: waited for more: %v; error: %v", name, isWaiting, err)
		}
	}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func TestDecodeNamesAWrongEncoding(t *testing.T) {
	t.Parallel()
	for _, encoding := range []string{"br", "made-up", "gzip", "deflate"} {
		content, err := Decode(strings.NewReader("\x0b\x04\x80[1, 2, 3]\x03"), encoding)
		if err == nil {
			_, err = io.ReadAll(content)
		}
		if !IsWrongEncoding(err) {
			t.Errorf("%s: %v", encoding, err)
		}
	}
	if _, err := Decode(strings.NewReader(""), "gzip"); err != nil {
		t.Errorf("an empty body: %v", err)
	}
}
