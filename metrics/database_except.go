package metrics

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

var (
	// writtenTable finds the tables in the name of a request, such as "COMMIT after INSERT INTO users".
	writtenTable = regexp.MustCompile(`\b(?:INTO|UPDATE|DELETE FROM|COPY|LOAD|TRUNCATE) (\S+)`)
	wildcard     = regexp.MustCompile(`[*?[\\]`)
	plainName    = regexp.MustCompile(`^[A-Za-z_][\w.]*$`)
)

// uncomparedWrites returns DatabaseComparison.Uncompared. A table whose undisturbed changes vary is not among them: it was compared,
// and has no rule that a fault could break.
func uncomparedWrites(h *history.History) (tables []string) {
	d := h.Database
	if !d.IsJudged {
		return nil
	}
	for _, w := range h.FaultWindows {
		for _, hit := range w.Requests {
			for _, match := range writtenTable.FindAllStringSubmatch(hit.Name, -1) {
				written := match[1]
				if d.Problem != "" && !slices.ContainsFunc(d.Except, func(pattern string) bool { return namesTable(pattern, written) }) {
					tables = withNew(tables, written)
				}
				for _, l := range d.LeftOut {
					if l.IsLarge && namesTable(written, l.Table) {
						tables = withNew(tables, l.Table)
					}
				}
			}
		}
	}
	return tables
}

// namesTable ignores schemas, which the name of a request lacks. That name may have a mask, so it can be the pattern too.
func namesTable(pattern, table string) bool {
	last := func(name string) string { return strings.ToLower(name[strings.LastIndex(name, ".")+1:]) }
	matches, _ := path.Match(last(pattern), last(table)) // a malformed pattern matches nothing
	return matches
}

// AcceptingLines returns a comment, and the line of a description that accepts the differences of the new failures. It returns nothing
// if there are none.
func (s Summary) AcceptingLines() []string {
	if s.Database == nil {
		return nil
	}
	var patterns []string
	for _, d := range s.Database.Differences {
		isNew := func(f Failure) bool { return !f.Known && f.Signature == Signature(string(d.Kind)+": "+d.Operation) }
		places := d.Damage
		if s.Database.IsGuaranteed {
			places = slices.Concat(d.Tables, d.Damage)
		}
		if s.Database.IsGuaranteed && len(d.Surplus) > 0 {
			places = d.Surplus
		}
		if slices.ContainsFunc(s.Failures, isNew) {
			patterns = withNew(patterns, each.Map(places, func(p history.Place) string { return wildcard.ReplaceAllString(p.String(), `\$0`) })...)
		}
	}
	if len(patterns) == 0 {
		return nil
	}
	return []string{"# If these tables may differ, paste this into the description.", s.Database.exceptLine(patterns)}
}

// exceptLine returns the key all_or_nothing with further exceptions. It relies on YAML having all escapes of Go.
func (c *DatabaseComparison) exceptLine(patterns []string) string {
	words := each.Map(withNew(slices.Clone(c.Except), patterns...), func(pattern string) string {
		if plainName.MatchString(pattern) && !slices.Contains([]string{"true", "false", "null"}, strings.ToLower(pattern)) {
			return pattern
		}
		return strconv.Quote(pattern)
	})
	mode := ", strict: false"
	if c.IsGuaranteed {
		mode = ""
	}
	return AllOrNothingCheck + ": {except: [" + strings.Join(words, ", ") + "]" + mode + "}"
}
