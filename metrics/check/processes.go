package check

import (
	"fmt"
	"strings"

	"chaosctl/metrics"
	"chaosctl/metrics/internal/model"
)

func unexpectedExitChecker() Checker {
	return Checker{
		Name:       "unexpected_exit",
		Definition: "No node's process ends by itself, except after an error of its disk, on damaged files, or at a limit of memory or files that allows it.",
		Check:      modeled(unexpectedExit),
		Decisive:   Decisive{Rank: 70, Event: AtFirstFailure},
	}
}

// maxExits is the number of exits that a finding describes. A restart policy can add one each second.
const maxExits = 9

func unexpectedExit(x *model.Model) metrics.Finding {
	var exits []string
	for _, e := range x.Exits {
		if !e.Expected && !x.AllowsExit(e) {
			exits = append(exits, model.DescribeExit(x, e))
		}
	}
	if len(exits) == 0 {
		return pass(true)
	}
	reason := strings.Join(exits[:min(len(exits), maxExits)], "; ")
	if len(exits) > maxExits {
		reason += fmt.Sprintf("; and %d more", len(exits)-maxExits)
	}
	return withNumber(metrics.Finding{Verdict: metrics.Fail, Gating: true, Reason: reason}, "exits", len(exits))
}

// maxCrashLines is the number of log lines that a finding quotes.
const maxCrashLines = 3

func crashLogChecker() Checker {
	return Checker{
		Name:       "crash_log",
		Definition: "No node logs a damaged database unless its reads fail, or a panic or fatal error when it may not exit.",
		Check:      modeled(crashLog),
		Decisive:   Decisive{Rank: 60, Evidence: Logs},
	}
}

func crashLog(x *model.Model) metrics.Finding {
	lines := 0
	var quotes []string
	for _, c := range x.CrashLines {
		if x.AllowsCrashLine(c) {
			continue
		}
		if lines++; lines <= maxCrashLines {
			quotes = append(quotes, fmt.Sprintf("the log of %s says %q", x.Roles.Label(c.Node), c.Line))
		}
	}
	if lines == 0 {
		return pass(false)
	}
	return withNumber(metrics.Finding{Verdict: metrics.Fail, Gating: true, Reason: strings.Join(quotes, "; ")}, "lines", lines)
}
