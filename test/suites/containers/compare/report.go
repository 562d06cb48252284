package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/test/suites/containers/plan"
)

const (
	didNotStart = "it did not start"
	absent      = "(absent)"
)

// findReport returns the report in the output of the observer, or nil if that is not complete yet.
func findReport(output string) plan.Report {
	_, rest, _ := strings.Cut(output, plan.ReportLine)
	line, _, _ := strings.Cut(rest, "\n")
	var report plan.Report
	if json.Unmarshal([]byte(line), &report) != nil {
		return nil
	}
	return report
}

// difference is an observation that depends on the engine.
type difference struct{ key, docker, chaosctl string }

func (d difference) String() string {
	return fmt.Sprintf("%s: Docker %q, chaosctl %q", d.key, d.docker, d.chaosctl)
}

// differences compares two reports. After a failure, it leaves out the observations that the failed run did not reach.
func differences(docker, chaosctl plan.Report) []difference {
	both := maps.Clone(docker)
	maps.Copy(both, chaosctl)
	var all []difference
	for _, key := range slices.Sorted(maps.Keys(both)) {
		d := difference{key, valueOf(docker, key), valueOf(chaosctl, key)}
		isUnreached := docker[plan.FailureKey] != chaosctl[plan.FailureKey] && key != plan.FailureKey && (d.docker == absent || d.chaosctl == absent)
		if d.docker != d.chaosctl && !isUnreached {
			all = append(all, d)
		}
	}
	return all
}

func valueOf(report plan.Report, key string) string {
	if value, exists := report[key]; exists {
		return value
	}
	return absent
}
