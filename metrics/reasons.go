package metrics

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/stdlib/each"
)

// maxListedCycles is the number of cycles that a sentence lists.
const maxListedCycles = 5

// Reason is a reason of a summary in parts.
type Reason struct {
	Fault  string `json:"fault,omitempty"`
	Gate   string `json:"gate,omitempty"`
	Cycles string `json:"cycles,omitempty"` // the verdict of the cycles that it counts, if Failures explains those
	Text   string `json:"text"`
}

// String returns the reason as Summary.Reasons has it.
func (r Reason) String() string {
	switch {
	case r.Gate != "":
		return "gate " + r.Gate + ": " + r.Text
	case r.Fault != "":
		return r.Fault + ": " + r.Text
	}
	return r.Text
}

func (s *Summary) addReasons(reasons ...Reason) {
	for _, r := range reasons {
		s.Reasons = append(s.Reasons, r.String())
		s.Subjects = append(s.Subjects, r)
	}
}

// ReasonsInParts returns one element for each of Reasons.
func (s Summary) ReasonsInParts() []Reason {
	all := make([]Reason, len(s.Reasons))
	for i, text := range s.Reasons {
		all[i] = Reason{Text: text}
		if j := slices.IndexFunc(s.Subjects, func(r Reason) bool { return r.String() == text }); j >= 0 {
			all[i] = s.Subjects[j]
		}
	}
	return all
}

// problems collects the cycles that did not pass, by verdict.
type problems map[Verdict]*problem

type problem struct {
	count  int
	cycles []int // the first maxListedCycles
	causes []cause
	others []string // checkers that only follow from a cause
}

// cause is a checker whose gating finding has the verdict of the cycle.
type cause struct {
	checker, reason string // the reason in the first cycle
	count           int
}

func (p *problems) add(r Record) {
	if *p == nil {
		*p = problems{}
	}
	if (*p)[r.Verdict] == nil {
		(*p)[r.Verdict] = &problem{}
	}
	entry := (*p)[r.Verdict]
	entry.count++
	if len(entry.cycles) < maxListedCycles {
		entry.cycles = append(entry.cycles, r.Cycle)
	}
	causes := CausesOf(decidingFindings(r))
	entry.addOthers(causes.Undecided)
	for _, c := range causes.Causes {
		f := c.Check
		entry.addOthers(c.Following)
		i := slices.IndexFunc(entry.causes, func(c cause) bool { return c.checker == f.Checker })
		if i < 0 {
			i = len(entry.causes)
			entry.causes = append(entry.causes, cause{checker: f.Checker, reason: f.Reason})
		}
		entry.causes[i].count++
	}
}

func (p *problem) addOthers(checkers []string) {
	p.others = each.AppendNew(p.others, checkers...)
}

// describe returns a sentence for each verdict, worst first.
func (p problems) describe(total int) []Reason {
	var sentences []Reason
	for _, v := range []struct {
		verdict Verdict
		text    string
	}{{Fail, "failed"}, {Error, "ended in an error"}, {Inconclusive, "were inconclusive"}} {
		entry := p[v.verdict]
		if entry == nil {
			continue
		}
		causes := make([]string, len(entry.causes))
		for i, c := range entry.causes {
			causes[i] = fmt.Sprintf("%s in %d: %s", c.checker, c.count, c.reason)
		}
		text := fmt.Sprintf("%d of %d cycles %s (%s)", entry.count, total, v.text, listCycles(entry.cycles, entry.count))
		explained := ""
		if len(causes) > 0 {
			text += ": " + strings.Join(causes, "; ")
			explained = v.verdict.String()
		}
		others := slices.DeleteFunc(slices.Clone(entry.others), func(name string) bool {
			return slices.ContainsFunc(entry.causes, func(c cause) bool { return c.checker == name })
		})
		if len(others) > 0 {
			text += " (also " + strings.Join(others, ", ") + ")"
		}
		sentences = append(sentences, Reason{Cycles: explained, Text: text})
	}
	return sentences
}

// OtherReasons returns the Reasons that neither Failures nor Gates explain, such as missing records.
func (s Summary) OtherReasons() []string {
	others := []string{}
	for _, r := range s.ReasonsInParts() {
		if r.Gate == "" && (r.Cycles == "" || len(s.Failures) == 0) {
			others = append(others, r.String())
		}
	}
	return others
}

// listCycles lists the first cycles of a total.
func listCycles(cycles []int, total int) string {
	cycles = cycles[:min(len(cycles), maxListedCycles)]
	words := each.Map(cycles, strconv.Itoa)
	text := "cycle " + strings.Join(words, ", ")
	if total > 1 {
		text = "cycles " + strings.Join(words, ", ")
	}
	if more := total - len(cycles); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

func missingRecords(records, planned int) string {
	if planned == 0 {
		return "no cycle has ended in time: give it more with --for"
	}
	return fmt.Sprintf("%d of %d cycles have a record", records, planned)
}
