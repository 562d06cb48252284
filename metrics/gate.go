package metrics

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/stats"
)

// Gate is an upper limit for one of the Times of a campaign, such as failover_p95<2s. Every fault must meet it on its own,
// so that a slow failover cannot hide among many quick ones.
type Gate struct {
	text     string  // as given by the user, without spaces
	time     string  // one of gateTimes
	quantile string  // one of gateQuantiles, or errorRate
	limit    float64 // milliseconds, or percent

	operation string // of an application; it replaces time
}

// GateResult is the result of a gate.
type GateResult struct {
	Gate    string   `json:"gate"`
	Verdict Verdict  `json:"verdict"`
	Fault   string   `json:"fault"`    // the fault with the longest time; empty without a measurement
	ValueMS *float64 `json:"value_ms"` // null without a measurement
	Reason  string   `json:"reason"`   // why the verdict is not a pass

	Percent *float64 `json:"percent,omitempty"` // of an error rate, in place of ValueMS
}

const errorRate = "errors"

func gateTimes() []string {
	return []string{"failover", "converge", "reconnect", "write", "write_before", "write_during", "write_after", "outage"}
}

func gateQuantiles() []string { return []string{"p50", "p95", "p99", "max"} }

// ParseGate parses a gate such as failover_p95<2s. Spaces do not matter.
func ParseGate(text string) (Gate, error) {
	text = withoutSpaces(text)
	name, limit, found := strings.Cut(text, "<")
	if !found {
		return Gate{}, fmt.Errorf("invalid gate %q: use NAME<DURATION, such as failover_p95<2s", text)
	}
	if operation, measure, isOperation := strings.Cut(name, "."); isOperation && operation != "" {
		if measure != errorRate && !slices.Contains(gateQuantiles(), measure) {
			return Gate{}, fmt.Errorf("unknown name %q: end the name of an operation with .%s, .%s", name, errorRate, strings.Join(gateQuantiles(), ", ."))
		}
		return Gate{text: text, operation: operation, quantile: measure}.withLimit(limit)
	}
	i := strings.LastIndex(name, "_")
	if i < 0 || !slices.Contains(gateTimes(), name[:i]) || !slices.Contains(gateQuantiles(), name[i+1:]) {
		return Gate{}, fmt.Errorf("unknown name %q: use one of %s with the ending _%s",
			name, strings.Join(gateTimes(), ", "), strings.Join(gateQuantiles(), ", _"))
	}
	return Gate{text: text, time: name[:i], quantile: name[i+1:]}.withLimit(limit)
}

func (g Gate) withLimit(limit string) (Gate, error) {
	if g.quantile == errorRate {
		number, isPercent := strings.CutSuffix(limit, "%")
		if g.limit, _ = strconv.ParseFloat(number, 64); isPercent && g.limit > 0 && g.limit <= 100 {
			return g, nil
		}
		return Gate{}, fmt.Errorf("invalid gate %q: %q must be a percentage above 0, such as 5%%", g.text, limit)
	}
	duration, err := time.ParseDuration(limit)
	if err != nil || duration <= 0 {
		return Gate{}, fmt.Errorf("invalid gate %q: %q must be a duration such as 500ms or 2s", g.text, limit)
	}
	g.limit = Milliseconds(duration)
	return g, nil
}

// Operation returns the operation of an application that the gate limits during faults, or "".
func (g Gate) Operation() string { return g.operation }

func withoutSpaces(text string) string { return strings.Join(strings.Fields(text), "") }

// String returns the gate as the user wrote it, without spaces.
func (g Gate) String() string { return g.text }

// evaluate compares the time after each fault with the limit and returns the worst result.
func (g Gate) evaluate(faults []*faultBuilder) GateResult {
	name, _, _ := strings.Cut(g.text, "<")
	worst := GateResult{Gate: g.text, Reason: "no cycle measured " + name}
	when := "after"
	if g.operation != "" {
		when = "during"
	}
	for _, f := range faults {
		low, high, measured := g.measure(&f.times)
		if !measured {
			continue
		}
		result := GateResult{Gate: g.text, Verdict: Pass, Fault: f.summary.FaultSpec, ValueMS: &low}
		took := time.Duration(low * float64(time.Millisecond)).Round(10 * time.Microsecond).String()
		if g.quantile == errorRate {
			took = fmt.Sprintf("%.2f %%", low)
		}
		switch {
		case low >= g.limit:
			result.Verdict = Fail
			result.Reason = fmt.Sprintf("%s is %v %s %s", name, took, when, result.Fault)
		case high >= g.limit:
			result.Verdict = Inconclusive
			result.Reason = fmt.Sprintf("%s is unknown after %s, but at least %v: too many cycles ended before that", name, result.Fault, took)
		}
		if worst.ValueMS == nil || result.Verdict.rank() > worst.Verdict.rank() || result.Verdict == worst.Verdict && low > *worst.ValueMS {
			worst = result
		}
	}
	if g.quantile == errorRate {
		worst.Percent, worst.ValueMS = worst.ValueMS, nil
	}
	return worst
}

// SlowestCycle returns the cycle of a fault with the longest time, or 0 if no cycle measured it.
func (g Gate) SlowestCycle(records []Record, faultSpec string) int {
	cycle, longest := 0, 0.0
	for _, r := range records {
		var times timeSamples
		if r.Group() == faultSpec {
			times.add(r)
		}
		if took, _, measured := g.measure(&times); measured && (cycle == 0 || took > longest) {
			cycle, longest = r.Cycle, took
		}
	}
	return cycle
}

// measure returns the quantile in milliseconds. It lies between two values, which differ if too many cycles ended before the event.
func (g Gate) measure(s *timeSamples) (low, high float64, measured bool) {
	q := map[string]float64{"p50": 0.50, "p95": 0.95, "p99": 0.99, "max": 1}[g.quantile]
	if sample := s.operations[g.operation]; sample != nil && sample.TotalCount() > 0 && g.operation != "" {
		if low = latencyQuantile(sample.PackedHistogram, q); g.quantile == errorRate {
			low = 100 * float64(sample.errors) / float64(sample.TotalCount())
		}
		return low, low, true
	}
	if phase, isWrite := strings.CutPrefix(g.time, "write"); isWrite {
		histogram := s.writes[history.Phase(cmp.Or(strings.TrimPrefix(phase, "_"), string(AllPhases)))]
		if histogram == nil {
			return 0, 0, false
		}
		value := latencyQuantile(histogram, q)
		return value, value, true
	}
	times := map[string]eventTimes{"failover": s.failover, "converge": s.converge, "reconnect": s.reconnect, "outage": s.outage}[g.time]
	lows := slices.Concat(times.known, times.atLeast)
	highs := slices.Concat(times.known, slices.Repeat([]float64{math.Inf(1)}, len(times.atLeast)))
	slices.Sort(lows)
	slices.Sort(highs)
	return stats.Quantile(lows, q), stats.Quantile(highs, q), len(lows) > 0
}
