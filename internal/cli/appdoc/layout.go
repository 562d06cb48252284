package appdoc

import (
	"fmt"
	"strings"
)

// width is the number of columns of help in a terminal.
const width = 100

// Reflow wraps the paragraphs of a description. Those with indented lines, such as examples, stay as they are.
func Reflow(description string) string {
	paragraphs := strings.Split(description, "\n\n")
	for i, p := range paragraphs {
		if !strings.Contains("\n"+p, "\n ") {
			paragraphs[i] = strings.Join(wrap(p, width), "\n")
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

// List lays out the items of sections in two columns for a terminal. A title may be empty. A name that is longer than nameWidth
// gets its own line.
func List(sections []Section, nameWidth int) string {
	var blocks []string
	for _, s := range sections {
		var out strings.Builder
		if s.Title != "" {
			fmt.Fprintf(&out, " %s:\n", s.Title)
		}
		for _, item := range s.Items {
			name := item.Name
			if len(name) > nameWidth {
				fmt.Fprintf(&out, "   %s\n", name)
				name = ""
			}
			const margins = 5
			for _, line := range wrap(item.Text, width-nameWidth-margins) {
				fmt.Fprintf(&out, "   %-*s  %s\n", nameWidth, name, line)
				name = ""
			}
		}
		blocks = append(blocks, out.String())
	}
	return strings.Join(blocks, "\n")
}

func wrap(text string, columns int) (lines []string) {
	for word := range strings.FieldsSeq(text) {
		if last := len(lines) - 1; last >= 0 && len(lines[last])+1+len(word) <= columns {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}
