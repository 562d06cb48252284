package cli

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
)

// maxEarlierCycles leaves room for the events.
const maxEarlierCycles = 3

// contextLines name the evidence that the history of a cycle lacks: the earlier faults on its cluster, and the logs and data of its nodes.
func contextLines(run string, info history.CycleInfo, h *history.History, failures []metrics.Symptom) (lines []string) {
	if len(failures) == 0 || !failures[0].Cause.Shown {
		lines = earlierCycleLines(run, info, h)
	}
	if len(failures) > 0 && failures[0].Cause.Folder != "" {
		lines = append(lines, "Trial       "+filepath.Join(absolute(run), failures[0].Cause.Folder))
	}
	if logs := cycleLogs(run, info); logs != "" {
		lines = append(lines, "Logs        "+logs)
	}
	if data := cycleFolder(run, reports.NodeDataFolder, info); data != "" {
		lines = append(lines, "Data        "+data)
	}
	for i, line := range lines {
		lines[i] = oneLine(line)
	}
	return lines
}

// earlierCycleLines list the last cycles before this one on its cluster. Their faults may have left damage that shows only now.
func earlierCycleLines(run string, info history.CycleInfo, h *history.History) []string {
	var cycles []int
	for _, attempt := range h.PrecededBy {
		if attempt.Cycle != info.Cycle {
			cycles = append(cycles, attempt.Cycle)
		}
	}
	cycles = slices.Compact(cycles)
	if len(cycles) == 0 {
		return nil
	}
	schedules := map[int]string{}
	for r, err := range reports.Records(run) {
		if err != nil {
			break // after SIGKILL, the last line may be incomplete
		}
		hasSameNumbering := r.Generated == h.Expectations.Generated && (r.Generated || r.FaultSpec == info.FaultSpec)
		if hasSameNumbering && slices.Contains(cycles, r.Cycle) {
			schedules[r.Cycle] = ": " + cmp.Or(metrics.Excerpt(r.FaultSpec, r.FaultWindows, 0), r.FaultSpec)
		}
	}
	lines := []string{fmt.Sprintf("Earlier     the cluster has run since cycle %d, so an earlier fault may be the cause", cycles[0])}
	for _, cycle := range cycles[max(0, len(cycles)-maxEarlierCycles):] {
		lines = append(lines, fmt.Sprintf("            cycle %d%s", cycle, schedules[cycle]))
	}
	return lines
}

// cycleFolder returns the part of a campaign's folder that belongs to a cycle, or "".
func cycleFolder(run, folder string, info history.CycleInfo) string {
	name := reports.CycleFolder(run, info.FaultSpec, info.Cycle)
	if path := filepath.Join(absolute(run), folder, name); name != "" && exists(path) {
		return path
	}
	return ""
}

// cycleLogs returns the folder with the logs of a cycle, or "" if none were kept. Its label may differ from that of the
// history. If several faults then have a cycle with that number, it returns the folder above theirs.
func cycleLogs(run string, info history.CycleInfo) string {
	if own := cycleFolder(run, reports.LogsFolder, info); own != "" {
		return own
	}
	dir := filepath.Join(absolute(run), reports.LogsFolder)
	found, _ := fs.Glob(os.DirFS(dir), fmt.Sprintf("*-c%d", info.Cycle)) // the pattern is valid
	switch len(found) {
	case 0:
		return ""
	case 1:
		return filepath.Join(dir, found[0])
	}
	return dir
}
