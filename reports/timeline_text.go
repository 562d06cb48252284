package reports

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/reports/timeline"
)

// TimelineStyle controls how a timeline is printed.
type TimelineStyle struct {
	Style
	Lines   int    // about the largest number of lines; 0 for no limit
	Command string // the command that prints the same cycle, without --key
}

// minEventLines is the number of events that are printed after any number of findings.
const minEventLines = 12

// PrintTimeline prints what happened in a cycle, one event per line. If there are too many events, it leaves out those that explain
// least.
func PrintTimeline(w io.Writer, t timeline.Timeline, style TimelineStyle) error {
	var out bytes.Buffer
	p := printer{&out, style.Style}
	p.line("%s  cycle %d of %s, seed %s", p.color(t.Verdict, strings.ToUpper(t.Verdict.String())), t.Cycle, printable(t.Campaign), t.Seed)
	service := ""
	if t.Service.Name != "" {
		service = " against " + printable(t.Service.String())
	}
	p.line("      %s%s%s", printable(cmp.Or(t.Excerpt, t.Schedule)), controlRemark(t.Control), service)
	for _, f := range t.Failures {
		p.remark("  "+p.sign(metrics.Fail)+" ", f.Headline())
		p.remark("      ", f.Checker+": "+f.Reason)
		if f.Interruption == nil || f.Cause.Folder != "" {
			p.remark("      ", describeCause(f.Cause))
		}
		p.remark("      ", describeConsequences(f.Following))
	}
	p.remark("    ", describeNeeds(t.Needs))
	causes := t.OtherCauses()
	for _, cause := range causes.Causes {
		if f := cause.Check; f.Gating {
			p.line("  %s %s: %s", p.sign(f.Verdict), f.Checker, printable(f.Reason))
		} else {
			p.line("    %s, not guaranteed: %s", f.Checker, printable(f.Reason))
		}
		p.remark("      ", cause.DescribeFollowing())
	}
	p.remark("    ", causes.DescribeUndecided())
	for _, f := range t.Findings {
		if f.Checker == t.Checker && len(f.Witnesses) > 0 {
			p.witness(f.Witnesses[0])
		}
		if f.Hint != "" {
			p.line("  note on %s: %s", f.Checker, printable(f.Hint))
		}
	}
	p.excuses(t)
	p.line("\n%s", timelineTitle(t))
	more := moreKeys(t)
	events := t.Story()
	shown := allEvents(events)
	if style.Lines > 0 {
		const reserved = 2 // lines about what was left out
		shown = p.fitEvents(events, max(style.Lines-bytes.Count(out.Bytes(), []byte("\n"))-reserved, minEventLines))
	}
	p.events(events, shown)
	if len(shown) < len(events) && style.Command != "" {
		option := "--output json"
		if t.Key != "" {
			option = "--key " + t.Key
		}
		p.line("All events  %s %s", style.Command, option)
	}
	if more != "" {
		p.line("%s", more)
	}
	_, err := w.Write(out.Bytes())
	return err
}

// describeCause returns "" if the schedule says it all.
func describeCause(a metrics.Attribution) string {
	switch {
	case a.Folder != "" && a.Shown:
		return "in a trial, this was enough: " + a.Schedule
	case a.Folder != "":
		return "in a trial, it also failed with: " + a.Schedule
	case !a.Shown && len(a.Names) > 1:
		return "no trial has shown which of the faults it needs"
	}
	return ""
}

// events prints some events, and counts the others.
func (p printer) events(events []timeline.Event, shown []int) {
	next := 0
	for _, i := range append(slices.Clip(shown), len(events)) {
		if i > next && !hasStory(events) {
			p.line("%10s  %d more", p.ascii("⋮", ":"), i-next)
		}
		if i < len(events) {
			p.event(events[i])
			p.eventDetails(events[i])
		}
		next = i + 1
	}
}

// fitEvents is selectEvents for events that may take several lines each.
func (p printer) fitEvents(events []timeline.Event, lines int) []int {
	for room := lines; ; room-- {
		var out bytes.Buffer
		shown := selectEvents(events, room)
		printer{&out, p.style}.events(events, shown)
		if !hasStory(events) || room <= minStoryEvents || bytes.Count(out.Bytes(), []byte("\n")) <= lines {
			return shown
		}
	}
}

func timelineTitle(t timeline.Timeline) string {
	subject := cmp.Or(printable(t.Key), "the cycle")
	if t.Checker != "" {
		subject += " (" + t.Checker + ")"
	}
	return "EVENTS of " + subject + ", in seconds from the start of the cycle"
}

