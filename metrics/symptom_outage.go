package metrics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/message"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/internal/model"
)

// addOutages adds the slow restarts and the outages that no crash explains. It leaves a slow agreement to addFindings.
func (all *symptoms) addOutages(m *model.Model, crashes crashes) {
	limit := m.Expectations.MaxRecovery
	var requests, readings []model.Wait
	for _, w := range model.Overdue(m) {
		cause := all.find(func(s Symptom) bool {
			return slices.ContainsFunc(crashes, func(c *crash) bool { return c.listedAs == s.Signature && c.keepsDown(m, w.Interval) })
		})
		switch {
		case m.IsDueToHost(w, limit):
		case cause != nil:
			cause.addFollowing(RecoveryTimeCheck)
		case w.IsRestart:
			s := slowRestart()
			s.Reason = fmt.Sprintf("%s took %v, the limit is %v (--max-recovery)", w.What, w.Length().Round(time.Millisecond), limit)
			s.SeenMS = Milliseconds(w.Until)
			all.add(s)
		case w.IsOperation:
			requests = append(requests, w)
		case w.Error != "":
			readings = append(readings, w)
		}
	}
	if len(requests) == 0 {
		requests = readings
	}
	for _, s := range outagesOf(requests, m.Checkout) {
		if s.Message == "" {
			s.Title += caughtPanic(m)
		}
		all.add(s)
	}
}

// caughtPanic quotes a panic after which Go's HTTP server has closed connections, or returns "".
func caughtPanic(m *model.Model) string {
	for _, l := range m.Output {
		if _, rest, isPanic := strings.Cut(l.Line, "panic serving "); isPanic && l.Frame != "" && l.Repeats > 0 {
			_, text, _ := strings.Cut(rest, ": ")
			return ", panic: " + message.Normalize(text) + failure.FramePrefix + l.Frame + ")"
		}
	}
	return ""
}

// outagesOf returns one outage for each operation, unless a node served none at all.
func outagesOf(waits []model.Wait, checkout string) (outages []Symptom) {
	if len(waits) == 0 {
		return nil
	}
	alias := outageOf(waits).Signature
	for i, w := range waits {
		waits[i].Error = message.WithoutCheckout(w.Error, checkout)
		waits[i].Commonest = message.WithoutCheckout(w.Commonest, checkout)
	}
	if slices.ContainsFunc(waits, func(w model.Wait) bool { return w.IsTotal }) {
		whole := outageOf(waits).withAlias(alias)
		whole.Operation = failure.AllOperations
		return []Symptom{whole}
	}
	byOperation := map[string][]model.Wait{}
	for _, w := range waits {
		byOperation[w.Operation] = append(byOperation[w.Operation], w)
	}
	for _, operation := range slices.Sorted(maps.Keys(byOperation)) {
		own := byOperation[operation]
		s := outageOf(own).withAlias(alias)
		s.Operation = failure.Operation(operation)
		if operation != waits[0].Operation { // the reason of the checker is about that one
			s.Reason = fmt.Sprintf("%s for %v: %s", own[0].What, own[0].Length().Round(time.Millisecond), message.OneLine(own[0].Error))
		}
		outages = append(outages, s)
	}
	return outages
}

// outageOf names an outage by the commonest error of its waits. It prefers the waits in which the service never recovered.
func outageOf(waits []model.Wait) Symptom {
	lead := waits[max(0, slices.IndexFunc(waits, func(w model.Wait) bool { return !w.IsOver }))]
	var tally message.Tally
	seen := lead.Until
	for _, w := range waits {
		if w.IsOver == lead.IsOver && w.IsFailover == lead.IsFailover && w.From <= lead.Until {
			tally.Add(cmp.Or(w.Commonest, w.Error))
			seen = max(seen, w.Until)
		}
	}
	s := outageSymptom(lead, cmp.Or(tally.Commonest(), lead.Error))
	s.SeenMS = Milliseconds(seen)
	return s
}

// outageSymptom names an outage. A late recovery gets another title than no recovery, but the same signature, because the length of
// the cycle decides between them. So does an outage for only some users, because chance decides which users a fault hits.
func outageSymptom(w model.Wait, problem string) Symptom {
	k := symptomKind{"outage", "The service does not recover"}
	switch {
	case w.IsFailover:
		k = symptomKind{"no failover", "No node takes over in time"}
	case w.IsOfUser:
		k.title = "Some users stay broken"
	case w.IsOver:
		k.title = "The service recovers too late"
	}
	text, hasResponded := message.OfResponse(problem)
	s := k.symptom(RecoveryTimeCheck, message.Normalize(text))
	if !hasResponded {
		s.extend(": no response")
	}
	return s
}

func slowRestart() Symptom {
	return symptomKind{"slow restart", "A restart takes too long"}.symptom(RecoveryTimeCheck, "")
}
