package clip_test

import (
	"testing"

	"chaosctl/internal/input/clip"
)

func TestResultsFitAndAreValid(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][3]string{
		"":             {"", "", ""},
		"abcdefg":      {"abcdefg", "abcdefg", "abcdefg"},
		"abcdefgh":     {"abcdefg", "bcdefgh", "abcd..."},
		"日本語":          {"日本", "本語", "日..."},
		"a\n\x1b\xe9b": {"a\n\x1bb", "a\n\x1bb", "a  b"},
	} {
		if got := [3]string{clip.Head(text, 7), clip.Tail(text, 7), clip.Line(text, 7)}; got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
