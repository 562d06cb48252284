package reports

import (
	"fmt"
	"io"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// gates prints the measured value of each gate.
func (p printer) gates(s metrics.Summary) {
	if len(s.Gates) > 0 {
		p.line("\nGATES")
	}
	for _, g := range s.Gates {
		p.line("  %s %s: %s", p.sign(g.Verdict), g.Gate, printable(describeGate(g)))
	}
}

func describeGate(g metrics.GateResult) string {
	if g.Reason != "" {
		return g.Reason
	}
	if g.Percent != nil {
		return fmt.Sprintf("%.2f %% during %s", *g.Percent, g.Fault)
	}
	return fmt.Sprintf("%s after %s", formatMilliseconds(g.ValueMS), g.Fault)
}

// printTimes prints one line per fault: how long clients waited for an acknowledgement, in all and after the fault, how long nodes took to
// agree, and the latency of writes before, during and after the fault.
func printTimes(w io.Writer, s metrics.Summary) error {
	rows := [][]string{}
	for _, f := range s.Faults {
		row := []string{
			printable(faultLabel(s, f)),
			formatTimes(f.OutageP50, f.OutageP95, f.OutageMax, 0),
			formatTimes(f.FailoverP50, f.FailoverP95, f.FailoverMax, f.NeverFailedOver),
			formatTimes(f.ConvergeP50, f.ConvergeP95, f.ConvergeMax, f.NeverConverged),
		}
		for _, phase := range []history.Phase{history.BeforeFault, history.DuringFault, history.AfterFault} {
			text := unknown
			if l := f.WriteLatency[phase]; l.N > 0 {
				text = formatTimes(&l.P50, &l.P95, &l.Max, 0)
			}
			row = append(row, text)
		}
		rows = append(rows, row)
	}
	return PrintTable(w, []string{"TIMES (p50 / p95 / max)", "OUTAGE", "FAILOVER", "CONVERGE", "WRITE before", "WRITE during", "WRITE after"}, rows, 1, 2, 3, 4, 5, 6)
}

// formatTimes also names the number of cycles in which the event never happened.
func formatTimes(p50, p95, longest *float64, never int) string {
	text := unknown
	if longest != nil && p50 != nil && *p50 == *longest { // such as a single measurement
		text = formatMilliseconds(longest)
	} else if longest != nil {
		text = formatMilliseconds(p50) + " / " + formatMilliseconds(p95) + " / " + formatMilliseconds(longest)
	}
	if never > 0 {
		text += fmt.Sprintf(" (%d never)", never)
	}
	return text
}
