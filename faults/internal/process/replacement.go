package process

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// replacement changes a path in the words of a command.
type replacement struct {
	old, next string
	isWhole   bool // only a whole word is replaced
}

// shellWord matches a path within an argument, such as the script of sh -c.
var shellWord = regexp.MustCompile(`[^\s"';&|()<>=:]+`)

// pathsIn returns the absolute paths in the words of a command.
func pathsIn(words []string) []string {
	var paths []string
	for _, word := range words {
		paths = slices.Concat(paths, []string{word}, shellWord.FindAllString(word, -1))
	}
	return slices.DeleteFunc(paths, func(path string) bool { return !filepath.IsAbs(path) })
}

func (r replacement) is(path string) bool {
	return path == r.old || filepath.IsAbs(path) && filepath.Clean(path) == filepath.Clean(r.old)
}

func (r replacement) matches(words []string) bool {
	return slices.ContainsFunc(words, r.is) || !r.isWhole && slices.ContainsFunc(pathsIn(words), r.is)
}

func (r replacement) apply(words []string) []string {
	words = slices.Clone(words)
	for i, word := range words {
		switch {
		case r.is(word):
			words[i] = r.next
		case !r.isWhole:
			words[i] = shellWord.ReplaceAllStringFunc(word, func(part string) string {
				if !r.is(part) {
					return part
				}
				if strings.ContainsAny(r.next, " \t\n\"'$`\\;&|()<>*?") {
					return "'" + strings.ReplaceAll(r.next, "'", `'\''`) + "'"
				}
				return r.next
			})
		}
	}
	return words
}
