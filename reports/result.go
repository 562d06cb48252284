package reports

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/problem"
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
	// Run is the path of the campaign in the command that prints its details. The default is Dir.
	Run string
	// ShortPath shortens the path of a reproducer.
	ShortPath func(path string) string
	// IsTerminal wraps the entries to paste. In a log, each keeps its line.
	IsTerminal bool
}

// The worth of the parts of a result decides which of them give way on a full screen.
const (
	worthBackground = 0  // what a failed campaign has tested
	worthResponse   = 2  // on top of the other evidence for its problem
	worthLater      = 5  // the evidence for a problem after the first
	worthCoverage   = 7  // what any other campaign has tested, and notes
	worthEvidence   = 10 // for the first problem
	worthCommand    = 12
	worthAdvice     = 30 // and the reasons for the verdict
)

// PrintResult prints a campaign of any length on a screen of 80 by 24: the verdict, the numbered problems with their next commands, and
// what was tested. It names no checker, and uses few terms of chaosctl, because its reader may not know the manual. Only a line to
// copy may be wider. PrintSummary has the details. The functions of the style may be nil.
func PrintResult(w io.Writer, s metrics.Summary, style ResultStyle) error {
	if style.Command == nil {
		style.Command = func(string, string, int) []string { return nil }
	}
	if style.Brief == nil {
		style.Brief = func(schedule string) string { return schedule }
	}
	aboutKnown := newKnownResult(s)
	if style.IsTerminal {
		aboutKnown.entries = known.Wrap(aboutKnown.entries)
	}
	s.Failures, _ = known.Split(s.Failures)
	r := result{Summary: s, style: style, known: aboutKnown, problems: problem.List(s)}
	r.listed = min(len(r.problems), screen.Height)
	for {
		findings := slices.Concat(r.listProblems(), r.milderFailures(), r.otherProblems())
		if len(findings) > 0 {
			findings = append(findings, screen.Blank().Worth(worthEvidence))
		}
		text, fits := screen.Fit(slices.Concat(r.header(), findings, r.coverage(), r.footer()), screen.Height)
		switch {
		case fits, r.omitsEntries && r.listed <= 1:
			_, err := io.WriteString(w, text)
			return err
		case !r.omitsEntries:
			r.omitsEntries = true
		default:
			r.listed--
		}
	}
}

// result has the level of detail that is being tried.
type result struct {
	metrics.Summary
	style    ResultStyle
	known    knownResult
	problems []problem.Problem

	listed       int  // problems; the others are only counted
	omitsEntries bool // the screen has no room for the lines to paste
}

// paragraph is screen.Text for strings that may come from the service.
func paragraph(label string, sentences ...string) screen.Paragraph {
	return screen.Text(label, each.Map(sentences, printable)...)
}

func (r result) painted(v metrics.Verdict, p screen.Paragraph) screen.Paragraph {
	return p.Paint(func(word string) string { return r.style.Paint(v, word) })
}

func (r result) sign(v metrics.Verdict) string { return Style{ASCII: r.style.ASCII}.Sign(v) + " " }

func (r result) signed(v metrics.Verdict, sentences ...string) screen.Paragraph {
	return r.painted(v, paragraph(r.sign(v), sentences...).Worth(worthAdvice))
}

func (r result) header() []screen.Paragraph {
	return []screen.Paragraph{
		r.painted(r.Verdict, paragraph(strings.ToUpper(r.Verdict.String())+"  ", describeExtent(r.Summary))),
		paragraph("  service: ", r.Service.String()).Cut(1).Worth(worthEvidence),
		paragraph("  ", r.DescribeWeakness()).Worth(worthEvidence),
		screen.Blank().Worth(worthEvidence),
	}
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
	var next string
	if len(r.problems) > 0 && r.problems[0].Failures[0].Reproducer != "" {
		next = "fix the cause; Reproduce then says whether the fix holds"
	}
	all := []screen.Paragraph{paragraph("Next       ", next).Worth(worthLater - 1)}
	all = append(all, paragraph("Stored run ", r.unlessReason(r.style.StoredRuns)...).Worth(worthEvidence))
	if r.style.Resume != "" {
		all = append(all, screen.Command("Resume     ", r.style.Resume))
	}
	var details []string
	if run := cmp.Or(r.style.Run, r.style.Dir); run != "" {
		details = []string{cmp.Or(r.style.Program, "chaosctl"), "check --verbose", ShellPath(printable(run))}
	}
	all = append(all, screen.Command("Details    ", details...))
	all = append(all, screen.Verbatim(r.AcceptingLines()...).Worth(worthEvidence-1))
	if r.omitsEntries && len(r.known.entries) > 0 {
		return append(all, paragraph("Accept     ", "the details have the lines that make these failures known"))
	}
	return append(all, screen.Verbatim(r.known.entries...))
}

// unlessReason leaves out the sentences that otherProblems has.
func (r result) unlessReason(sentences []string) []string {
	return each.Without(sentences, r.Reasons)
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
	if faultexpr.Split(schedule).Settings().Has("crash_points") {
		return "failed at "
	}
	return "held a thread at "
}
