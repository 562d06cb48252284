// Package suggest says which name to write instead of an unknown one.
package suggest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/xrash/smetrics"
)

// maxCompared is the number of bytes of an unknown name that count.
const maxCompared = 512

// Nearest says which of some names to write instead of an unknown one.
func Nearest(names []string, unknown string) string {
	unknown = unknown[:min(len(unknown), maxCompared)] // comparing takes long
	distance := func(name string) int {
		return smetrics.WagnerFischer(strings.ToLower(unknown), strings.ToLower(name), 1, 1, 1)
	}
	nearest := slices.MinFunc(names, func(a, b string) int { return distance(a) - distance(b) })
	if distance(nearest) <= max(1, len(unknown)/2) {
		return fmt.Sprintf("did you mean %s?", nearest)
	}
	return "use " + strings.Join(names, ", ")
}

// Declared is Nearest as the end of a message, for names that the user has declared.
func Declared(names []string, unknown string) string {
	if len(names) == 0 {
		return ""
	}
	return ": " + Nearest(slices.Sorted(slices.Values(names)), unknown)
}
