package termtext

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Wrap applies Escape, and returns one or more lines of a limited length. It keeps line feeds, and splits only words that fill a line.
func Wrap(text string, columns int) (lines []string) {
	for paragraph := range strings.SplitSeq(Escape(text), "\n") {
		line := ""
		for word := range strings.FieldsSeq(paragraph) {
			for part := range slices.Chunk([]rune(word), columns) {
				if line != "" && utf8.RuneCountInString(line)+1+len(part) > columns {
					lines = append(lines, line)
					line = ""
				}
				line = strings.TrimPrefix(line+" "+string(part), " ")
			}
		}
		lines = append(lines, line)
	}
	return lines
}
