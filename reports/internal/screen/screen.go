// Package screen fits paragraphs of any length on one screen of a terminal.
package screen

import (
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"
)

// The size of a screen.
const (
	Height = 30
	Width  = 100
)

const cutMark = " ..."

// Paragraph is a wrapped text with a label. The zero value has no lines.
type Paragraph struct {
	lines []string
	least int // lines that are never cut
}

// Blank returns an empty line.
func Blank() Paragraph { return Paragraph{[]string{""}, 1} }

// Verbatim returns lines that are neither wrapped nor cut.
func Verbatim(lines ...string) Paragraph { return Paragraph{lines, len(lines)} }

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
	return p.Keep(len(p.lines))
}

// Keep returns the paragraph with a number of lines that are never cut.
func (p Paragraph) Keep(lines int) Paragraph { return Paragraph{p.lines, lines} }

// Cut returns the paragraph with at most a number of lines, and marks a cut.
func (p Paragraph) Cut(lines int) Paragraph {
	if lines < len(p.lines) {
		p.lines = append(slices.Clip(p.lines[:lines-1]), firstLine(p.lines[lines-1], Width-len(cutMark))+cutMark)
	}
	return p
}

// Paint returns the paragraph with a colored word in place of its first one. Colors take no room.
func (p Paragraph) Paint(paint func(string) string) Paragraph {
	word, rest, _ := strings.Cut(p.lines[0], " ")
	p.lines = slices.Concat([]string{strings.TrimSpace(paint(word) + " " + rest)}, p.lines[1:])
	return p.Keep(max(p.least, 2)) // the first line can no longer be measured for a cut
}

// Fit cuts lines from the longest paragraphs until all fit. If that is impossible, it returns the shortest text and false.
func Fit(all []Paragraph) (text string, fits bool) {
	heights, total := make([]int, len(all)), 0
	for i, p := range all {
		heights[i], total = len(p.lines), total+len(p.lines)
	}
	for ; total > Height; total-- {
		longest := 0
		for i, p := range all {
			if heights[i]-p.least >= heights[longest]-all[longest].least {
				longest = i
			}
		}
		if heights[longest] <= all[longest].least {
			break
		}
		heights[longest]--
	}
	var out strings.Builder
	for i, p := range all {
		for _, line := range p.Cut(heights[i]).lines {
			out.WriteString(line + "\n")
		}
	}
	return out.String(), total <= Height
}

// width has a condition of its own, which keeps the locale out of the layout.
func width(text string) int { return new(runewidth.Condition).StringWidth(text) }
