package reports

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports/internal/known"
	"chaosctl/reports/internal/repetition"
	"chaosctl/reports/internal/screen"
)

// labelWidth is that of "Not tested ".
const labelWidth = 11

// coverage says what the campaign has tested and what it has not. The first line of each stays even on a full screen.
func (r result) coverage() []screen.Paragraph {
	checked, unchecked := r.describeGuarantees()
	var faults, missed []string
	var outage string
	if r.Search == nil {
		faults, missed = r.named()
		faults = slices.Insert(faults, 0, r.describeClaim())
		missed = append(missed, r.limits()...)
		outage = r.describeOutage()
	} else {
		faults, missed = r.searched()
	}
	assertions := append(r.DescribeAssertions(), "")
	advice, ofLab, notes := r.sortNotes()
	compared, uncompared := r.Database.DescribeCoverage()
	tested := slices.Concat([]string{r.describeCycles()}, faults, []string{compared, checked, assertions[0]}, r.gates(metrics.Pass))
	untested := slices.Concat([]string{r.describeRest()}, ofLab, unchecked, uncompared, r.Races.DescribeWaived(), missed, assertions[1:])
	worth := worthCoverage
	if len(r.problems) > 0 {
		worth = worthBackground
	}
	listed := slices.Concat(r.listing("Database", r.Database.DescribeDifferences()), r.listing("Races", r.Races.DescribeErrors()))
	return append(listed, []screen.Paragraph{
		paragraph("Advice     ", advice...).Worth(worthAdvice).Keep(2),
		paragraph("Replayed   ", repetition.Describe(r.Summary)...).Worth(worthAdvice),
		paragraph("Known      ", r.known.sentences...).Worth(worthCoverage),
		paragraph("Tested     ", tested...).Worth(worth + 1).Keep(1),
		paragraph("Not tested ", untested...).Worth(worth).Keep(1),
		paragraph("Outage     ", outage).Worth(worthBackground),
		paragraph("Notes      ", notes...).Worth(worthCoverage),
	}...)
}

// describeGuarantees omits the guarantees about replicas if the service has none. After a failure it omits the checked guarantees too,
// because a reader would assume that they have held.
func (r result) describeGuarantees() (checked string, unchecked []string) {
	var exercised, unexercised, unverified []string
	for _, g := range r.Guarantees {
		switch words := plainGuarantee(g.Guarantee); {
		case g.Exercised > 0:
			exercised = append(exercised, words)
		case g.Unverified > 0:
			unverified = append(unverified, words)
		case r.CanApply(g.Guarantee):
			unexercised = append(unexercised, words)
		}
	}
	if len(r.problems) == 0 {
		checked = listOf("checked: ", exercised)
	}
	return checked, []string{listOf("whether ", unexercised), listOf("not verified: ", unverified)}
}

// describeRest says how much of its plan a campaign has not reached, or returns "".
func (r result) describeRest() string {
	cycles, _ := countCycles(r.Summary)
	if r.Search == nil || r.Search.Targets == nil {
		if cycles >= r.Planned {
			return ""
		}
		return fmt.Sprintf("%d of %d planned cycles", r.Planned-cycles, r.Planned)
	}
	targets := r.Search.Targets
	if targets.Tried == targets.Seen {
		return ""
	}
	text := fmt.Sprintf("%d %% of the faults that it had planned", max(1, 100*(targets.Seen-targets.Tried)/targets.Seen))
	if r.Stopped == "" {
		text += "; a longer --for tries more"
	}
	return text
}

// listing returns the first of some findings that fail no cycle. Beside a problem, the screen has room for one.
func (r result) listing(title string, all []string) (paragraphs []screen.Paragraph) {
	if len(all) == 0 {
		return nil
	}
	most := 4
	worth := worthCommand + 4
	if len(r.problems) > 0 { // their commands matter more, and the headline counts the warnings
		most = 1
		worth = worthCommand - 1
	}
	label := fmt.Sprintf("%-*s", labelWidth, title)
	for i, sentence := range all[:min(len(all), most)] {
		paragraphs = append(paragraphs, paragraph(label, "warning: "+sentence).Worth(worth-i))
		label = strings.Repeat(" ", labelWidth)
	}
	var rest string
	if more := len(all) - most; more > 0 {
		rest = fmt.Sprintf("the details have %d more", more)
	}
	return append(paragraphs, paragraph(label, rest).Worth(worth-2))
}

func (r result) sortNotes() (advice, ofLab, others []string) {
	for _, note := range r.unlessReason(r.Notes) {
		switch r.KindOfNote(note) {
		case metrics.LabNote:
			ofLab = append(ofLab, strings.TrimPrefix(note, "not tested ")) // the label says that
		case metrics.AdviceNote:
			advice = append(advice, note)
		case metrics.DetailNote:
		default:
			others = append(others, note)
		}
	}
	if loss := r.SeededLoss; loss != nil && loss.Reported {
		others = append(others, listOf("the seeded loss was noticed by ", loss.Checkers))
	}
	return advice, ofLab, others
}

// inOneLine cuts a list that follows a label.
func inOneLine(text string) string { return screen.Shorten(text, screen.Width-labelWidth) }

