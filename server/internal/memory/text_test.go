package memory_test

import (
	"testing"

	"chaosctl/server/internal/memory"
)

func TestSanitize(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"a\tb\nc": "a\tb\nc", "a\r\nb": "a\nb", "\x00\x1b[1m": "[1m", "\u0085x": "x", "a\xffb": "ab", "日本": "日本", "": "",
	} {
		if got := memory.Sanitize(text); got != want {
			t.Errorf("Sanitize(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestTruncate(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		text  string
		n     int
		runes string
	}{
		{"abc", 2, "ab"}, {"abc", 3, "abc"}, {"abc", 9, "abc"}, {"äöü", 3, "äöü"}, {"äöü", 0, ""}, {"", 1, ""},
	} {
		if got := memory.TruncateRunes(test.text, test.n); got != test.runes {
			t.Errorf("TruncateRunes(%q, %d) = %q, want %q", test.text, test.n, got, test.runes)
		}
	}
}
