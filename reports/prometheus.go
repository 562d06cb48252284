package reports

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"strconv"
	"strings"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

const lastPassMetric = "chaosctl_campaign_last_pass_timestamp_seconds"

// WriteMetricsFile writes the metrics of a campaign for the textfile collector of node-exporter. It keeps the time of the last
// pass from the previous file.
func WriteMetricsFile(path string, s metrics.Summary) error {
	previous, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read the previous metrics: %w", err)
	}
	err = createAtomically(path, publicMode, func(w io.Writer) error { return writeMetrics(w, s, lastPass(previous)) })
	if err != nil {
		return fmt.Errorf("write the metrics: %w", err)
	}
	return nil
}

// WriteMetrics writes the metrics of a campaign in the text format of Prometheus.
func WriteMetrics(w io.Writer, s metrics.Summary) error { return writeMetrics(w, s, 0) }

// WriteLastMetrics writes the metrics of the campaign that ended last, as its summary has them. Campaigns without a
// valid summary do not count.
func WriteLastMetrics(w io.Writer, dirs []string) error {
	var last metrics.Summary
	lastPass := 0.0
	for _, dir := range dirs {
		var s metrics.Summary
		err := readJSON(dir, SummaryFile, &s)
		if err != nil || s.Schema == "" { // there is none, it is damaged, or an earlier harness wrote it
			continue
		}
		if s.Verdict == metrics.Pass {
			lastPass = max(lastPass, timestamp(s.CompletedAt))
		}
		if s.CompletedAt.After(last.CompletedAt) {
			last = s
		}
	}
	if last.Schema == "" {
		return nil
	}
	return writeMetrics(w, last, lastPass)
}

// lastPass returns the time of the last pass in a metrics file, or 0 if there was none.
func lastPass(text []byte) float64 {
	for lines := bufio.NewScanner(bytes.NewReader(text)); lines.Scan(); {
		if value, found := strings.CutPrefix(lines.Text(), lastPassMetric+" "); found {
			if seconds, err := strconv.ParseFloat(value, 64); err == nil && !math.IsNaN(seconds) {
				return seconds
			}
		}
	}
	return 0
}

// writeMetrics writes the same series after every campaign, so that no query misses one. Unknown values are NaN.
func writeMetrics(w io.Writer, s metrics.Summary, lastPass float64) error {
	completed := timestamp(s.CompletedAt)
	if s.Verdict == metrics.Pass {
		lastPass = completed
	}
	var m metricsText
	m.gauge("chaosctl_campaign_info", "The last campaign, with the value 1.")
	m.sample(1, "campaign", s.CampaignID, "ref", s.AIMemoryGitRef, "service", s.Service.Name, "version", s.Service.Version)
	m.gauge("chaosctl_campaign_completion_timestamp_seconds", "When the last campaign ended.")
	m.sample(completed)
	m.gauge(lastPassMetric, "When the last campaign with the verdict pass ended; 0 if there was none.")
	m.sample(lastPass)
	m.gauge("chaosctl_campaign_duration_seconds", "How long the last campaign ran.")
	m.sample(nonZero(s.DurationS))
	m.gauge("chaosctl_campaign_verdict", "1 for the verdict of the last campaign, 0 for the others.")
	for _, v := range verdicts() {
		m.sample(oneIf(v == s.Verdict), "verdict", v.String())
	}
	m.gauge("chaosctl_campaign_planned_cycles", "Planned cycles of the last campaign.")
	m.sample(nonZero(float64(s.Planned)))
	m.gauge("chaosctl_gate_met", "1 if the last campaign met a gate, 0 if it missed the gate or has no data.")
	for _, g := range s.Gates {
		m.sample(oneIf(g.Verdict == metrics.Pass), "gate", g.Gate)
	}
	m.faults(s)
	_, err := w.Write(m.text.Bytes())
	return err
}

