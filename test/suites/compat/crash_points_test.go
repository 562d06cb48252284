//go:build e2e

package compat_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"chaosctl/test/support/needs"
)

// journal needs the release's phases.py, which also writes in its recovery and at a stop.
const journal = `name: journal
vars: {bug: none}
node: {command: "env HOST={{.Host}} python3 -SB phases.py {{.Port}} {{.Vars.bug}}", ready_timeout: 1m}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /}
defaults: {nodes: 1}
`

const sweepFolder = "runs/crash-points/old"

// checkWholeLife returns the check of a recording whose bug needs a later phase or an error. Each point must keep its number.
func checkWholeLife(bug string) func(*testing.T, programs, programs) {
	return func(t *testing.T, old, current programs) {
		needs.Namespaces(t)
		dir := t.TempDir()
		copyTestData(t, old, "phases.py", dir)
		writeFile(t, filepath.Join(dir, "journal.yaml"), journal)
		want := old.ask(t, dir, failed, "crash-points --system journal.yaml --writes 1 --seed 1 --id old --fail-fast --set bug="+bug)
		got := current.ask(t, dir, failed, "crash-points --fail-fast "+sweepFolder)
		requireAll(t, "the report", fields(pick(t, want, "points")), fields(got))
		requireValues(t, "the report", pick(t, want, "failed", "first_failure", "first_lost_write", "flushes", "live_total"), got)
		for _, list := range []string{"points", "live_points"} {
			points, _ := at(want, list).([]any)
			for i, point := range points {
				requireValues(t, fmt.Sprint(list, i), pick(t, point, "point", "flush", "torn", "fault", "phase", "verdict"), at(got, list, i))
			}
		}
		checkCounts(t, got, 1)
		checkCounts(t, current.ask(t, dir, failed, fmt.Sprint("crash-points ", sweepFolder, " --point ", at(want, "first_failure"))), 1)
		current.output(t, dir, failed, "chaosctl", "verify", sweepFolder)
	}
}

// checkCounts requires that the counts of a report mean the same as in 0.6.0.
func checkCounts(t *testing.T, report any, writes float64) {
	t.Helper()
	points, _ := at(report, "points").([]any)
	var failures []any
	for _, point := range points {
		if at(point, "verdict") == "fail" {
			failures = append(failures, at(point, "point"))
		}
	}
	requireValues(t, "the counts", map[string]any{
		"acknowledged_writes": writes, "checked": float64(len(points)), "failed": float64(len(failures)), "first_failure": at(failures, 0),
	}, report)
}
