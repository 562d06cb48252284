package memory

import (
	"strings"
	"testing"
)

// TestIsCleanAtEachPosition checks the shortcuts of isClean against the rule for single characters.
func TestIsCleanAtEachPosition(t *testing.T) {
	t.Parallel()
	for _, filler := range []string{" ", "a", "~", "\n", "é"} {
		for c := range rune(0x100) {
			for before := range 18 {
				text := strings.Repeat(filler, before) + string(c) + strings.Repeat(filler, 17-before)
				if got, want := isClean(text), !isForbidden(c); got != want {
					t.Fatalf("isClean(%q) = %t, want %t", text, got, want)
				}
			}
		}
	}
}
