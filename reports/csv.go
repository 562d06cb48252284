package reports

import (
	"cmp"
	"encoding/csv"
	"io"
	"strconv"
	"strings"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// WriteCSV writes a header and a row per cycle. Unknown values are empty.
func WriteCSV(w io.Writer, records []metrics.Record) error {
	out := csv.NewWriter(w)
	_ = out.Write([]string{ // Error returns the first error of all calls
		"cycle", "fault", "fault_spec", "verdict", "not_passed", "started_at", "duration_ms", "attempts", "writes", "ok", "quorum_not_met", "fail",
		"acked", "lost", "convergence_bound", "failover_ms", "converge_ms", "reconnect_ms", "write_before_p95_ms", "write_during_p95_ms", "write_after_p95_ms",
		"longest_outage_ms",
	})
	for _, r := range records {
		_ = out.Write(csvRow(r))
	}
	out.Flush()
	return out.Error()
}

func csvRow(r metrics.Record) []string {
	var notPassed []string // checkers
	for _, f := range r.Findings {
		if f.Gating && f.Verdict != metrics.Pass {
			notPassed = append(notPassed, f.Checker)
		}
	}
	failover, hasFailedOver := r.FailoverTime()
	converge, hasConverged := r.ConvergenceTime()
	row := []string{
		strconv.Itoa(r.Cycle), r.Fault, r.FaultSpec, r.Verdict.String(), strings.Join(notPassed, " "),
		"", optionalDecimal(&r.DurationMS, r.DurationMS > 0), optionalInteger(r.Attempts, r.Attempts > 0),
	}
	if !r.StartedAt.IsZero() {
		row[5] = r.StartedAt.Format(time.RFC3339Nano)
	}
	for _, n := range []int{r.Writes, r.OK, r.QuorumNotMet, r.Fail, r.Acked} {
		row = append(row, strconv.Itoa(n))
	}
	row = append(row, optionalInteger(r.Lost(), r.IsLossKnown()))
	row = append(row, optionalDecimal(r.ConvergenceBound, true), optionalDecimal(&failover, hasFailedOver),
		optionalDecimal(&converge, hasConverged), optionalDecimal(r.ReconnectMS, true))
	for _, phase := range []history.Phase{history.BeforeFault, history.DuringFault, history.AfterFault} {
		latency, measured := r.LatencyByPhase[phase]
		row = append(row, optionalDecimal(&latency.P95, measured))
	}
	return append(row, optionalDecimal(&cmp.Or(r.Outage, &metrics.Outage{}).MS, r.Outage != nil))
}

func decimal(value float64) string { return strconv.FormatFloat(value, 'f', -1, 64) }

func optionalInteger(value int, known bool) string {
	if !known {
		return ""
	}
	return strconv.Itoa(value)
}

func optionalDecimal(value *float64, known bool) string {
	if value == nil || !known {
		return ""
	}
	return decimal(*value)
}
