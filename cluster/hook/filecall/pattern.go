package filecall

import (
	"path/filepath"
	"regexp"
	"strings"

	"chaosctl/internal/input/clip"
)

// Limits of a pattern.
const (
	maxElements      = 4
	maxElementLength = 40
)

var (
	// temporaryName matches the random letters that mkstemp and its relatives put after "tmp".
	temporaryName = regexp.MustCompile(`(tmp[.-]?)\w{6,}`)
	token         = regexp.MustCompile(`[A-Za-z0-9]+|[^._\pL-]`)
	hexadecimal   = regexp.MustCompile(`^[0-9a-fA-F]+$`)
	numberedWord  = regexp.MustCompile(`^([A-Za-z][a-z]*|[A-Z]+|[a-z]{3,}(?:[A-Z][a-z]{2,})+)([0-9]*)$`)
	wildcards     = regexp.MustCompile(`\*([._-]*\*)+`)
)

// Pattern returns a pattern for a file and for those that play its part in another run. Numbers, ids and unusual characters become *.
func Pattern(file string) string {
	elements := strings.Split(file, "/")
	elements = elements[max(0, len(elements)-maxElements):]
	for i, element := range elements {
		isHashPrefix := i < len(elements)-1 && len(element) == 2 && element != "db" && hexadecimal.MatchString(element)
		if isHashPrefix { // as in objects/ab/cdef
			element = "*"
		}
		element = token.ReplaceAllStringFunc(temporaryName.ReplaceAllString(element, "$1*"), tokenPattern)
		element = wildcards.ReplaceAllString(element, "*")
		if len(element) > maxElementLength {
			element = strings.TrimSuffix(clip.Head(element, maxElementLength), "*") + "*"
		}
		elements[i] = element
	}
	return strings.Join(elements, "/")
}

func tokenPattern(text string) string {
	const shortestID = 4 // a group of a UUID
	word := numberedWord.FindStringSubmatch(text)
	switch {
	case word == nil, hexadecimal.MatchString(text) && (len(text) >= shortestID || word[2] != ""):
		return "*"
	case word[2] != "":
		return word[1] + "*"
	}
	return text
}

// matches reports whether a pattern matches the last elements of a path.
func matches(pattern, path string) bool {
	for hasMore := true; hasMore; _, path, hasMore = strings.Cut(path, "/") {
		if ok, _ := filepath.Match(pattern, path); ok {
			return true
		}
	}
	return false
}
