package message

import (
	"slices"
	"strings"
)

// Line is a line of a log for a reader.
type Line struct {
	Text               string // without its time and most fields
	IsWarning, IsError bool   // by its level, or else by its words
}

// OfLine returns the message of a line, with the fields that name a file.
func OfLine(line string) Line {
	e := parseEntry(line)
	l := Line{Text: e.text}
	fields := fieldsOf(stamp().ReplaceAllString(OneLine(line), ""))
	for _, name := range []string{"path", "file", "filename", "dir"} {
		if value := fields[name]; value != "" && !strings.Contains(l.Text, value) {
			l.Text += " " + name + "=" + value
		}
	}
	switch {
	case isIndented(line), noise().MatchString(e.text):
	case slices.Contains([]string{"warn", "warning", "w"}, e.level):
		l.IsWarning = true
	case e.isTelling() && e.isProblem():
		l.IsError = true
	default:
		l.IsWarning = problem().MatchString(e.text)
	}
	if e.level != "" && (l.IsWarning || l.IsError) {
		l.Text = e.level + ": " + l.Text
	}
	return l
}

// MayNameProblem is a quick guess of whether OfLine finds an error.
func MayNameProblem(line string) bool {
	line = strings.ToLower(line)
	return slices.ContainsFunc([]string{"err", "fail", "fatal", "panic", "corrupt"}, func(word string) bool { return strings.Contains(line, word) })
}
