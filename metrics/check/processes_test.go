package check_test

import (
	"strings"
	"testing"

	"chaosctl/metrics/history"
)

func TestCrashLog(t *testing.T) {
	checkCases(t, "crash_log", map[string]testCase{
		"none": {want: notGating(passes())},
		"a panic": {change: func(h *history.History) {
			guaranteeNothing(h)
			h.CrashLines = []history.CrashLine{{Node: 1, Line: "panic: runtime error"}}
		}, want: fails()},
	})
}

func TestUnexpectedExit(t *testing.T) {
	checkCases(t, "unexpected_exit", map[string]testCase{
		"none":   {want: passes()},
		"killed": {base: killed, want: passes()},
		"crashed": {
			change: func(h *history.History) {
				h.Exits = append(h.Exits, history.Exit{Node: 2, At: 300 * ms, Status: "exit status 2"})
			},
			want: fails(),
		},
	})
}

func TestDiskErrorsAllowAnExitUntilTheRestart(t *testing.T) {
	diskFailed := func(h *history.History, exit history.Exit, line string) {
		h.FaultWindows = []history.FaultWindow{{Nodes: []int{1}, DiskFailed: true, InjectStarted: 10}}
		h.Restarts = []history.Restart{{Node: 1, Started: 30}}
		h.Exits = []history.Exit{exit}
		h.CrashLines = []history.CrashLine{{Node: 1, Line: line, Damage: strings.HasSuffix(line, "image is malformed")}}
	}
	const onPurpose = "panic: sync: input/output error"
	checkCases(t, "unexpected_exit", map[string]testCase{
		"after the error":   {change: func(h *history.History) { diskFailed(h, history.Exit{Node: 1, At: 20}, onPurpose) }, want: passes()},
		"before the error":  {change: func(h *history.History) { diskFailed(h, history.Exit{Node: 1, At: 5}, onPurpose) }, want: fails()},
		"after the restart": {change: func(h *history.History) { diskFailed(h, history.Exit{Node: 1, At: 40}, onPurpose) }, want: fails()},
		"another node":      {change: func(h *history.History) { diskFailed(h, history.Exit{Node: 0, At: 20}, onPurpose) }, want: fails()},
	})
	checkCases(t, "crash_log", map[string]testCase{
		"a panic": {change: func(h *history.History) { diskFailed(h, history.Exit{Node: 1, At: 20}, onPurpose) }, want: notGating(passes())},
		"damage": {change: func(h *history.History) {
			diskFailed(h, history.Exit{Node: 1, At: 20}, "database disk image is malformed")
		}, want: fails()},
		"damage while reads fail": {change: func(h *history.History) {
			diskFailed(h, history.Exit{Node: 1, At: 20}, "database disk image is malformed")
			h.FaultWindows[0].Facts = map[string]int64{history.ReadsFail: 1}
		}, want: notGating(passes())},
		"damage after the restart": {change: func(h *history.History) {
			diskFailed(h, history.Exit{Node: 1, At: 20}, "database disk image is malformed")
			h.FaultWindows[0].Facts = map[string]int64{history.ReadsFail: 1}
			h.CrashLines[0].From = 35
			h.CrashLines[0].Until = 40
		}, want: fails()},
		"marked as damage": {change: func(h *history.History) {
			diskFailed(h, history.Exit{Node: 1, At: 20}, "invalid page in block 7")
			h.Checkers, h.CrashLines[0].Damage = []string{"crash_log"}, true
		}, want: fails()},
		"words that the system does not call damage": {change: func(h *history.History) {
			diskFailed(h, history.Exit{Node: 1, At: 20}, "panic: malformed reply")
			h.Checkers = []string{"crash_log"}
		}, want: notGating(passes())},
	})
}
