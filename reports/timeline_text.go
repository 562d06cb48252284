package reports

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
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
		p.remark("  "+p.sign(metrics.Fail)+" ", f.Title)
		p.remark("      ", f.Checker+": "+f.Reason)
		p.remark("      ", describeConsequences(f.Following))
	}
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
	p.excuses(t.Excuses, t.Roles)
	p.line("\n%s", timelineTitle(t))
	more := moreKeys(t)
	shown := allEvents(t.Events)
	if style.Lines > 0 {
		const reserved = 2 // lines about what was left out
		shown = selectEvents(t.Events, max(style.Lines-bytes.Count(out.Bytes(), []byte("\n"))-reserved, minEventLines))
	}
	next := 0
	for _, i := range append(shown, len(t.Events)) {
		if i > next {
			p.line("%10s  %d more", p.ascii("⋮", ":"), i-next)
		}
		if i < len(t.Events) {
			p.event(t.Events[i])
		}
		next = i + 1
	}
	if len(shown) < len(t.Events) {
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

func allEvents(events []timeline.Event) []int {
	all := make([]int, len(events))
	for i := range events {
		all[i] = i
	}
	return all
}

// selectEvents returns the indexes of the events that explain most, in order. Together with a line for each gap they fit into a
// number of lines.
func selectEvents(events []timeline.Event, lines int) []int {
	if len(events) <= lines {
		return allEvents(events)
	}
	decisive := max(0, slices.IndexFunc(events, func(e timeline.Event) bool { return e.Decisive }))
	byImportance := allEvents(events)
	slices.SortStableFunc(byImportance, func(a, b int) int {
		return importance(events, a, decisive) - importance(events, b, decisive)
	})
	for n := lines; ; n-- {
		selected := slices.Sorted(slices.Values(byImportance[:n]))
		gaps, next := 0, 0
		for _, i := range append(slices.Clone(selected), len(events)) {
			if i > next {
				gaps++
			}
			next = i + 1
		}
		if n+gaps <= lines || n == 1 {
			return fillGaps(selected, len(events))
		}
	}
}

// fillGaps adds single events that are left out, because a line about them is as long.
func fillGaps(selected []int, n int) []int {
	var filled []int
	next := 0
	for _, i := range append(selected, n) {
		if i == next+1 {
			filled = append(filled, next)
		}
		if i < n {
			filled = append(filled, i)
		}
		next = i + 1
	}
	return filled
}

// importance is smaller for events that explain more: the decisive one, those with a note, the write of its value, faults, and then
// those near the decisive one.
func importance(events []timeline.Event, i, decisive int) int {
	distance := max(i-decisive, decisive-i)
	switch e := events[i]; {
	case i == decisive, e.Decisive:
		return 0
	case e.Note != "", e.Kind == timeline.Write && shows(events[decisive], e.Value):
		return 1
	case e.Kind == timeline.Fault, e.Kind == timeline.Kill, e.Kind == timeline.Exit, i == len(events)-1:
		return 2
	case e.Kind == timeline.Write, e.Kind == timeline.Delete:
		distance /= 2
	}
	return 2 + distance
}

func shows(e timeline.Event, value string) bool {
	return slices.ContainsFunc(e.Shown, func(s timeline.Shown) bool { return slices.Contains(s.Values, value) })
}

func (p printer) ascii(text, plain string) string {
	if p.style.ASCII {
		return plain
	}
	return text
}

func (p printer) event(e timeline.Event) {
	const columns, prefix = 120, 20
	parts := []string{printable(p.describe(e))}
	if len(e.Labels)+len(e.Contents) == 0 || len(e.Detail) > columns {
		parts[0] = p.shorten(parts[0], columns-prefix)
	} else { // labels and values must not push the outcome or a node out of the line
		parts = splitAtSpaces(parts[0], columns-prefix)
	}
	text := fmt.Sprintf("%9.3f  %-8s %s", seconds(e.At), e.Kind, strings.Join(parts, "\n"+strings.Repeat(" ", prefix)))
	if e.Data != "" {
		text += fmt.Sprintf("\n%*s%s", prefix, "", p.data(e))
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
	if len([]rune(text))+len([]rune(reason))+4 > columns {
		text += fmt.Sprintf("\n%*s", prefix, "")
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

// maxExcuses leaves room for the events.
const maxExcuses = 6

func (p printer) excuses(all []metrics.Excuse, roles history.Roles) {
	for _, e := range all[:min(len(all), maxExcuses)] {
		nodes := make([]string, len(e.Nodes))
		for i, name := range e.Nodes {
			nodes[i] = printable(roles.LabelOf(name))
		}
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
