package reports

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"unicode"

	"chaosctl/metrics"
	"chaosctl/metrics/problem"
	"chaosctl/reports/internal/known"
)

// Style controls how a summary is printed and what it refers to.
type Style struct {
	Dir        string   // the campaign's folder; empty omits the paths of its files
	Color      bool     // in addition to words and signs, never instead of them
	ASCII      bool     // only ASCII characters
	Reproduce  string   // the command that repeats the worst cycle; may be empty
	Explain    string   // the command that shows what happened in the worst cycle; may be empty
	Resume     string   // the command that continues the campaign; may be empty
	StoredRuns []string // remarks on how a stored run was evaluated
	Program    string   // in the command that replays a reproducer; empty means chaosctl
}

// PrintSummary prints the verdict, the result of every check, a table of faults, and where to look
// next.
func PrintSummary(w io.Writer, s metrics.Summary, style Style) error {
	var out bytes.Buffer
	p := printer{&out, style}
	p.verdict(s)
	printFailures(p, s)
	p.checks(s)
	p.gates(s)
	p.gaps(s)
	printKnown(p, s)
	p.storedRuns()
	p.line("")
	if s.Search != nil {
		p.line("A generated cycle counts for its first fault, which need not be the cause of a failure.")
	}
	if err := printFaults(&out, s); err != nil {
		return err
	}
	p.line("")
	if err := printTimes(&out, s); err != nil {
		return err
	}
	p.nextSteps(s)
	_, err := w.Write(out.Bytes())
	return err
}

// printable replaces control characters, because a text may come from the system under test.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Cc, unicode.Bidi_Control) {
			return ' '
		}
		return r
	}, text)
}

type printer struct {
	out   *bytes.Buffer
	style Style
}

func (p printer) line(format string, args ...any) {
	fmt.Fprintf(p.out, format+"\n", args...)
}

// remark prints a text, unless it is empty.
func (p printer) remark(prefix, text string) {
	if text != "" {
		p.line("%s%s", prefix, printable(text))
	}
}

func (p printer) verdict(s metrics.Summary) {
	p.line("%s  %s", p.color(s.Verdict, strings.ToUpper(s.Verdict.String())), printable(describeExtent(s)))
	p.remark("  service: ", s.Service.String())
	p.remark("  ", s.DescribeBroken())
}

// describeExtent follows the verdict. It counts no cycles beside a FAIL, where they would read as the number of failures.
func describeExtent(s metrics.Summary) string {
	cycles, _ := countCycles(s)
	var outcome string
	switch problems := len(problem.List(s)); {
	case problems > 0:
		outcome = countOf(problems, "problem") + " found"
	case s.Verdict == metrics.Fail:
		outcome = "a requirement was missed"
	case s.Verdict != metrics.Pass:
		outcome = "no verdict after " + countOf(cycles, "cycle")
	case known.Cycles(s) > 0:
		outcome = "no new problem in " + countOf(cycles, "cycle")
	default:
		outcome = "no problem in " + countOf(cycles, "cycle")
	}
	if warnings := len(s.Database.DescribeDifferences()) + len(s.Races.DescribeErrors()); warnings > 0 {
		outcome += ", " + countOf(warnings, "warning")
	}
	return strings.TrimRight(fmt.Sprintf("%s  %s  %s", s.CampaignID, outcome, formatSeconds(s.DurationS)), " ")
}

func countCycles(s metrics.Summary) (cycles, passed int) {
	for _, f := range s.Faults {
		cycles, passed = cycles+f.TotalCycles, passed+f.Cycles.Pass
	}
	return cycles, passed
}

// gaps prints which cycles are missing or have too many records.
func (p printer) gaps(s metrics.Summary) {
	sign := p.sign(metrics.Inconclusive)
	if s.Stopped != "" {
		p.line("\n  %s the campaign ended early: %s", sign, printable(s.Stopped))
	}
	if s.SeededLoss != nil && !s.SeededLoss.Reported {
		p.line("\n  %s the checkers did not report a seeded loss: %s", sign, printable(s.SeededLoss.Reason))
	}
	for _, f := range s.Faults {
		if len(f.DuplicateCycles) > 0 {
			p.line("  %s %s: more than one record for cycles %v", sign, printable(f.Fault), f.DuplicateCycles)
		}
		if missing := f.Planned - f.TotalCycles; missing > 0 {
			p.line("  %s %s: %d of %d cycles have no record", sign, printable(f.Fault), missing, f.Planned)
		}
	}
}

func (p printer) storedRuns() {
	if len(p.style.StoredRuns) > 0 {
		p.line("\nSTORED RUN")
	}
	for _, remark := range p.style.StoredRuns {
		p.line("  %s", printable(remark))
	}
}

// nextSteps prints the campaign's files and the commands that reproduce or explain a failure, or resume.
func (p printer) nextSteps(s metrics.Summary) {
	if p.style.Dir != "" {
		p.line("\nRecords    %s", filepath.Join(p.style.Dir, RecordsFile))
		p.line("Summary    %s", filepath.Join(p.style.Dir, SummaryFile))
		if s.Verdict != metrics.Pass && mayHaveLogs(s) {
			p.line("Logs       %s", filepath.Join(p.style.Dir, "logs"))
		}
	}
	if p.style.Reproduce != "" && !startsWithReproducer(s) {
		p.line("Reproduce  %s", p.style.Reproduce)
	}
	if p.style.Resume != "" {
		p.line("Resume     %s", p.style.Resume)
	}
	if p.style.Explain != "" {
		p.line("Explain    %s", p.style.Explain)
	}
}

// mayHaveLogs returns false if every cycle passed, which removes its logs. The campaign may still have missed a gate.
func mayHaveLogs(s metrics.Summary) bool {
	cycles, passed := countCycles(s)
	return cycles == 0 || passed < cycles
}

// sign returns one word or character for a verdict.
func (p printer) sign(v metrics.Verdict) string {
	signs := map[metrics.Verdict]string{metrics.Pass: "✓", metrics.Fail: "✗", metrics.Error: "!", metrics.Inconclusive: "?"}
	if p.style.ASCII {
		signs = map[metrics.Verdict]string{metrics.Pass: "ok", metrics.Fail: "FAIL", metrics.Error: "ERROR", metrics.Inconclusive: "?"}
	}
	return p.color(v, signs[v])
}

func (p printer) color(v metrics.Verdict, text string) string {
	const green, yellow, red, reset = "\x1b[32m", "\x1b[33m", "\x1b[31m", "\x1b[0m"
	switch {
	case !p.style.Color:
		return text
	case v == metrics.Pass:
		return green + text + reset
	case v == metrics.Fail:
		return red + text + reset
	}
	return yellow + text + reset
}
