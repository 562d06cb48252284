package metrics

import (
	"cmp"
	"fmt"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// RaceSummary has the results of races that fail no cycle.
type RaceSummary struct {
	Errors []RaceError `json:"errors,omitempty"`
	// Waived has a sentence for each invariant that could not judge a pair.
	Waived []string `json:"waived,omitempty"`
}

// RaceError is a server error that a step gets in a race, and in no serial order.
type RaceError struct {
	Operation string `json:"operation"`
	Second    string `json:"second"` // as in a sentence, such as "a second pay"
	Request   string `json:"request"`
	Status    int    `json:"status"`
}

func (e RaceError) String() string {
	return fmt.Sprintf("status %d if %s runs during %s, before %s", e.Status, e.Second, e.Operation, e.Request)
}

func racesOf(h *history.History) *RaceSummary {
	var s RaceSummary
	for _, w := range h.FaultWindows {
		for _, r := range cmp.Or(w.Races, &history.Races{}).Errors {
			s.addError(RaceError{Operation: r.First.Operation, Second: r.DescribeSecond(), Request: r.Request, Status: r.ServerError()})
		}
	}
	for _, v := range h.Invariants {
		if p := v.WaivedFor; p != nil {
			const text = "the invariant %s while %s meets %s: it also breaks if they run one after the other"
			s.Waived = append(s.Waived, fmt.Sprintf(text, v.Name, p.First.Operation, p.DescribeSecond()))
		}
	}
	if len(s.Errors)+len(s.Waived) == 0 {
		return nil
	}
	return &s
}

// addError keeps one request for each pair and status. The order of the records does not matter.
func (s *RaceSummary) addError(e RaceError) {
	s.Errors = append(s.Errors, e)
	slices.SortFunc(s.Errors, func(a, b RaceError) int { return cmp.Or(compareRaces(a, b), cmp.Compare(a.Request, b.Request)) })
	s.Errors = slices.CompactFunc(s.Errors, func(a, b RaceError) bool { return compareRaces(a, b) == 0 })
}

func compareRaces(a, b RaceError) int {
	return cmp.Or(cmp.Compare(a.Operation, b.Operation), cmp.Compare(a.Second, b.Second), a.Status-b.Status)
}

// with returns the sum of two summaries, each of which may be nil.
func (s *RaceSummary) with(other *RaceSummary) *RaceSummary {
	if s == nil || other == nil {
		return cmp.Or(s, other)
	}
	sum := RaceSummary{Waived: slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Waived, other.Waived))))}
	for _, e := range slices.Concat(s.Errors, other.Errors) {
		sum.addError(e)
	}
	return &sum
}

// DescribeErrors returns a sentence for each error. The receiver may be nil.
func (s *RaceSummary) DescribeErrors() []string {
	return each.Map(cmp.Or(s, &RaceSummary{}).Errors, RaceError.String)
}

// DescribeWaived returns Waived. The receiver may be nil.
func (s *RaceSummary) DescribeWaived() []string { return cmp.Or(s, &RaceSummary{}).Waived }

// Describe returns all sentences. The receiver may be nil.
func (s *RaceSummary) Describe() []string {
	return append(s.DescribeErrors(), each.Map(s.DescribeWaived(), func(text string) string { return "not tested: " + text })...)
}

// interruptionOfRace returns that of a race, without its steps.
func interruptionOfRace(r history.Race, fault string) Interruption {
	return Interruption{Request: r.Request, Outcome: raceOutcome, Operation: r.First.Operation, Race: &r, Fault: fault, Key: r.Racers[0].Key}
}

// raceOutcome is proxy.RequestRaced.
const raceOutcome = "race"

// tracedToRace blames the last hold of a race, and lists the requests of both steps.
//
// The first step runs alone until it is held, and the second one until the release. After that, a blocked second step goes on beside the
// first. Their connections then tell them apart.
func tracedToRace(m *model.Model, s Symptom, w history.FaultWindow) Symptom {
	r := w.Races.Last
	i := interruptionOfRace(r, w.Fault)
	type connection struct {
		from, to int
		port     uint16
	}
	isOfSecond := map[connection]bool{}
	var steps [2][]TraceStep
	for _, q := range m.Requests {
		if q.Sent < r.Racers[0].Began || q.Sent > max(r.Racers[0].Ended, r.Racers[1].Ended) {
			continue
		}
		c := connection{q.From, q.To, q.Port}
		switch {
		case q.Sent <= r.Held, q.Sent > r.Racers[1].Ended:
			isOfSecond[c] = false
		case q.Sent <= r.Released, q.Sent > r.Racers[0].Ended:
			isOfSecond[c] = true
		}
		step := TraceStep{
			AtMS: Milliseconds(q.Sent), Request: history.RequestName(m.Roles, q.From, q.To, q.Name), Statement: q.Statement,
			IsHit: q.Outcome == raceOutcome, IsSecond: isOfSecond[c],
		}
		if q.Response == history.ResponseError {
			step.Outcome = "error"
		}
		if step.IsHit {
			step.Outcome = "held"
			i.TraceID = q.TraceID
		}
		side := countIf(step.IsSecond)
		steps[side] = append(steps[side], step)
	}
	held := max(0, slices.IndexFunc(steps[0], func(step TraceStep) bool { return step.IsHit }))
	for _, own := range steps { // the second step mostly does the same at the same position
		from := max(0, min(held, len(own))-stepsAround)
		i.Steps = append(i.Steps, own[from:min(len(own), held+stepsAround+1)]...)
	}
	slices.SortStableFunc(i.Steps, func(a, b TraceStep) int { return cmp.Compare(a.AtMS, b.AtMS) })
	return s.interruptedBy(i)
}
