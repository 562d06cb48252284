package metrics

import (
	"slices"

	"github.com/HdrHistogram/hdrhistogram-go"

	"chaosctl/metrics/history"
	"chaosctl/metrics/stats"
)

// Times summarizes how long clients and nodes waited, in milliseconds. Quantiles are null without a measurement, and
// leave out cycles in which the event never happened.
type Times struct {
	FailoverP50     *float64 `json:"failover_p50_ms"` // until clients got an acknowledgement after a fault
	FailoverP95     *float64 `json:"failover_p95_ms"`
	FailoverMax     *float64 `json:"failover_max_ms"`
	NeverFailedOver int      `json:"never_failed_over"` // cycles in which all writes after a fault failed
	ConvergeP50     *float64 `json:"converge_p50_ms"`   // until the slowest node agreed with the others
	ConvergeP95     *float64 `json:"converge_p95_ms"`
	ConvergeMax     *float64 `json:"converge_max_ms"`
	NeverConverged  int      `json:"never_converged"` // cycles in which a node did not converge in time
	ReconnectP50    *float64 `json:"reconnect_p50_ms"`
	ReconnectP95    *float64 `json:"reconnect_p95_ms"`
	OutageP50       *float64 `json:"outage_p50_ms,omitempty"` // of the longest Outage of each cycle, also an open one
	OutageP95       *float64 `json:"outage_p95_ms,omitempty"`
	OutageMax       *float64 `json:"outage_max_ms,omitempty"`

	WriteLatency map[history.Phase]Latency `json:"write_latency"` // of all answered writes and deletes, by phase and for AllPhases
}

// AllPhases is the key of Times.WriteLatency for the writes of all phases.
const AllPhases history.Phase = "all"

// timeSamples collects the times of cycles.
type timeSamples struct {
	failover, converge, reconnect, outage eventTimes
	longestOutage                         *CycleOutage
	writes                                map[history.Phase]*hdrhistogram.PackedHistogram
	operations                            operationSamples // only gates use them, fault by fault
}

// eventTimes are the times until an event, in milliseconds and one per cycle.
type eventTimes struct {
	known   []float64
	atLeast []float64 // how long the other cycles waited for the event in vain
}

func (e *eventTimes) merge(other eventTimes) {
	e.known = append(e.known, other.known...)
	e.atLeast = append(e.atLeast, other.atLeast...)
}

// add adds the times of a cycle. Those of interrupted cycles and after a problem of the host say nothing about the system.
func (s *timeSamples) add(r Record) {
	if r.Interrupted || HasHostError(r.Findings) {
		return
	}
	s.operations.add(r)
	if took, converged := r.ConvergenceTime(); converged {
		s.converge.known = append(s.converge.known, took)
	} else if len(r.ConvergeMS) > 0 {
		s.converge.atLeast = append(s.converge.atLeast, r.StagesMS[string(history.AtSettleA)])
	}
	if took, acked := r.FailoverTime(); acked {
		s.failover.known = append(s.failover.known, took)
	} else if took, tried := r.recoveryNumber(NoFailoverNumber); tried {
		s.failover.atLeast = append(s.failover.atLeast, took)
	}
	s.addOutage(r)
	if r.ReconnectMS != nil {
		s.reconnect.known = append(s.reconnect.known, *r.ReconnectMS)
	}
	for phase, latency := range r.LatencyByPhase {
		if histogram, err := hdrhistogram.DecodePacked([]byte(latency.HDR)); err == nil { // else it counts as not measured
			s.mergeWrites(phase, histogram)
			s.mergeWrites(AllPhases, histogram)
		}
	}
}

func (s *timeSamples) addOutage(r Record) {
	switch {
	case r.Outage == nil:
		return
	case r.Outage.Open:
		s.outage.atLeast = append(s.outage.atLeast, r.Outage.MS)
	default:
		s.outage.known = append(s.outage.known, r.Outage.MS)
	}
	isRetried := r.Attempts > 1 && slices.ContainsFunc(r.FaultWindows, func(w history.FaultWindow) bool { return w.Planned > 0 })
	s.longestOutage = s.longestOutage.longer(&CycleOutage{*r.Outage, r.Group(), r.Cycle, isRetried})
}

func (s *timeSamples) mergeWrites(phase history.Phase, histogram *hdrhistogram.PackedHistogram) {
	if s.writes == nil {
		s.writes = map[history.Phase]*hdrhistogram.PackedHistogram{}
	}
	if s.writes[phase] == nil {
		s.writes[phase] = hdrhistogram.NewPacked(minLatency, maxLatency, histogramDigits)
	}
	s.writes[phase].Merge(histogram)
}

func (s *timeSamples) merge(other *timeSamples) {
	s.failover.merge(other.failover)
	s.converge.merge(other.converge)
	s.reconnect.merge(other.reconnect)
	s.outage.merge(other.outage)
	s.longestOutage = s.longestOutage.longer(other.longestOutage)
	for phase, histogram := range other.writes {
		s.mergeWrites(phase, histogram)
	}
}

func (s *timeSamples) summarize() Times {
	t := Times{
		NeverFailedOver: len(s.failover.atLeast), NeverConverged: len(s.converge.atLeast), WriteLatency: map[history.Phase]Latency{},
	}
	t.FailoverP50, t.FailoverP95 = quantiles(s.failover.known)
	t.FailoverMax = greatest(s.failover.known)
	t.ConvergeP50, t.ConvergeP95 = quantiles(s.converge.known)
	t.ConvergeMax = greatest(s.converge.known)
	t.ReconnectP50, t.ReconnectP95 = quantiles(s.reconnect.known)
	outages := slices.Concat(s.outage.known, s.outage.atLeast)
	t.OutageP50, t.OutageP95 = quantiles(outages)
	t.OutageMax = greatest(outages)
	for phase, histogram := range s.writes {
		quantile := func(q float64) float64 { return latencyQuantile(histogram, q) }
		t.WriteLatency[phase] = Latency{
			N: int(histogram.TotalCount()), P50: quantile(0.50), P95: quantile(0.95), P99: quantile(0.99), Max: quantile(1),
		}
	}
	return t
}

// latencyQuantile returns a quantile of a histogram in milliseconds.
func latencyQuantile(h *hdrhistogram.PackedHistogram, q float64) float64 {
	return float64(h.ValueAtPercentile(100*q)) / microsPerMilli
}

// FailoverTime returns how many milliseconds clients waited for an acknowledgement after a fault. It returns false if they got
// none, or if no write ended after a fault.
func (r Record) FailoverTime() (ms float64, acked bool) { return r.recoveryNumber(FailoverNumber) }

func (r Record) recoveryNumber(name string) (ms float64, ok bool) {
	if i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Checker == RecoveryTimeCheck }); i >= 0 {
		ms, ok = r.Findings[i].Numbers[name]
	}
	return ms, ok
}

func greatest(values []float64) *float64 {
	if len(values) == 0 {
		return nil
	}
	return new(slices.Max(values))
}

// quantiles returns the median and the 95 % quantile, or nil without values.
func quantiles(values []float64) (p50, p95 *float64) {
	if len(values) == 0 {
		return nil, nil
	}
	sorted := slices.Sorted(slices.Values(values))
	median, high := stats.Quantile(sorted, 0.50), stats.Quantile(sorted, 0.95)
	return &median, &high
}
