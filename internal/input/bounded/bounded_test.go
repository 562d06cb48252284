package bounded_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"chaosctl/internal/input/bounded"
)

const limit = 1 << 20

func TestLine(t *testing.T) {
	longest := strings.Repeat("x", limit-1) + "\n"
	r := bufio.NewReader(strings.NewReader("a\n" + longest + "rest"))
	for _, want := range []string{"a\n", longest, "rest"} {
		if got, err := bounded.Line(r, limit); string(got) != want || errors.Is(err, io.EOF) != (want == "rest") {
			t.Errorf("got %d bytes and %v, want %d bytes", len(got), err, len(want))
		}
	}
	if _, err := bounded.Line(bufio.NewReader(strings.NewReader("x"+longest)), limit); fmt.Sprint(err) != "a line is longer than the limit of 1 MiB" {
		t.Errorf("error %v", err)
	}
}

func TestReader(t *testing.T) {
	r := &bounded.Reader{In: strings.NewReader(strings.Repeat("x", limit+3)), What: "the response", Limit: limit}
	if got, err := io.ReadAll(r); len(got) != limit || fmt.Sprint(err) != "the response is longer than the limit of 1 MiB" {
		t.Errorf("got %d bytes and %v", len(got), err)
	}
	r.Reset()
	if got, err := io.ReadAll(r); len(got) != 3 || err != nil {
		t.Errorf("after Reset: %d bytes and %v", len(got), err)
	}
}

func TestList(t *testing.T) {
	for want, more := range map[string]bounded.List{
		"the list is longer than the limit of 128 MiB":     {Bytes: 1},
		"the list has more than the limit of 1048576 keys": {Keys: 1},
		"<nil>": {},
	} {
		full := bounded.List{Bytes: 128 << 20, Keys: 1 << 20}
		if err := full.Add(more.Bytes, more.Keys); fmt.Sprint(err) != want || bounded.Exceeded(err) != (err != nil) {
			t.Errorf("%+v: error %v, want %q", more, err, want)
		}
	}
}
