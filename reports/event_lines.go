package reports

import (
	"time"

	"chaosctl/reports/timeline"
)

// EventLine is an event of a timeline in words.
type EventLine struct {
	At       time.Duration
	Kind     timeline.Kind
	Text     string
	Note     string // why the event matters
	Decisive bool
	IsSecond bool // as in timeline.Event
	Skipped  int  // events before this one that were left out

	Statement string // of SQL
	Origin    string // in the user's code and traces
}

// EventLines describes the events that explain most, in about the given number of lines.
func EventLines(events []timeline.Event, lines int) []EventLine {
	var described []EventLine
	next := 0
	for _, i := range selectEvents(events, lines) {
		e := events[i]
		text := printable(printer{}.describe(e))
		if e.Data != "" {
			text += ": " + printer{}.data(e)
		}
		described = append(described, EventLine{
			At: time.Duration(e.At), Kind: e.Kind, Text: text, Note: printable(printer{}.note(e)), Decisive: e.Decisive, Skipped: i - next,
			Statement: printable(e.Statement), Origin: origin(e), IsSecond: e.IsSecond,
		})
		next = i + 1
	}
	return described
}
