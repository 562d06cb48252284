package metrics

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"chaosctl/internal/input/message"
	"chaosctl/metrics/internal/model"
)

// addOutages adds the slow restarts and the outages that no crash explains. It leaves a slow agreement to addFindings.
func (all *symptoms) addOutages(m *model.Model) {
	limit := m.Expectations.MaxRecovery
	var requests, readings []model.Wait
	for _, w := range model.Overdue(m) {
		cause := all.find(func(s Symptom) bool { return isCrash(s) && s.SeenMS <= Milliseconds(w.Until) })
		if cause == nil { // a crash line is dated only by the next look at its log
			cause = all.find(func(s Symptom) bool { return isCrash(s) && !isNodeDown(s) })
		}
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
	if len(requests) > 0 {
		all.add(outageOf(requests))
	}
}

// outageOf names an outage by the commonest error of its gravest waits.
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

// outageSymptom gives a late recovery the signature of none at all, because the length of a cycle decides between them.
func outageSymptom(w model.Wait, problem string) Symptom {
	k := symptomKind{"outage", "The service does not recover"}
	switch {
	case w.IsFailover:
		k = symptomKind{"no failover", "No node takes over in time"}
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
