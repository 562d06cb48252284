//go:build e2e

package compat_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// checkPlugins runs the examples of the release, and the plug-ins that its "chaosctl init" writes.
func checkPlugins(t *testing.T, old, current programs) {
	dir := t.TempDir()
	runTool(t, dir, "cp", "-r", filepath.Join(old.source, "examples/plugins")+"/.", ".")
	for _, language := range []string{"shell", "python", "go"} {
		old.output(t, dir, 0, "chaosctl", "init", "--plugin", language, "in_"+language)
	}
	run := []string{"run", "--plugins", "."}
	for _, file := range glob(t, dir, "chaosctl-fault-*") {
		if info, err := os.Stat(file); err == nil && info.Mode()&0o100 != 0 { // not the source of the one in Go
			run = append(run, "--fault", strings.TrimPrefix(filepath.Base(file), "chaosctl-fault-")+"(node=2,for=1s)")
		}
	}
	current.record(t, dir, passed, run...)
	current.output(t, dir, 0, "chaosctl", "plugin", "test", "./chaosctl-fault-in_shell")
}

// checkPluginProtocol compares what both versions send to a plug-in, and what they make of its responses. The examples use too
// little of the protocol for that.
func checkPluginProtocol(t *testing.T, old, current programs) {
	plugins, dirs := t.TempDir(), map[programs]string{old: t.TempDir(), current: t.TempDir()}
	for _, name := range []string{"fault-logged", "check-pass", "check-fail", "check-inconclusive", "check-not_tested"} {
		runTool(t, ".", "cp", "testdata/plugin.py", filepath.Join(plugins, "chaosctl-"+name))
	}
	requireSameOutput(t, old, current, func(p programs) map[string]set {
		p.record(t, dirs[p], failed, "run", "--plugins", plugins, "--fault", "logged(node=1,size=3) then kill(node=2)", "--workload", "mixed")
		seen := map[string]set{"the record": pluginResults(decode(t, readFile(t, filepath.Join(dirs[p], folder, recordsFile))))}
		for call, logged := range takeRequests(t, plugins) {
			if at(logged, "request", "history") != nil { // chance decides its fields
				continue
			}
			seen[call] = fields(logged)
			for _, name := range []string{"protocol", "verb", "name", "params", "quorum"} {
				seen[call][fmt.Sprint(name, " = ", at(logged, "request", name))] = true
			}
			for name := range strings.FieldsSeq("PROTOCOL VERB NAME NODE NODES ADDRESS PEERS QUORUM PARAM_FOR PARAM_SIZE") {
				seen[call][fmt.Sprint("CHAOSCTL_", name, " = ", at(logged, "env", "CHAOSCTL_"+name))] = true
			}
		}
		return seen
	})

	request := func(p programs) any {
		p.output(t, dirs[old], failed, "chaosctl", "check", "--plugins", plugins, folder)
		return pick(t, at(takeRequests(t, plugins)["chaosctl-check-pass check"], "request"), "protocol", "verb", "name", "history")
	}
	if lost := lostValues("the request of a checker", request(old), request(current)); len(lost) > 0 {
		t.Error(strings.Join(lost[:min(len(lost), 10)], "\n"))
	}
	checkResume(t, current, dirs[old], 1, failed)
}

// takeRequests empties the log of testdata/plugin.py, and returns the last entry for each program and verb.
func takeRequests(t *testing.T, plugins string) map[string]any {
	t.Helper()
	log, requests := filepath.Join(plugins, "requests.jsonl"), map[string]any{}
	for line := range strings.Lines(readFile(t, log)) {
		logged := decode(t, line)
		requests[fmt.Sprint(at(logged, "call"))] = logged
	}
	if err := os.Remove(log); err != nil {
		t.Fatal(err)
	}
	return requests
}

// pluginResults returns the parts of a record that come from the responses of testdata/plugin.py.
func pluginResults(record any) set {
	results, window := set{}, at(record, "fault_windows", 0)
	results[fmt.Sprintln("evidence", at(window, "effective"), at(window, "facts", "injected"), at(window, "facts", "healed"))] = true
	findings, _ := at(record, "findings").([]any)
	for _, f := range findings {
		if at(f, "reason") == "planted" {
			results[fmt.Sprintln("finding", at(f, "verdict"), at(f, "gating"), at(f, "keys"), at(f, "numbers"))] = true
		}
	}
	return results
}

// requireSameOutput lets both versions do the same, and requires all names that the release put out.
func requireSameOutput(t *testing.T, old, current programs, observe func(programs) map[string]set) {
	t.Helper()
	before, after := observe(old), observe(current)
	for _, where := range sortedKeys(before) {
		requireAll(t, where, before[where], after[where])
	}
}
