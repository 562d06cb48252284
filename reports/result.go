package reports

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"chaosctl/internal/input/message"
	"chaosctl/metrics"
	"chaosctl/reports/internal/known"
	"chaosctl/reports/internal/screen"
)

// ResultStyle adds the commands of a result to a Style, whose own Reproduce and Explain are not used.
type ResultStyle struct {
	Style
	// Command returns the quoted words that show or replay a cycle, or none if that is impossible. Cycle 0 stands for the campaign.
	Command func(verb, faultSpec string, cycle int) []string
	// Brief shortens a schedule, such as by its defaults.
	Brief func(schedule string) string
}

// PrintResult prints a campaign of any length in 30 lines of 100 columns: the verdict, each distinct failure, what was tested and what
// was not, and the longest outage. Only a path may be wider. PrintSummary has the details. The functions of the style may be nil.
func PrintResult(w io.Writer, s metrics.Summary, style ResultStyle) error {
	if style.Command == nil {
		style.Command = func(string, string, int) []string { return nil }
	}
	if style.Brief == nil {
		style.Brief = func(schedule string) string { return schedule }
	}
	aboutKnown := newKnownResult(s)
	s.Failures, _ = known.Split(s.Failures)
	r := result{Summary: s, style: style, known: aboutKnown}
	for r.detailed < min(len(s.Failures), screen.Height) && s.Failures[r.detailed].Verdict == s.Verdict {
		r.detailed++
	}
	for r.withReason = r.detailed; ; {
		problems := slices.Concat(r.failures(), r.otherProblems())
		if len(problems) > 0 {
			problems = append(problems, screen.Blank())
		}
		text, fits := screen.Fit(slices.Concat(r.header(), problems, r.coverage(), r.footer()))
		switch {
		case fits, r.isTight && r.detailed == 0:
			_, err := io.WriteString(w, text)
			return err
		case !r.isTight:
			r.isTight = true
		case !r.known.isShort:
			r.known.isShort = true
		case r.withReason > 2:
			r.withReason--
		default:
			r.detailed--
		}
	}
}

// result has the level of detail that is being tried.
type result struct {
	metrics.Summary
	style      ResultStyle
	known      knownResult
	isTight    bool // many failures need the lines of notes and paths
	detailed   int  // failures with a schedule and a command; the others are only counted, like those with a milder verdict
	withReason int
}

// paragraph is screen.Text for strings that may come from the service.
func paragraph(label string, sentences ...string) screen.Paragraph {
	safe := make([]string, len(sentences))
	for i, sentence := range sentences {
		safe[i] = printable(sentence)
	}
	return screen.Text(label, safe...)
}

func (r result) painted(v metrics.Verdict, p screen.Paragraph) screen.Paragraph {
	return p.Paint(func(word string) string { return r.style.Paint(v, word) })
}

func (r result) signed(v metrics.Verdict, sentences ...string) screen.Paragraph {
	return r.painted(v, paragraph(Style{ASCII: r.style.ASCII}.Sign(v)+" ", sentences...))
}

func (r result) header() []screen.Paragraph {
	return []screen.Paragraph{
		r.painted(r.Verdict, paragraph(strings.ToUpper(r.Verdict.String())+"  ", describeExtent(r.Summary))),
		paragraph("  service: ", r.Service.String()).Cut(1), paragraph("  ", r.DescribeBroken()), screen.Blank(),
	}
}

const firstEvidenceLines = 6

func (r result) failures() (all []screen.Paragraph) {
	for i, f := range r.Failures[:r.detailed] {
		schedule, explain := r.style.Brief(f.Schedule), r.style.Command("show", f.Fault, f.Cycle)
		points := f.Points
		if rounds, part, isLong := strings.Cut(f.Excerpt, ": "); isLong {
			schedule = rounds + ": " + r.style.Brief(part)
			points = nil // most belong to other rounds
		}
		if len(explain) > 0 && f.Key != "" && f.Key == printable(f.Key) && len(f.Key) < screen.Width/2 {
			explain = append(explain, "--key "+ShellQuote(f.Key))
		}
		count := describeCount(r.Summary, f) + listOf(", first key ", f.Keys[:min(1, len(f.Keys))])
		if f.PowerCut != nil { // a long response must not push the files out
			f.Reason = message.Shorten(f.Reason)
		}
		details := slices.Concat([]string{f.Reason}, Evidence(f), []string{describeConsequences(f.Following)})
		if i >= r.withReason {
			details = nil
		}
		if f.Title == "" {
			all = append(all, r.signed(f.Verdict, append([]string{count}, details...)...))
		} else {
			evidence := paragraph("  ", append([]string{count}, details...)...)
			if i == 0 && !r.known.isShort { // notes and the lines to paste give way first
				evidence = evidence.Keep(firstEvidenceLines)
			}
			all = append(all, r.signed(f.Verdict, f.Heading(f.Title)), evidence)
		}
		all = append(all,
			paragraph("  Schedule   ", schedule, listOf(pointPrefix(schedule), points)), screen.Command("  Explain    ", explain...),
			screen.Command("  Reproduce  ", replayCommand(f, r.style.Style)...))
	}
	var others []string
	for _, f := range r.Failures[r.detailed:] {
		others = append(others, strings.TrimPrefix(f.Heading(f.Title)+": "+describeCount(r.Summary, f), ": "))
	}
	if len(others) > 0 {
		all = append(all, r.signed(r.Failures[r.detailed].Verdict, strings.Join(others, "; ")).Keep(4))
	}
	return all
}

// otherProblems returns the missed gates, and the reasons that no cycle has.
func (r result) otherProblems() (all []screen.Paragraph) {
	if missed := r.gates(metrics.Fail); len(missed) > 0 {
		all = append(all, r.signed(metrics.Fail, missed...), screen.Command("  Explain    ", r.style.Command("show", "", 0)...))
	}
	if reasons := append(r.gates(metrics.Inconclusive), r.OtherReasons()...); len(reasons) > 0 {
		all = append(all, r.signed(metrics.Inconclusive, reasons...))
	}
	return all
}

func (r result) gates(v metrics.Verdict) (sentences []string) {
	for _, g := range r.Gates {
		if g.Verdict == v {
			sentences = append(sentences, fmt.Sprintf("gate %s: %s", g.Gate, describeGate(g)))
		}
	}
	return sentences
}

func (r result) footer() []screen.Paragraph {
	all := []screen.Paragraph{paragraph("Stored run ", r.unlessReason(r.style.StoredRuns)...)}
	if r.style.Dir != "" && !r.isTight {
		all = append(all, screen.Command("Files      ", printable(r.style.Dir)))
	}
	if len(r.Failures) > 0 && r.Verdict != metrics.Pass && !r.isTight && !startsWithReproducer(r.Summary) {
		all = append(all, screen.Command("Reproduce  ", r.style.Command("replay", r.Failures[0].Fault, r.Failures[0].Cycle)...))
	}
	if r.style.Resume != "" {
		all = append(all, screen.Command("Resume     ", r.style.Resume))
	}
	return append(all, r.known.toPaste())
}

// unlessReason leaves out the sentences that otherProblems has.
func (r result) unlessReason(sentences []string) []string {
	return slices.DeleteFunc(slices.Clone(sentences), func(s string) bool { return slices.Contains(r.Reasons, s) })
}

// listOf returns "" for an empty list.
func listOf(title string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	return title + strings.Join(names, ", ")
}

// pointPrefix says what the faults of a schedule did at their points.
func pointPrefix(schedule string) string {
	if strings.Contains(schedule, "crash_points=") {
		return "cut the power at "
	}
	return "held a thread at "
}
