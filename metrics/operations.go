package metrics

import (
	"net/http"

	"github.com/HdrHistogram/hdrhistogram-go"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// OperationCount counts the attempts of one operation of an application in a cycle.
type OperationCount struct {
	Attempts int `json:"attempts"`
	OK       int `json:"ok"`
	// Of those that overlapped a fault:
	During int    `json:"during"`
	Errors int    `json:"errors_during"`
	HDR    string `json:"hdr_during,omitempty"` // their latencies, as in PhaseLatency
}

// isError leaves out a refusal for the application's own reasons, such as a lack of money.
func isError(op *history.Operation) bool {
	isDecision := op.Code > 0 && op.Code < http.StatusInternalServerError && op.Code != http.StatusTooManyRequests
	return op.Outcome != history.OK && (!isDecision || op.Outcome == history.Unknown && !op.Mismatch)
}

func countOperations(m *model.Model) map[string]OperationCount {
	if m.Expectations.Family != history.Applications {
		return nil
	}
	counts, latencies := map[string]OperationCount{}, operationSamples{}
	for i := range m.Operations {
		op := &m.Operations[i]
		c := counts[op.ID]
		c.Attempts, c.OK = c.Attempts+1, c.OK+countIf(op.Outcome == history.OK)
		if op.Returned != history.Never && len(m.FaultsIn(model.Interval{From: op.Invoked, Until: op.Returned})) > 0 {
			c.During, c.Errors = c.During+1, c.Errors+countIf(isError(op))
			_ = latencies.of(op.ID).RecordValue(min(max(op.Latency().Microseconds(), minLatency), maxLatency)) // always in range
		}
		counts[op.ID] = c
	}
	for name, sample := range latencies {
		c := counts[name]
		encoded, _ := sample.Encode() // then it counts as not measured
		c.HDR = string(encoded)
		counts[name] = c
	}
	return counts
}

// operationSamples holds the attempts during faults, by operation.
type operationSamples map[string]*operationSample

type operationSample struct {
	*hdrhistogram.PackedHistogram

	errors int
}

func (s *operationSamples) of(name string) *operationSample {
	if *s == nil {
		*s = operationSamples{}
	}
	if (*s)[name] == nil {
		(*s)[name] = &operationSample{PackedHistogram: hdrhistogram.NewPacked(minLatency, maxLatency, histogramDigits)}
	}
	return (*s)[name]
}

func (s *operationSamples) add(r Record) {
	for name, c := range r.Operations {
		if histogram, err := hdrhistogram.DecodePacked([]byte(c.HDR)); c.During > 0 && err == nil {
			s.of(name).Merge(histogram)
			s.of(name).errors += c.Errors
		}
	}
}
