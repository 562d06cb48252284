package timeline

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// followInterruption explains the operation whose request was hit, if a finding names several.
func (t *Timeline) followInterruption() {
	if t.Key != "" || len(t.Failures) == 0 || t.Failures[0].Interruption == nil {
		return
	}
	key := t.Failures[0].Interruption.Key
	if slices.ContainsFunc(t.Findings, func(f metrics.Finding) bool { return slices.Contains(f.Keys, key) }) {
		t.Key = key
	}
}

// requestEvents returns the requests of the operation that a failure has been traced to. Those next to the hit have priority.
func requestEvents(s metrics.Symptom) (events []Event) {
	if s.Interruption == nil {
		return nil
	}
	steps := s.Interruption.Steps
	hit := slices.IndexFunc(steps, func(step metrics.TraceStep) bool { return step.IsHit })
	positions := map[bool]int{}
	for _, step := range steps {
		e := moment(Request, fromMilliseconds(step.AtMS))
		e.Key = s.Interruption.Key
		e.Detail = step.Request
		e.Note = step.Outcome
		e.Statement = step.Statement
		e.IsHit = step.IsHit
		e.IsSecond = step.IsSecond
		if step.IsHit {
			e.TraceID = s.Interruption.TraceID
			e.Note = "hit: " + step.Outcome
		}
		distance := positions[step.IsSecond] - hit // the second operation of a race mostly does the same at the same position
		positions[step.IsSecond]++
		e.Priority = firstPriority + max(distance, -distance)/2
		if s.Interruption.Race != nil && !step.IsHit { // the responses of both steps must fit too
			e.Priority++
		}
		isSame := func(other metrics.TraceStep) bool { return !other.IsSecond && other.Statement == step.Statement }
		if step.IsSecond && slices.ContainsFunc(steps, isSame) {
			e.Statement = ""
		}
		events = append(events, e)
	}
	if race := s.Interruption.Race; race != nil {
		events = append(events, raceEvents(*race)...)
	}
	return events
}

// raceEvents returns the start and the response of both steps, and the release of the held request.
func raceEvents(r history.Race) (events []Event) {
	add := func(at time.Duration, isSecond bool, detail string) {
		e := moment(Race, at)
		e.Detail = detail
		e.IsSecond = isSecond
		e.Priority = firstPriority
		events = append(events, e)
	}
	names := []string{r.First.Operation, r.DescribeSecond()}
	for i, step := range []history.OperationStep{r.First, r.Second} {
		racer := r.Racers[i]
		response := "is not acknowledged"
		if racer.IsAcknowledged {
			response = "is acknowledged"
		}
		if racer.Code != 0 {
			response += fmt.Sprintf(": status %d", racer.Code)
		}
		add(racer.Began, i == 1, fmt.Sprintf("%s sends step %d", names[i], step.Number))
		add(racer.Ended, i == 1, names[i]+" "+response)
	}
	add(r.Released, false, "the held request goes on")
	return events
}

// dropNextRequests leaves out what a caller sent after the guilty request, if the story has the operation's own requests. The caller's
// may belong to the next operation.
func (t *Timeline) dropNextRequests() {
	s := t.Failures[0]
	for i, e := range t.Events {
		if hitsRequestOf(s, e) && s.Interruption.Key != "" {
			t.Events[i].Words, _, _ = strings.Cut(e.Words, metrics.NextRequests)
		}
	}
}

// hitsRequestOf reports whether an event is a fault at the request of a failure.
func hitsRequestOf(s metrics.Symptom, e Event) bool {
	return s.Interruption != nil && slices.ContainsFunc(e.Requests, func(hit history.RequestHit) bool {
		return strings.HasSuffix(s.Interruption.Request, ": "+hit.Name)
	})
}