// moreKeys names other keys with the same problem.
func moreKeys(t timeline.Timeline) string {
	if len(t.OtherKeys) == 0 {
		return ""
	}
	const examples = 3
	total := len(t.OtherKeys)
	for _, f := range t.Findings {
		if f.Checker == t.Checker {
			total = max(total, int(f.Numbers["keys"])-1)
		}
	}
	if total == 1 {
		return "1 more key: --key " + printable(t.OtherKeys[0])
	}
	return fmt.Sprintf("%d more keys, such as --key %s", total, printable(strings.Join(t.OtherKeys[:min(examples, len(t.OtherKeys))], ", --key ")))
}

func (p printer) ascii(text, plain string) string {
	if p.style.ASCII {
		return plain
	}
	return text
}

// The layout of an event.
const (
	eventColumns = 120
	eventPrefix  = 20 // its time and kind
	secondColumn = 44 // the indentation of the second operation of a race
)

// columnOf returns the spaces after the prefix of an event.
func columnOf(e timeline.Event) string {
	if e.IsSecond {
		return strings.Repeat(" ", secondColumn)
	}
	return ""
}

// eventDetails prints the lines below an event. Only the guilty request gets the room for its whole statement.
func (p printer) eventDetails(e timeline.Event) {
	indent := eventPrefix + len(columnOf(e)) + 2
	lines := []string{p.shorten(printable(e.Statement), eventColumns-indent)}
	if e.IsHit {
		lines = splitAtSpaces(printable(e.Statement), eventColumns-indent)
	}
	for _, line := range append(lines, origin(e)) {
		p.remark(strings.Repeat(" ", indent), line)
	}
}

func (p printer) event(e timeline.Event) {
	parts := []string{printable(p.describe(e))}
	switch {
	case slices.Contains([]timeline.Kind{timeline.Output, timeline.Disk, timeline.Loss, timeline.Surplus, timeline.Stall, timeline.Call}, e.Kind):
		// Their ends matter, too.
		parts = splitAtSpaces(p.shorten(parts[0], 2*(eventColumns-eventPrefix)-eventPrefix), eventColumns-eventPrefix)
	case len(e.Requests) > 0, e.Kind == timeline.Request: // their words name the nodes
		width := eventColumns - eventPrefix - len(columnOf(e))
		parts = splitAtSpaces(printable(strings.ReplaceAll(cmp.Or(e.Words, e.Detail), "→", p.ascii("→", "->"))), width)
	case len(e.Labels)+len(e.Contents) == 0, len(e.Detail) > eventColumns, e.Words != "":
		parts[0] = p.shorten(parts[0], eventColumns-eventPrefix)
	default: // labels and values must not push the outcome or a node out of the line
		parts = splitAtSpaces(parts[0], eventColumns-eventPrefix)
	}
	for i := range parts {
		parts[i] = columnOf(e) + parts[i]
	}
	text := fmt.Sprintf("%9.3f  %-8s %s", seconds(e.At), e.Kind, strings.Join(parts, "\n"+strings.Repeat(" ", eventPrefix)))
	if e.Data != "" {
		text += fmt.Sprintf("\n%*s%s", eventPrefix, "", p.data(e))
	}
	reason := printable(p.note(e))
	if reason == "" {
		p.line("%s", text)
		return
	}
	note := "(" + reason + ")"
	if e.Decisive {
		note = p.color(metrics.Fail, p.ascii("◀ ", "<== ")+reason)
	}
	if len([]rune(text))+len([]rune(reason))+4 > eventColumns {
		text += fmt.Sprintf("\n%*s", eventPrefix, "")
	}
	p.line("%s  %s", text, note)
}

// splitAtSpaces breaks a text into lines of a width in bytes. It keeps quoted values and long words whole.
func splitAtSpaces(text string, width int) []string {
	lines := []string{""}
	for _, word := range regexp.MustCompile(`(?:"(?:\\.|[^"\\])*"|\S)+`).FindAllString(text, -1) {
		if last := &lines[len(lines)-1]; *last == "" || len(*last)+len(word) < width {
			*last = strings.TrimPrefix(*last+" "+word, " ")
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// excuses leaves room for the events. Those of a long chain would push out the story of its failure.
func (p printer) excuses(t timeline.Timeline) {
	const maxExcuses = 6
	all := t.Excuses
	if len(t.Failures) > 0 && t.Excerpt != "" && len(all) > 1 {
		p.line("    %d excuses are in --output json", len(all))
		return
	}
	for _, e := range all[:min(len(all), maxExcuses)] {
		nodes := each.Map(e.Nodes, func(name string) string { return printable(t.Roles.LabelOf(name)) })
		until := "the end"
		if e.UntilMS != nil {
			until = fmt.Sprintf("%.3f", *e.UntilMS/1000)
		}
		p.line("    excused %s (%d), %.3f to %s: %s %s", e.What, e.Count, e.FromMS/1000, until, cmp.Or(strings.Join(nodes, ", "), "the service"), printable(e.Reason))
	}
	if len(all) > maxExcuses {
		p.line("    %d more excuses are in --output json", len(all)-maxExcuses)
	}
}