func (r result) describeCycles() string {
	cycles, passed := countCycles(r.Summary)
	if cycles == 0 {
		return "nothing: no cycle has ended"
	}
	text := fmt.Sprintf("%d of %d cycles passed%s", passed, cycles, knownRemark(known.Cycles(r.Summary)))
	if !slices.ContainsFunc(r.Faults, func(f metrics.FaultSummary) bool { return f.Family != history.Drivers }) { // chaosctl does not count the writes of drivers
		return text
	}
	return text + ", " + describeLosses(r.Failures, r.Faults...)
}

// maxUsefulBound is the largest fraction of lossy cycles that is worth ruling out. It takes 29 cycles.
const maxUsefulBound = 0.1

// describeClaim says how much a pass proves. A failure needs no statistics, unless they have ended the campaign.
func (r result) describeClaim() string {
	if r.Decision == "" && (r.Verdict != metrics.Pass || r.Counted == 0) {
		return ""
	}
	if r.Upper != nil && *r.Upper > maxUsefulBound {
		return ""
	}
	return r.Text
}

// named returns a row for each fault, those that did not pass first, and sentences about what the rows leave untested. Scripts read
// the first four columns, which are those of PrintFaults.
func (r result) named() (rows, missed []string) {
	const maxRows, maxName = 8, 30
	if len(r.Faults) == 0 { // as in a search whose first cycle was cut off
		return nil, nil
	}
	var passed, names, useless []string
	width := 0
	for _, f := range r.Faults {
		name := r.style.Brief(faultLabel(r.Summary, f))
		names, width = append(names, name), max(width, min(len(name), maxName))
	}
	for i, f := range r.Faults {
		row := fmt.Sprintf("%-*s  %d/%d  %v  %s acknowledged%s",
			width, names[i], f.TotalCycles, max(f.Planned, f.TotalCycles), f.Verdict, formatAcked(f), controlRemark(f.Control)+knownRemark(f.KnownCycles))
		switch failed := f.Deciding().Fail; {
		case failed > 0: // the columns alone read as if each cycle had failed
			rows = append(rows, fmt.Sprintf("%s; %d failed", row, failed))
		case f.Verdict != metrics.Pass:
			rows = append(rows, row)
		case len(r.Faults) > maxRows:
			passed = append(passed, names[i])
		default:
			passed = append(passed, row)
		}
		if f.Cycles.Pass+f.Deciding().Fail == 0 {
			useless = append(useless, names[i])
		}
	}
	if len(r.Faults) > maxRows {
		passed = []string{listOf(fmt.Sprintf("%d faults passed: ", len(passed)), passed)}
	}
	return append(rows, passed...), []string{listOf("no cycle was conclusive: ", useless), "other faults: a run without --fault searches them"}
}

// searched returns sentences about the kinds of faults that had an effect, and about the others.
func (r result) searched() (tested, missed []string) {
	var had, useless, untried []string
	total := 0
	for _, k := range slices.SortedStableFunc(slices.Values(r.Search.Kinds), func(a, b metrics.KindCount) int { return b.Effective - a.Effective }) {
		switch total += k.Effective; {
		case k.Effective > 0:
			had = append(had, fmt.Sprintf("%s %d", PlainFault(k.Kind), k.Effective))
		case k.Tried > 0:
			useless = append(useless, PlainFault(k.Kind))
		default:
			untried = append(untried, PlainFault(k.Kind))
		}
	}
	missed = []string{
		listOf("left out with --without: ", r.Search.Without),
		inOneLine(listOf("for lack of an effect: ", useless)),
		inOneLine(listOf("for lack of time: ", untried)),
	}
	var requests string
	if targets := r.Search.Targets; targets != nil {
		missed = slices.Concat(targets.Gaps, []string{targets.DescribeUntried()}, missed)
		if targets.Requests > 0 {
			requests = fmt.Sprintf("they hit %d of %d different queries and calls between the roles", targets.RequestsTried, targets.Requests)
		}
	}
	return []string{inOneLine(listOf(countOf(total, "fault")+": ", had)), requests, r.Decision}, missed
}

// countOf returns a number with its noun, such as "1 fault" or "2 faults".
func countOf(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

func (r result) limits() (all []string) {
	for _, f := range r.Faults {
		for _, limit := range f.Limits {
			all = append(all, "limit: "+limit)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// describeUnpromised names the checkers that failed and decided nothing.
func (r result) describeUnpromised() string {
	cycles := map[string]int{}
	for _, f := range r.Faults {
		for _, cause := range f.Causes().Causes {
			c := cause.Check
			if c.Gating == 0 && c.Cycles.Fail > 0 && !slices.ContainsFunc(r.Failures, func(f metrics.Failure) bool { return f.Checker == c.Checker }) {
				cycles[c.Checker] += c.Cycles.Fail
			}
		}
	}
	var names []string
	for _, checker := range slices.Sorted(maps.Keys(cycles)) {
		names = append(names, fmt.Sprintf("%s failed in %d", checker, cycles[checker]))
	}
	return listOf("not guaranteed, for information: ", names)
}

func (r result) describeOutage() string {
	o := r.LongestOutage
	if o == nil {
		return ""
	}
	text := fmt.Sprintf("longest %s without an acknowledged write, in cycle %d", formatMilliseconds(&o.MS), o.Cycle)
	if r.Search == nil && len(r.Faults) > 1 {
		text += " of " + r.style.Brief(o.Fault)
	}
	if o.Retried {
		text += ", which was retried with a longer fault because too few writes had met it"
	}
	if o.Open {
		text += "; it had not ended"
	}
	return text
}
