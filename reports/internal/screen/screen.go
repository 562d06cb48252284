// Package screen fits paragraphs of any length on one screen of a terminal.
package screen

import (
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"
)

// The size of a screen. The prompt of the shell takes the last of its 24 rows.
const (
	Height = 23
	Width  = 80
)

const cutMark = " ..."

// Paragraph is a wrapped text with a label. The zero value has no lines.
type Paragraph struct {
	lines   []string
	least   int  // lines that are never cut
	worth   int  // of its first line; each further one is worth one less
	isWhole bool // it is never cut, only left out
}

// Blank returns an empty line.
func Blank() Paragraph { return Verbatim("") }

// Verbatim returns lines that are neither wrapped nor cut.
func Verbatim(lines ...string) Paragraph {
	return Paragraph{lines: lines, least: len(lines), isWhole: true}
}

// Text wraps sentences without control characters, each on a new line, and indents them by the label. It leaves out empty ones.
func Text(label string, sentences ...string) Paragraph {
	p, indent := Paragraph{least: 1}, strings.Repeat(" ", width(label))
	for _, rest := range sentences {
		for rest != "" && len(p.lines) <= Height {
			line := firstLine(rest, Width-len(indent))
			p.lines, label, rest = append(p.lines, label+strings.TrimRight(line, " ")), indent, strings.TrimLeft(rest[len(line):], " ")
		}
	}
	return p
}

// firstLine ends between the items of a list, or else between words: half of a number is another number.
func firstLine(text string, room int) string {
	line := new(runewidth.Condition).Truncate(text, room, "")
	if line == text {
		return line
	}
	withNext := text[:len(line)+1]
	if i := strings.LastIndex(withNext, ", "); i > len(line)*2/3 {
		return text[:i+1]
	}
	if i := strings.LastIndex(withNext, " "); i > len(line)/4 {
		return text[:i]
	}
	return line
}

// Command wraps the words of a command so that a shell accepts a copy of it. No word is broken, and no line is cut.
func Command(label string, words ...string) (p Paragraph) {
	const continued = ` \`
	for i, word := range words {
		switch last, room := len(p.lines)-1, Width-len(continued)*min(1, len(words)-1-i); {
		case i == 0:
			p.lines = []string{label + word}
		case width(p.lines[last]+" "+word) <= room:
			p.lines[last] += " " + word
		default:
			p.lines[last] += continued
			p.lines = append(p.lines, "    "+word)
		}
	}
	return Verbatim(p.lines...)
}

// Keep returns the paragraph with a number of lines that are never cut.
func (p Paragraph) Keep(lines int) Paragraph {
	p.least = lines
	return p
}

// Worth returns a paragraph that gives way to those of a higher worth, down to its last line.
func (p Paragraph) Worth(worth int) Paragraph {
	p.worth = worth
	return p.Keep(0)
}

// Cut returns the paragraph with at most a number of lines, and marks a cut.
func (p Paragraph) Cut(lines int) Paragraph {
	if lines == 0 {
		return Paragraph{}
	}
	if lines < len(p.lines) {
		p.lines = append(slices.Clip(p.lines[:lines-1]), firstLine(strings.TrimSuffix(p.lines[lines-1], cutMark), Width-len(cutMark))+cutMark)
	}
	return p
}

// Paint returns the paragraph with a colored word in place of its first one. Colors take no room.
func (p Paragraph) Paint(paint func(string) string) Paragraph {
	word, rest, _ := strings.Cut(p.lines[0], " ")
	p.lines = slices.Concat([]string{strings.TrimSpace(paint(word) + " " + rest)}, p.lines[1:])
	return p.Keep(max(p.least, 2)) // the first line can no longer be measured for a cut
}

// Fit cuts the lines of the least worth until all fit into some rows. If that is impossible, it returns the shortest text and false.
// For example, the fourth line of a paragraph of worth 5 goes before the only line of one of worth 3.
func Fit(all []Paragraph, rows int) (text string, fits bool) {
	all = slices.Clone(all)
	for countRows(all) > rows {
		cheapest := -1
		for i, p := range all {
			if len(p.lines) > p.least && (cheapest < 0 || p.lastWorth() <= all[cheapest].lastWorth()) {
				cheapest = i
			}
		}
		if cheapest < 0 {
			break
		}
		all[cheapest] = all[cheapest].shorter()
	}
	var out strings.Builder
	for _, p := range all {
		for _, line := range p.lines {
			out.WriteString(line + "\n")
		}
	}
	return out.String(), countRows(all) <= rows
}

func (p Paragraph) lastWorth() int { return p.worth - (len(p.lines) - 1) }

func (p Paragraph) shorter() Paragraph {
	if p.isWhole {
		return Paragraph{}
	}
	return p.Cut(len(p.lines) - 1)
}

// countRows includes the rows into which a terminal breaks a long path.
func countRows(all []Paragraph) (rows int) {
	for _, p := range all {
		rows += len(p.lines)
		for _, line := range p.lines {
			if p.isWhole {
				rows += max(0, width(line)-1) / Width
			}
		}
	}
	return rows
}

// Shorten cuts a text to some columns, and marks a cut.
func Shorten(text string, columns int) string {
	if width(text) <= columns {
		return text
	}
	return firstLine(text, columns-len(cutMark)) + cutMark
}

// width has a condition of its own, which keeps the locale out of the layout.
func width(text string) int { return new(runewidth.Condition).StringWidth(text) }
