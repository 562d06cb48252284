package reports

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/problem"
	"chaosctl/reports/internal/screen"
)

// maxTitle leaves room for the faults on the second line of a problem.
const maxTitle = 100

func (r result) listProblems() (all []screen.Paragraph) {
	for i, p := range r.problems[:r.listed] {
		p.Title = screen.Shorten(printable(p.Title), maxTitle)
		heading := paragraph(fmt.Sprintf("%s%d. ", r.sign(metrics.Fail), i+1), r.headingOf(p)...)
		heading = r.painted(metrics.Fail, heading.Worth(worthAdvice))
		if p.Interruption != nil { // its last line names the request
			heading = heading.Keep(screen.Height)
		}
		all = append(all, heading, paragraph("  ", r.withArrows(listOf("also at ", p.OtherRequests()))).Worth(worthEvidence))
		all = append(all, r.example(p.Failures[0], i == 0)...)
	}
	if more := len(r.problems) - r.listed; more > 0 {
		all = append(all, paragraph("  ", fmt.Sprintf("and %d more", more)))
	}
	return all
}

// headingOf begins a line with the request, so that its name is not wrapped.
func (r result) headingOf(p problem.Problem) []string {
	if p.Interruption == nil {
		p.Faults = each.Map(p.Faults, PlainFault)
		return []string{p.String()}
	}
	before, after := p.Interruption.Condition()
	return []string{p.Title + " " + before, strings.TrimSpace(r.withArrows(p.Interruption.Request) + " " + after)}
}

// withArrows writes the arrows of requests in the characters of the terminal.
func (r result) withArrows(text string) string {
	if r.style.ASCII {
		return strings.ReplaceAll(text, "→", "->")
	}
	return text
}

// milderFailures counts the cycles with an error or without a verdict. If they decide the campaign, the first gets its evidence.
func (r result) milderFailures() (all []screen.Paragraph) {
	milder := slices.DeleteFunc(slices.Clone(r.Failures), func(f metrics.Failure) bool { return f.Verdict == metrics.Fail })
	for i, f := range milder {
		count := r.describeMilder(f)
		switch {
		case f.Verdict != r.Verdict:
			all = append(all, paragraph(r.sign(f.Verdict), count+": "+f.Reason).Cut(1).Worth(worthLater))
		case i == 0:
			all = append(all, r.signed(f.Verdict, count))
			all = append(all, r.example(f, true)...)
		default:
			all = append(all, paragraph(r.sign(f.Verdict), count, f.Reason).Worth(worthEvidence))
		}
	}
	return all
}

func (r result) describeMilder(f metrics.Failure) string {
	cycles, _ := countCycles(r.Summary)
	outcome := "gave no verdict"
	if f.Verdict == metrics.Error {
		outcome = "had an error"
	}
	return fmt.Sprintf("%d of %d cycles %s (cycle %d)", f.Cycles, cycles, outcome, f.Cycle)
}

// example returns the lines below a heading. Each sentence is cut by itself, so that a long response does not push the files out.
func (r result) example(f metrics.Failure, isFirst bool) (all []screen.Paragraph) {
	worth := worthLater
	explain := screen.Command("  Explain    ", r.explainCommand(f)...)
	if isFirst {
		worth = worthEvidence
	} else {
		explain = explain.Worth(worthCommand)
	}
	if f.Verdict == metrics.Fail && f.Interruption == nil { // a problem at a request shows whenever that is hit
		cycles, _ := countCycles(r.Summary)
		count := fmt.Sprintf("seen in %d of %d cycles (cycle %d)", f.Cycles, cycles, f.Cycle)
		all = append(all, paragraph("  ", count+listOf(", first key ", f.Keys[:min(1, len(f.Keys))])).Worth(worth))
	}
	reason, response := cutResponse(f.Reason)
	if rest, repeatsTitle := strings.CutPrefix(reason, f.Title+": "); repeatsTitle && f.Checker == metrics.AllOrNothingCheck {
		reason = "in the database: " + rest
	}
	all = append(all, paragraph("  ", reason).Worth(worth), paragraph("  ", response).Worth(worth+worthResponse))
	for _, sentence := range Evidence(f) {
		sentence = strings.TrimSuffix(sentence, "; "+response) // that of a surplus repeats it
		all = append(all, paragraph("  ", sentence).Worth(worth))
	}
	if f.Reproducer != "" && r.style.ShortPath != nil {
		f.Reproducer = r.style.ShortPath(f.Reproducer)
	}
	replay := replayCommand(f, r.style.Style)
	if replay == nil && isFirst {
		replay = r.style.Command("replay", f.Fault, f.Cycle)
	}
	return append(all,
		paragraph("  Faults     ", r.describeSchedule(f)...).Worth(worth),
		explain,
		screen.Command("  Reproduce  ", replay...).Worth(worth),
	)
}

// cutResponse takes the response that has broken an invariant from the end of its reason, which a full screen would cut first.
func cutResponse(reason string) (rest, response string) {
	at := regexp.MustCompile(`; the (?:first )?response was `).FindStringIndex(reason)
	if at == nil {
		return reason, ""
	}
	return reason[:at[0]], reason[at[0]+len("; "):]
}

// describeSchedule returns nothing if the title has the one fault that matters.
func (r result) describeSchedule(f metrics.Failure) []string {
	if f.Interruption != nil {
		return nil
	}
	if f.Cause.Schedule != "" {
		return []string{r.style.Brief(f.Cause.Schedule), listOf(pointPrefix(f.Cause.Schedule), f.Cause.Points)}
	}
	if rounds, part, isLong := strings.Cut(f.Excerpt, ": "); isLong { // most of its points belong to other rounds
		return []string{rounds + ": " + r.style.Brief(part)}
	}
	return []string{r.style.Brief(f.Schedule), listOf(pointPrefix(f.Schedule), f.Points)}
}

func (r result) explainCommand(f metrics.Failure) []string {
	if run := cmp.Or(r.style.Run, r.style.Dir); f.Trial != nil && run != "" {
		return []string{cmp.Or(r.style.Program, "chaosctl"), "show", ShellPath(printable(filepath.Join(run, f.Cause.Folder)))}
	}
	words := r.style.Command("show", f.Fault, f.Cycle)
	if len(words) > 0 && f.Key != "" && f.Key == printable(f.Key) && len(f.Key) < screen.Width/2 {
		words = append(words, "--key "+ShellQuote(f.Key))
	}
	return words
}
