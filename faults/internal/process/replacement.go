package process

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// replacement changes a path in the words of a command.
type replacement struct {
	old, next string
	isFolder  bool // it is the first one of the variable PATH
}

// shellWord matches a path within an argument, such as the script of sh -c.
var shellWord = regexp.MustCompile(`[^\s"';&|()<>=:]+`)

// pathsIn returns the absolute paths in the words of a command.
func pathsIn(words []string) []string {
	var paths []string
	for _, word := range words {
		_, value, _ := strings.Cut(word, "=")
		paths = slices.Concat(paths, []string{word, value}, shellWord.FindAllString(word, -1))
	}
	return slices.DeleteFunc(paths, func(path string) bool { return !filepath.IsAbs(path) })
}

func (r replacement) is(path string) bool {
	return path == r.old || filepath.IsAbs(path) && filepath.Clean(path) == filepath.Clean(r.old)
}

func (r replacement) matches(words []string) bool {
	if r.isFolder {
		return slices.ContainsFunc(words, r.beginsPath)
	}
	return slices.ContainsFunc(pathsIn(words), r.is)
}

func (r replacement) beginsPath(word string) bool {
	return strings.HasPrefix(word, "PATH="+r.old+":")
}

func (r replacement) apply(words []string) []string {
	words = slices.Clone(words)
	for i, word := range words {
		switch name, value, _ := strings.Cut(word, "="); {
		case r.isFolder:
			if r.beginsPath(word) {
				words[i] = name + "=" + r.next + ":" + value
			}
		case r.is(word):
			words[i] = r.next
		case r.is(value) && !strings.Contains(name, " "): // a flag or a variable
			words[i] = name + "=" + r.next
		default:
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

// wordsOf returns the path, the arguments and the environment of a command.
func wordsOf(cmd *exec.Cmd) []string { return slices.Concat([]string{cmd.Path}, cmd.Args[1:], cmd.Env) }

func (r replacement) change(cmd *exec.Cmd) {
	after := r.apply(wordsOf(cmd))
	if after[0] != cmd.Path {
		cmd.Path, cmd.Args[0] = after[0], after[0]
	}
	copy(cmd.Args[1:], after[1:])
	copy(cmd.Env, after[len(cmd.Args):])
}
