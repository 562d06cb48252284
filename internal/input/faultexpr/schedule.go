package faultexpr

import (
	"regexp"
	"slices"
	"strings"
)

// The words that join the parts of a schedule.
const (
	And        = "and"
	Then       = "then"
	ThenAtOnce = "then at once"
	With       = "with" // the settings follow
)

// Control is the schedule without a fault.
const Control = "none"

const quotedSyntax = `"(?:[^"\\]|\\.)*"`

var (
	quoted     = regexp.MustCompile(quotedSyntax)
	connectors = regexp.MustCompile(`\s+(then\s+at\s+once|then|and|with)\b\s*`)
	waitSyntax = regexp.MustCompile(`^\s*(after|on)\s+([^\s("]+)\s*(` + quotedSyntax + `)?`)
	paramList  = regexp.MustCompile(`\([^)]*\)?`)
)

// Schedule is a schedule as written. It has at least one part.
type Schedule []Part

// Part is a fault with its waits, or the settings.
//
// "pause and after 1s kill(down=2s) with(writes=5)" has three parts. The second one has the connector "and", one wait, and the text
// "kill(down=2s)". The third one has the connector "with" and the text "with(writes=5)", so settings read like a fault.
type Part struct {
	Connector  string // empty for the first part
	Waits      []Wait
	Text       string
	Begin, End int // its bytes in the schedule, between the connectors
}

// Wait is an unchecked delay or event, such as after 1s, or on log "ready".
type Wait struct {
	IsDelay bool
	Value   string
	Pattern string // with its quotes; may be empty
}

// Split returns the parts of a schedule. It checks none of them.
func Split(text string) Schedule {
	var s Schedule
	connector := ""
	begin := 0
	for _, at := range connectors.FindAllStringSubmatchIndex(maskQuoted(text), -1) {
		s = append(s, newPart(text, connector, begin, at[0]))
		connector = strings.Join(strings.Fields(text[at[2]:at[3]]), " ")
		begin = at[1]
	}
	return append(s, newPart(text, connector, begin, len(text)))
}

// maskQuoted hides the contents of strings, and keeps all offsets.
func maskQuoted(text string) string {
	return quoted.ReplaceAllStringFunc(text, func(q string) string { return strings.Repeat(`"`, len(q)) })
}

func newPart(schedule, connector string, begin, end int) Part {
	p := Part{Connector: connector, Text: schedule[begin:end], Begin: begin, End: end}
	if connector == With {
		p.Text = With + p.Text
		return p
	}
	for {
		match := waitSyntax.FindStringSubmatch(p.Text)
		if match == nil {
			return p
		}
		p.Waits = append(p.Waits, Wait{IsDelay: match[1] == "after", Value: match[2], Pattern: match[3]})
		p.Text = strings.TrimSpace(p.Text[len(match[0]):])
	}
}

// IsControl reports whether the part stands for no fault.
func (p Part) IsControl() bool { return len(p.Waits) == 0 && strings.TrimSpace(p.Text) == Control }

// Faults returns the faults in order, as Read does.
func (s Schedule) Faults() []Fault {
	var all []Fault
	for _, p := range s {
		if p.Connector != With && !p.IsControl() {
			all = append(all, Read(p.Text))
		}
	}
	return all
}

// Settings returns the parameters that follow "with", or none.
func (s Schedule) Settings() Fault {
	if last := s[len(s)-1]; last.Connector == With {
		return Read(last.Text)
	}
	return Fault{}
}

// Mentions reports whether a schedule has a word outside of its parameters. The schedule may be malformed.
func Mentions(schedule, word string) bool {
	outside := paramList.ReplaceAllString(quoted.ReplaceAllString(schedule, " "), " ")
	return slices.Contains(strings.Fields(outside), word)
}