func (m *metricsText) faults(s metrics.Summary) {
	perFault := func(name, help string, sample func(f metrics.FaultSummary, fault string)) {
		m.gauge(name, help)
		for _, f := range s.Faults {
			sample(f, faultLabel(s, f))
		}
	}
	perFault("chaosctl_cycles", "Cycles of the last campaign by verdict, without those that have only known failures.", func(f metrics.FaultSummary, fault string) {
		for _, v := range verdicts() {
			m.sample(float64(f.Deciding().Count(v)), "fault", fault, "verdict", v.String())
		}
	})
	perFault("chaosctl_known_failure_cycles", "Cycles of the last campaign that have only known failures.", func(f metrics.FaultSummary, fault string) {
		m.sample(float64(f.KnownCycles), "fault", fault)
	})
	perFault("chaosctl_writes", "Writes of the last campaign by outcome.", func(f metrics.FaultSummary, fault string) {
		m.sample(float64(f.TotalOK), "fault", fault, "outcome", "ok")
		m.sample(float64(f.TotalQuorumNotMet), "fault", fault, "outcome", "quorum_not_met")
		m.sample(float64(f.TotalFail), "fault", fault, "outcome", "fail")
	})
	perFault("chaosctl_acked_writes", "Acknowledged writes that must still exist at the end of their cycle.", func(f metrics.FaultSummary, fault string) {
		m.sample(float64(f.Acked), "fault", fault)
	})
	perFault("chaosctl_lost_writes", "Acknowledged writes that are on no node at the end of their cycle, without known failures.", func(f metrics.FaultSummary, fault string) {
		if f.IsLossKnown() {
			m.sample(float64(f.Lost-f.KnownLost), "fault", fault)
		} else {
			m.sample(math.NaN(), "fault", fault)
		}
	})
	perFault("chaosctl_convergence_bound_ratio", "The least fraction of acknowledged writes on a live node after a fault.", func(f metrics.FaultSummary, fault string) {
		m.sample(orNaN(f.ConvergenceBound), "fault", fault)
	})
	perFault("chaosctl_failover_seconds", "How long clients waited for an acknowledgement after a fault.", func(f metrics.FaultSummary, fault string) {
		m.quantiles(f.FailoverP50, f.FailoverP95, f.FailoverMax, "fault", fault)
	})
	perFault("chaosctl_outage_seconds", "The longest time of a cycle without an acknowledged write, also during a fault.", func(f metrics.FaultSummary, fault string) {
		m.quantiles(f.OutageP50, f.OutageP95, f.OutageMax, "fault", fault)
	})
	perFault("chaosctl_never_failed_over_cycles", "Cycles in which all writes after a fault failed.", func(f metrics.FaultSummary, fault string) {
		m.sample(float64(f.NeverFailedOver), "fault", fault)
	})
	perFault("chaosctl_convergence_seconds", "How long the slowest node took to agree with the others.", func(f metrics.FaultSummary, fault string) {
		m.quantiles(f.ConvergeP50, f.ConvergeP95, f.ConvergeMax, "fault", fault)
	})
	perFault("chaosctl_never_converged_cycles", "Cycles in which a node did not agree in time.", func(f metrics.FaultSummary, fault string) {
		m.sample(float64(f.NeverConverged), "fault", fault)
	})
	perFault("chaosctl_write_latency_seconds", "Latency of writes before, during and after a fault.", func(f metrics.FaultSummary, fault string) {
		for _, phase := range []history.Phase{history.BeforeFault, history.DuringFault, history.AfterFault} {
			labels := []string{"fault", fault, "phase", string(phase)}
			if l := f.WriteLatency[phase]; l.N > 0 {
				m.quantiles(&l.P50, &l.P95, &l.Max, labels...)
			} else {
				m.quantiles(nil, nil, nil, labels...)
			}
		}
	})
}

// metricsText is a text in the format of Prometheus.
type metricsText struct {
	text bytes.Buffer
	name string // of the current metric
}

// gauge begins a metric.
func (m *metricsText) gauge(name, help string) {
	m.name = name
	fmt.Fprintf(&m.text, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name)
}

// sample writes a value of the current metric. Labels are pairs of a name and a value.
func (m *metricsText) sample(value float64, labels ...string) {
	m.text.WriteString(m.name)
	separator := "{"
	for i := 0; i < len(labels); i += 2 {
		escaped := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(strings.ToValidUTF8(labels[i+1], "\uFFFD"))
		fmt.Fprintf(&m.text, `%s%s="%s"`, separator, labels[i], escaped)
		separator = ","
	}
	if len(labels) > 0 {
		m.text.WriteString("}")
	}
	m.text.WriteString(" " + strconv.FormatFloat(value, 'g', -1, 64) + "\n")
}

// quantiles converts milliseconds to seconds. Gauges must not have the label quantile, which belongs to summaries.
func (m *metricsText) quantiles(p50, p95, longest *float64, labels ...string) {
	for _, q := range []struct {
		name string
		ms   *float64
	}{{"p50", p50}, {"p95", p95}, {"max", longest}} {
		m.sample(math.Round(1000*orNaN(q.ms))/1e6, append(labels, "stat", q.name)...)
	}
}

func verdicts() []metrics.Verdict {
	return []metrics.Verdict{metrics.Pass, metrics.Fail, metrics.Error, metrics.Inconclusive}
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

// nonZero returns NaN for 0, which stands for an unknown value.
func nonZero(value float64) float64 {
	return cmp.Or(value, math.NaN())
}

func orNaN(value *float64) float64 {
	if value == nil {
		return math.NaN()
	}
	return *value
}

func timestamp(t time.Time) float64 {
	if t.IsZero() {
		return math.NaN()
	}
	return float64(t.UnixMilli()) / 1000
}
