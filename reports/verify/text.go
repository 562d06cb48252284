package verify

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/reports"
)

// Print prints the verdict, how it differs from the recorded one, and the checks that did not pass, or all checks.
func Print(w io.Writer, r Report, style reports.Style, allChecks bool) error {
	var out bytes.Buffer
	line := func(format string, args ...any) { fmt.Fprintln(&out, reports.Printable(fmt.Sprintf(format, args...))) }
	// Colors are control characters, so that signs are printed separately.
	sign := func(indent string, v metrics.Verdict) { out.WriteString(indent + style.Sign(v) + " ") }

	out.WriteString(style.Paint(r.Verdict, strings.ToUpper(r.Verdict.String())))
	line("  %s  %s", r.CampaignID, r.Directory)
	if r.Service.Name != "" {
		line("  service: %s", r.Service)
	}
	if r.Differs {
		line("  The recorded verdict is %s, but the evidence says %v.", passOrFail(*r.Recorded), r.Verdict)
	}
	for _, p := range r.Parts {
		sign("  ", p.Verdict)
		if len(p.Checks) == 1 {
			line("%s: %s", p.Name, p.Checks[0].Detail)
			continue
		}
		line("%s: %s", p.Name, countPassed(p.Checks))
		for _, c := range p.Checks {
			if allChecks || c.Verdict != metrics.Pass {
				sign("      ", c.Verdict)
				line("%s: %s", c.Name, c.Detail)
			}
		}
	}
	for _, reason := range r.otherReasons() {
		sign("  ", r.Verdict)
		line("%s", reason)
	}
	for _, remark := range r.Remarks {
		line("  Note: %s", remark)
	}
	_, err := w.Write(out.Bytes())
	return err
}

func countPassed(checks []Check) string {
	passed := each.Count(checks, func(c Check) bool { return c.Verdict == metrics.Pass })
	return fmt.Sprintf("%d of %d checks passed", passed, len(checks))
}

// otherReasons returns the reasons that are no checks of a part.
func (r Report) otherReasons() []string {
	var others []string
	for _, reason := range r.Reasons {
		isCheck := false
		for _, p := range r.Parts {
			isCheck = isCheck || slices.Contains(p.Reasons(), reason)
		}
		if !isCheck {
			others = append(others, reason)
		}
	}
	return others
}

func passOrFail(passed bool) string {
	if passed {
		return metrics.Pass.String()
	}
	return metrics.Fail.String()
}
