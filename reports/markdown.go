package reports

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/problem"
	"chaosctl/reports/internal/repetition"
)

// MaxMarkdown is the size in bytes of a summary that GitHub Actions accepts, with a reserve: it ignores files over 1 MiB.
const MaxMarkdown = 900 << 10

// maxMarkdownText is the length in bytes of a text in a Markdown summary. The details are in the campaign's files.
const maxMarkdownText = 2000

// WriteMarkdown writes a summary in GitHub's Markdown with at most limit bytes. It leaves out the details that do not fit.
func WriteMarkdown(w io.Writer, s metrics.Summary, style Style, limit int) error {
	m := markdown{limit: limit}
	if isCommandSweep(s) {
		addCommandMarkdown(&m, s, style)
		return m.writeTo(w)
	}
	m.add(markdownHeader(s))
	addProblemsMarkdown(&m, s)
	for _, f := range titledFailures(s) {
		m.add(markdownFailure(s, f, style))
	}
	if broken := s.DescribeBroken(); broken != "" {
		m.add("- " + markdownText(broken) + "\n")
	}
	for _, reason := range reasonsBesideFailures(s) {
		m.add("- " + markdownText(reason) + "\n")
	}
	notes := slices.Concat(repetition.Describe(s), s.Database.Describe(), s.Races.Describe(), s.Notes, s.Search.Describe(), s.DescribeAssertions())
	for _, note := range append(notes, s.DescribeExercised(), s.DescribeExcused()) {
		if note != "" && !slices.Contains(s.Reasons, note) {
			m.add("- " + markdownText(note) + "\n")
		}
	}
	for _, f := range s.Faults {
		for _, limit := range f.Limits {
			m.add("- " + markdownText("limit of "+f.Fault+": "+limit) + "\n")
		}
	}
	if style.Reproduce != "" && !startsWithReproducer(s) {
		m.add("\nReproduce: " + markdownCode(style.Reproduce) + "\n")
	}
	if style.Explain != "" {
		m.add("\nExplain: " + markdownCode(style.Explain) + "\n")
	}
	addKnownMarkdown(&m, s)
	if len(s.Gates) > 0 {
		m.add("\n| Gate | Verdict | Measured |\n|---|---|---|\n")
	}
	for _, g := range s.Gates {
		m.addRow(markdownCode(g.Gate), markdownVerdict(g.Verdict), markdownText(describeGate(g)))
	}
	if len(s.Faults) > 0 {
		m.add("\n| Fault | Verdict | Cycles | Acknowledged | Lost | Bound | Failover p95 | Converge p95 | Write p99 | Longest outage |\n|---|---|--:|--:|--:|--:|--:|--:|--:|--:|\n")
	}
	for _, f := range s.Faults {
		write := unknown
		if l := f.WriteLatency[metrics.AllPhases]; l.N > 0 {
			write = formatMilliseconds(&l.P99)
		}
		m.addRow(markdownCode(faultLabel(s, f))+controlRemark(f.Control), markdownVerdict(f.Verdict), fmt.Sprintf("%d/%d", f.TotalCycles, max(f.Planned, f.TotalCycles)),
			formatAcked(f), formatLost(f), formatBound(f.ConvergenceBound),
			formatMilliseconds(f.FailoverP95), formatMilliseconds(f.ConvergeP95), write, formatMilliseconds(f.OutageMax))
	}
	for _, f := range s.Faults {
		if !isOnlyFirstFault(s, f) {
			m.add(markdownChecks(f))
		}
	}
	return m.writeTo(w)
}

func (m *markdown) writeTo(w io.Writer) error {
	if m.omitted > 0 {
		m.text.WriteString(omittedNote)
	}
	m.text.WriteString("\n") // separates this summary from the next one in the file
	_, err := w.Write(m.text.Bytes())
	return err
}

