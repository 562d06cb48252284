package compat_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"chaosctl/test/needs"
)

// checkProgress requires that the line of a cycle begins with the keys of the release, and that both versions print the same fields
// of the record under them.
func checkProgress(t *testing.T, old, current programs) {
	needs.Namespaces(t)
	for _, flags := range []string{"--fault kill_primary_mid_write", "--fault kill(node=2) --workload deletes --nodes 5 --quorum 3"} {
		oldKeys := progressKeys(t, old, flags)
		keys := progressKeys(t, current, flags)
		if want := append(oldKeys, "probes", "checked"); !slices.Equal(keys[:min(len(keys), len(want))], want) {
			t.Errorf("%s: the keys are %q, want %q at their beginning", flags, keys, want)
		}
	}
}

// progressKeys runs a cycle, compares its line with its record, and returns the keys that every such line has.
func progressKeys(t *testing.T, p programs, flags string) (keys []string) {
	t.Helper()
	dir := t.TempDir()
	args := slices.DeleteFunc(p.campaign(t, dir, strings.Fields("run "+flags)...), func(arg string) bool { return arg == "--quiet" })
	stderr := p.run(t, dir, "chaosctl", args...).stderr
	line := regexp.MustCompile(`cycle=1/1 .* result=.*`).FindString(stderr)
	if line == "" {
		t.Fatalf("%s printed no line for its cycle:\n%s", p.source, stderr)
	}
	recorded := recordedProgress(decode(t, readFile(t, filepath.Join(dir, folder, recordsFile))))
	for pair := range strings.FieldsSeq(line) {
		key, value, _ := strings.Cut(pair, "=")
		if want, isRecorded := recorded[key]; isRecorded && value != want {
			t.Errorf("%s printed %s, but its record has %s: %s", p.source, pair, want, line)
		}
		if key != "flags" {
			keys = append(keys, key)
		}
	}
	return keys
}

// recordedProgress returns the values of a record by their keys in a progress line.
func recordedProgress(record any) map[string]string {
	field := func(path ...any) string {
		if value := at(record, path...); value != nil {
			return fmt.Sprint(value)
		}
		return "-"
	}
	return map[string]string{
		"fault":          field("fault"),
		"ok":             field("ok"),
		"quorum_not_met": field("quorum_not_met"),
		"fail":           field("fail"),
		"counts":         field("count_node0") + "," + field("count_node1") + "," + field("count_node2"),
		"result":         field("verdict"),
		"probes":         field("probes", "ok"),
	}
}
