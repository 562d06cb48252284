package verify

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/reports"
)

// fileExists is the name of the check that fails if a part has no file.
const fileExists = "the phase ran"

// readPhases returns the verdicts of the phases of a release gate. The summary is the result of evaluating the cycles of the last phase
// again, or nil if they are not stored.
func readPhases(dir string, cycles *metrics.Summary) []Part {
	parts := []Part{}
	var nodes testedNodes
	for _, node := range testedNodeNames(dir) {
		parts = append(parts, readPart(dir, 1, node, func(l *checklist) {
			checkFunctional(l)
			nodes.check(l, node)
		}))
	}
	parts = append(parts,
		readPart(dir, 2, "", checkFederation),
		readPart(dir, 3, "", checkMigration),
		readPart(dir, 4, "", func(l *checklist) { checkChaos(l, dir, cycles) }))
	return parts
}

// testedNodeNames returns the nodes that phase 1 must test, and further ones with a result.
func testedNodeNames(dir string) []string {
	names := []string{"a", "b", "c"}
	for _, file := range phaseFiles(dir) {
		name, isResult := strings.CutPrefix(strings.TrimSuffix(file, ".json"), "phase1-node-")
		if isResult && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func readPart(dir string, phase int, node string, check func(*checklist)) Part {
	names := map[int]string{1: "functional", 2: "federation", 3: "migration", 4: "chaos"}
	p := Part{Name: fmt.Sprintf("phase %d (%s)", phase, names[phase]), File: reports.PhaseFile(phase, node)}
	if node != "" {
		p.Name += ", node " + node
	}
	d, err := readDocument(dir, p.File)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		p.Checks = []Check{{Name: fileExists, Detail: p.File + " is missing"}}
		return p
	case err != nil:
		p.Checks = []Check{{Name: "the result is readable", Detail: err.Error()}}
		return p
	}
	p.document = d
	l := &checklist{document: d}
	if number, known := d.number("phase"); known && int(number) != phase {
		l.add("the file belongs to the phase", metrics.Inconclusive, "it is the result of phase %v", number)
	}
	check(l)
	l.checkRecorded()
	p.Checks = l.checks
	verdicts := each.Map(p.Checks, func(c Check) metrics.Verdict { return c.Verdict })
	p.Verdict = metrics.Merge(verdicts...)
	return p
}

// checklist collects the checks of a document.
type checklist struct {
	document
	checks []Check
}

func (l *checklist) add(name string, v metrics.Verdict, detail string, args ...any) {
	l.checks = append(l.checks, Check{Name: name, Verdict: v, Detail: fmt.Sprintf(detail, args...)})
}

// require adds a check that fails unless the condition holds.
func (l *checklist) require(name string, holds bool, detail string, args ...any) {
	v := metrics.Fail
	if holds {
		v = metrics.Pass
	}
	l.add(name, v, detail, args...)
}

// atLeast requires a number. The check is inconclusive if the number is unknown.
func (l *checklist) atLeast(name string, least float64, path ...string) {
	switch n, known := l.number(path...); {
	case !known:
		l.add(name, metrics.Inconclusive, "%s is unknown", strings.Join(path, "."))
	case n < least:
		l.add(name, metrics.Fail, "%s is %v, less than %v", strings.Join(path, "."), n, least)
	default:
		l.add(name, metrics.Pass, "%v", n)
	}
}

func checkFunctional(l *checklist) {
	l.atLeast("stored memories are counted", 1, "stats", "total")
	l.atLeast("recall finds memories", 1, "recall_count")
	if l.get("list_count") != nil { // the earlier harness did not count them
		l.atLeast("list finds memories", 1, "list_count")
	}
	l.atLeast("the backup has a snapshot", 1, "snapshot_count")
	l.atLeast("the backup has a manifest", 1, "manifest_count")
	l.atLeast("the MCP server offers at least 30 tools", 30, "mcp_tool_count")
	const curator = "the dry run of the curator has no errors"
	problems, known := l.texts("curator", "errors")
	if !known {
		l.add(curator, metrics.Inconclusive, "the report of the curator is missing")
		return
	}
	var unexpected []string
	for _, problem := range problems {
		if problem != "no LLM client configured" { // phases run without a language model
			unexpected = append(unexpected, problem)
		}
	}
	if l.get("curator", "dry_run") == false {
		l.add(curator, metrics.Inconclusive, "the curator could change memories: it was no dry run")
	}
	l.require(curator, len(unexpected) == 0, "the curator reports %s", countErrors(unexpected))
}

func checkMigration(l *checklist) {
	const memories = 1000
	source, sourceKnown := l.number("src_count")
	returned, returnedKnown := l.number("dst_count")
	switch {
	case !sourceKnown || !returnedKnown:
		l.add("all memories came back", metrics.Inconclusive, "src_count or dst_count is unknown")
	case source < memories:
		l.add("all memories came back", metrics.Inconclusive, "only %v memories were migrated, not %d", source, memories)
	default:
		l.require("all memories came back", returned == source, "%v of %v memories came back", returned, source)
	}
	for _, report := range []struct{ key, name string }{
		{"report_forward", "SQLite to PostgreSQL: every memory is migrated"},
		{"report_idempotent", "SQLite to PostgreSQL again: nothing changes"},
		{"report_reverse", "PostgreSQL to SQLite: every memory is migrated"},
	} {
		problems, hasErrors := l.texts(report.key, "errors")
		read, readKnown := l.number(report.key, "memories_read")
		written, writtenKnown := l.number(report.key, "memories_written")
		if !hasErrors || !readKnown || !writtenKnown {
			l.add(report.name, metrics.Inconclusive, "its report is missing or incomplete")
			continue
		}
		if l.get(report.key, "dry_run") == true {
			l.add(report.name, metrics.Inconclusive, "it was a dry run")
		}
		if different, _ := l.number(report.key, "differences"); different > 0 {
			l.add(report.name, metrics.Fail, "%v rows differ after the migration", different)
		}
		l.require(report.name, len(problems) == 0 && read == source && written == source, "%v memories read, %v written, %s",
			read, written, countErrors(problems))
	}
}

func countErrors(problems []string) string {
	if len(problems) == 0 {
		return "no errors"
	}
	return fmt.Sprintf("%d errors: %s", len(problems), strings.Join(problems, "; "))
}