func addProblemsMarkdown(m *markdown, s metrics.Summary) {
	problems := problem.List(s)
	for i, p := range problems {
		m.add(fmt.Sprintf("%d. %s\n", i+1, markdownText(p.String())))
	}
	if len(problems) > 0 {
		m.add("\n### Details\n\n")
	}
}

const omittedNote = "\nSome details are left out because of their size.\n"

type markdown struct {
	text    bytes.Buffer
	limit   int
	omitted int // parts that did not fit
}

func (m *markdown) add(part string) {
	if m.text.Len()+len(part)+len(omittedNote)+1 > m.limit {
		m.omitted++
		return
	}
	m.text.WriteString(part)
}

func (m *markdown) addRow(cells ...string) {
	for i, cell := range cells {
		cells[i] = strings.ReplaceAll(cell, "|", `\|`)
	}
	m.add("| " + strings.Join(cells, " | ") + " |\n")
}

func markdownTitle(s metrics.Summary) string {
	return fmt.Sprintf("## %s: %s\n\n", markdownVerdict(s.Verdict), markdownCode(s.CampaignID))
}

func markdownHeader(s metrics.Summary) string {
	title := markdownTitle(s)
	if s.Service.Name != "" {
		title += "Service: " + markdownText(s.Service.String()) + "\n\n"
	}
	if len(s.Faults) == 0 {
		return title
	}
	cycles, duration := 0, ""
	for _, f := range s.Faults {
		cycles += f.TotalCycles
	}
	if s.DurationS > 0 {
		duration = " in " + time.Duration(s.DurationS*float64(time.Second)).Round(time.Second).String()
	}
	return title + fmt.Sprintf("%d of %d cycles%s, %s.\n\n", cycles, max(s.Planned, cycles), duration, describeLosses(s.Failures, s.Faults...))
}

// markdownChecks returns the checks of a fault that did not pass, folded.
func markdownChecks(f metrics.FaultSummary) string {
	var text strings.Builder
	causes := f.Causes()
	for _, cause := range causes.Causes {
		c := cause.Check
		if c.Gating == 0 || c.GatingVerdict == metrics.Pass {
			continue
		}
		fmt.Fprintf(&text, "- %s %s %s: %s\n", markdownVerdict(c.GatingVerdict), markdownCode(c.Checker), cyclesByVerdict(c, f.TotalCycles), markdownText(c.Reason))
		if len(c.ExampleKeys) > 0 {
			fmt.Fprintf(&text, "  - %s\n", markdownCode(strings.Join(c.ExampleKeys, " ")))
		}
		if following := cause.DescribeFollowing(); following != "" {
			fmt.Fprintf(&text, "  - %s\n", markdownText(following))
		}
	}
	if text.Len() == 0 {
		return ""
	}
	if undecided := causes.DescribeUndecided(); undecided != "" {
		fmt.Fprintf(&text, "- %s\n", markdownText(undecided))
	}
	return fmt.Sprintf("\n<details><summary>Checks of %s that did not pass</summary>\n\n%s\n</details>\n", markdownText(f.FaultSpec), text.String())
}

func markdownVerdict(v metrics.Verdict) string {
	signs := map[metrics.Verdict]string{metrics.Pass: "✅", metrics.Fail: "❌", metrics.Error: "⚠️", metrics.Inconclusive: "❔"}
	return signs[v] + " " + strings.ToUpper(v.String())
}

// markdownText escapes everything that has a meaning in Markdown or HTML.
func markdownText(text string) string {
	return strings.NewReplacer(
		"&", "&amp;", "<", "&lt;", ">", "&gt;", `\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "[", `\[`, "]", `\]`, "~", `\~`, "#", `\#`, "@", "@\u200b",
	).Replace(shorten(printable(text)))
}

// markdownCode returns a code span. It replaces backticks, which would end the span.
func markdownCode(text string) string {
	return "`" + strings.ReplaceAll(shorten(printable(text)), "`", "'") + "`"
}

func shorten(text string) string {
	if len(text) <= maxMarkdownText {
		return text
	}
	return clip.Head(text, maxMarkdownText) + "…"
}
