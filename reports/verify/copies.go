package verify

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/input/secret"
	"chaosctl/reports"
)

// maxDifferences is the largest number of differences between two files that a reason lists.
const maxDifferences = 3

// contradictions lists where copies disagree. The summary has copies of the settings and of the results of phases, and people may keep other
// copies of results next to the files.
func contradictions(dir string, summary document, parts []Part) []string {
	settings, _ := readDocument(dir, reports.CampaignFile) // reading its cycles reports an unreadable one
	found := compareFiles(reports.SummaryFile, reports.CampaignFile, withoutCredentials(summary.object("config")), withoutCredentials(settings))
	for _, result := range summary.objects("phases") {
		found = append(found, describeContradiction(reports.SummaryFile, result, parts)...)
	}
	for _, name := range phaseFiles(dir) {
		if slices.ContainsFunc(parts, func(p Part) bool { return p.File == name }) {
			continue
		}
		result, err := readDocument(dir, name)
		if err != nil {
			found = append(found, fmt.Sprintf("%s: %v", name, err))
			continue
		}
		found = append(found, describeContradiction(name, result, parts)...)
		for _, problem := range result.recordedProblems() {
			found = append(found, fmt.Sprintf("%s recorded a problem: %s", name, problem))
		}
	}
	for _, p := range parts {
		for _, key := range []string{"campaign_id", "ai_memory_git_ref"} {
			if here, there := p.document.text(key), summary.text(key); differ(here, there) {
				found = append(found, fmt.Sprintf("%s contradicts %s: %s is %s, not %s", reports.SummaryFile, p.File, key, there, here))
			}
		}
	}
	return found
}

// withoutCredentials lets stored settings with credentials equal those in the summary of a resumed campaign.
func withoutCredentials(settings document) (public document) {
	text, _ := json.Marshal(settings) // it came from JSON
	decoder := json.NewDecoder(bytes.NewReader(secret.PublicStored(text)))
	decoder.UseNumber()
	_ = decoder.Decode(&public)
	return public
}

// phaseFiles returns the names of all files that look like results of phases.
func phaseFiles(dir string) []string {
	files, _ := filepath.Glob(filepath.Join(escapeGlob(dir), "phase[0-9]*.json")) // the pattern is valid
	for i, file := range files {
		files[i] = filepath.Base(file)
	}
	return files
}

// describeContradiction compares a copy of a result with the file that it most resembles.
func describeContradiction(source string, result document, parts []Part) []string {
	phase, isKnown := result.number("phase")
	best, equal := -1, -1
	for i, p := range parts {
		if p.document == nil || isKnown && !strings.HasPrefix(p.File, fmt.Sprintf("phase%v", phase)) {
			continue
		}
		if n := countEqual(result, p.document); n > equal {
			best, equal = i, n
		}
	}
	if best < 0 {
		return nil // the missing file is a reason of its own
	}
	return compareFiles(source, parts[best].File, result, parts[best].document)
}

// compareFiles describes how a file contradicts another one.
func compareFiles(source, other string, content, otherContent document) []string {
	all := differences("", map[string]any(content), map[string]any(otherContent))
	if len(all) == 0 {
		return nil
	}
	text := strings.Join(all[:min(len(all), maxDifferences)], "; ")
	if more := len(all) - maxDifferences; more > 0 {
		text += fmt.Sprintf("; and %d more differences", more)
	}
	return []string{fmt.Sprintf("%s contradicts %s: %s", source, other, text)}
}

func countEqual(a, b document) int {
	n := 0
	for key, value := range a {
		if other, isShared := b[key]; isShared && len(differences(key, value, other)) == 0 {
			n++
		}
	}
	return n
}

// differences lists the values that differ in two JSON values. Keys that only one of them has are no contradiction.
func differences(path string, a, b any) []string {
	if objectA, objectB, ok := both[map[string]any](a, b); ok {
		var found []string
		for _, key := range slices.Sorted(maps.Keys(objectA)) {
			if value, isShared := objectB[key]; isShared {
				found = append(found, differences(strings.TrimPrefix(path+"."+key, "."), objectA[key], value)...)
			}
		}
		return found
	}
	if listA, listB, ok := both[[]any](a, b); ok {
		return listDifferences(path, listA, listB)
	}
	numberA, isNumberA := parseNumber(a)
	numberB, isNumberB := parseNumber(b)
	if isNumberA && isNumberB && numberA == numberB || fmt.Sprint(a) == fmt.Sprint(b) {
		return nil
	}
	return []string{fmt.Sprintf("%s is %v, not %v", path, a, b)}
}

func both[T any](a, b any) (T, T, bool) {
	typedA, okA := a.(T)
	typedB, okB := b.(T)
	return typedA, typedB, okA && okB
}

// listDifferences ignores empty texts, which the earlier harness wrote into lists without entries.
func listDifferences(path string, a, b []any) []string {
	isEmpty := func(value any) bool { return value == "" }
	a, b = slices.DeleteFunc(slices.Clone(a), isEmpty), slices.DeleteFunc(slices.Clone(b), isEmpty)
	if len(a) != len(b) {
		return []string{fmt.Sprintf("%s has %d entries, not %d", path, len(a), len(b))}
	}
	var found []string
	for i := range a {
		found = append(found, differences(fmt.Sprintf("%s[%d]", path, i), a[i], b[i])...)
	}
	return found
}
