package crashcommand

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"unicode"

	"chaosctl/internal/files/workcopy"
)

// Limits of the search for a line within other lines, as in JSON or in a tar file. A shorter line would be found by chance.
const (
	minEmbedded = 8
	maxEmbedded = 32 // of one file
	maxSearches = 256
)

// move is content that an undisturbed run takes from one file and leaves in another.
//
// Suppose that a command adds the lines of inbox to archive, and removes inbox. After a kill between the two steps, in the wrong order,
// archive is old and inbox is new. Each is fine by itself, but the lines are in no file.
type move struct {
	from     string
	whole    workcopy.Content // if another file has all of it
	lines    []string
	embedded []string // lines that only a part of another line has
}

// text has the content of files without spaces, so that another indentation is no other content.
type text struct {
	lines map[string]bool
	all   []byte
}

func readText(paths ...string) text {
	t := text{lines: map[string]bool{}}
	for _, path := range paths {
		if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() || info.Size()+int64(len(t.all)) > maxText {
			continue
		}
		data, _ := os.ReadFile(path) // a file that cannot be read holds nothing for its user
		for line := range bytes.Lines(data) {
			line = bytes.Join(bytes.Fields(line), nil)
			t.lines[string(line)] = true
			t.all = append(append(t.all, line...), '\n')
		}
	}
	return t
}

func (t text) embeds(line string) bool {
	return len(line) >= minEmbedded && bytes.Contains(t.all, []byte(line))
}

// findMoves follows an undisturbed run. Lines that also stand in an unchanged input, such as a template, cannot get lost.
// Lines also move within one file, if the command replaces it and then appends them again.
func findMoves(w *workspace, v *versions, inputs []string) (moves []move) {
	names := slices.Sorted(maps.Keys(v.fresh))
	isRebuilt := func(name string) bool { return v.log.of(name).isWrittenAfterSave }
	if len(names) < 2 && !slices.ContainsFunc(names, isRebuilt) {
		return nil
	}
	var paths []string
	isKept := map[workcopy.Content]bool{}
	for _, name := range names {
		paths = append(paths, w.currentPath(name))
		isKept[v.fresh[name]] = true
	}
	after := readText(paths...)
	unchanged := readText(inputs...)
	searches := 0
	for _, name := range names {
		m := move{from: name}
		old := v.old(name)
		own := readText(w.currentPath(name))
		tried := 0
		for _, line := range slices.Sorted(maps.Keys(readText(w.original(w.pathOf(name))).lines)) {
			switch {
			case own.lines[line] && !isRebuilt(name), unchanged.lines[line], !strings.ContainsFunc(line, isLetterOrDigit):
			case after.lines[line]:
				m.lines = append(m.lines, line)
			case len(line) >= minEmbedded && tried < maxEmbedded && searches < maxSearches:
				tried++
				searches++
				if after.embeds(line) && !own.embeds(line) && !unchanged.embeds(line) {
					m.embedded = append(m.embedded, line)
				}
			}
		}
		if old.Size > maxText && isKept[old] {
			m.whole = old
		}
		if m.whole.Exists || len(m.lines)+len(m.embedded) > 0 {
			moves = append(moves, m)
		}
	}
	return moves
}

func isLetterOrDigit(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// lostContent returns a reason for each move whose content a run has left in no file, not even in a temporary one.
func lostContent(w *workspace, v *versions, moves []move, c changes, log fileLog) map[string]string {
	isAtRisk := func(m move) bool {
		_, hasChanged := c[m.from]
		return hasChanged
	}
	if !slices.ContainsFunc(moves, isAtRisk) || len(v.notNew(c)) == 0 {
		return nil
	}
	names := slices.Concat(slices.Collect(maps.Keys(c)), slices.Collect(maps.Keys(v.fresh)), slices.Collect(maps.Keys(log)))
	slices.Sort(names)
	var paths []string
	size := int64(0)
	isKept := map[workcopy.Content]bool{}
	for _, name := range slices.Compact(names) {
		paths = append(paths, w.currentPath(name))
		isKept[v.contentIn(c, name)] = true
		size += v.contentIn(c, name).Size
	}
	left := readText(paths...)
	lost := map[string]string{}
	for _, m := range moves {
		if !isAtRisk(m) || isKept[v.old(m.from)] {
			continue
		}
		isLeft := func(line string) bool { return size > maxText || left.lines[line] || left.embeds(line) }
		if m.whole.Exists || slices.ContainsFunc(slices.Concat(m.lines, m.embedded), func(line string) bool { return !isLeft(line) }) {
			lost[m.from] = fmt.Sprintf("content of %s is in no file, although an undisturbed run keeps it", m.from)
		}
	}
	return lost
}
