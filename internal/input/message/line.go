package message

import (
	"slices"
	"strings"

	"chaosctl/internal/input/traceparent"
)

// Line is a line of a log for a reader.
type Line struct {
	Text               string // without its time and most fields
	IsWarning, IsError bool   // by its level, or else by its words
	TraceID            string
}

// traceField matches trace_id, traceId and their like.
var traceField = pattern(`(?i)trace[_.-]?id["']?\s*[:=]\s*["']?([0-9a-f][0-9a-f-]{15,35})\b`)

// traceIDOf ignores an id of zeros, which stands for no trace.
func traceIDOf(line string) string {
	id := traceparent.Find(line)
	if m := traceField().FindStringSubmatch(line); id == "" && m != nil && strings.Trim(m[1], "0-") != "" {
		return m[1]
	}
	return id
}

// OfLine returns the message of a line, with the fields that name a file.
func OfLine(line string) Line {
	e := parseEntry(line)
	l := Line{Text: e.text, TraceID: traceIDOf(line)}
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
