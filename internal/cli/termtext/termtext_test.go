package termtext_test

import (
	"encoding/json"
	"strings"
	"testing"

	"chaosctl/internal/cli/termtext"
)

func TestEscape(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"a\té 語 \ufffd\n":    "a\té 語 \ufffd\n",
		"\x1b]0;x\a\ufffd":   `\u001b]0;x\u0007` + "\ufffd",
		"a\r\nb\rc":          "a\nb" + `\u000dc`,
		"\u009b2J\x9b2J\x7f": `\u009b2J\x9b2J\u007f`,
	} {
		if got := termtext.Escape(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestJSONKeepsItsMeaning(t *testing.T) {
	t.Parallel()
	const want = "\\\u009b\x1b\x7f\r\n"
	var out strings.Builder
	if err := json.NewEncoder(termtext.NewWriter(&out)).Encode(want); err != nil {
		t.Fatal(err)
	}
	var got string
	if err := json.Unmarshal([]byte(out.String()), &got); err != nil || got != want || strings.ContainsAny(out.String(), "\u009b\x7f") {
		t.Errorf("%q decodes to %q, %v", &out, got, err)
	}
}

func TestJSONStaysValid(t *testing.T) {
	var out strings.Builder
	if err := json.NewEncoder(termtext.NewJSONWriter(&out)).Encode(json.RawMessage("\"caf\xe9\u009b\"")); err != nil {
		t.Fatal(err)
	}
	if want := "\"caf\ufffd\\u009b\"\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
