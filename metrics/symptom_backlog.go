package metrics

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// emptyBacklog matches a condition that asks for a count of zero or an empty list, and the path of that field.
var emptyBacklog = regexp.MustCompile(`^\(?(\.[\w.]*)\s*(?:\|\s*length)?\)?\s*==\s*(?:0|\[\])$`)

// stallOfBacklog is stallOf for an invariant such as ".waiting == 0", which does not say which operations are undone.
//
// If 30 jobs wait for good, and 20 were acknowledged after the last fault, the workers have gone quiet. If only 3 wait, the workers have
// dropped those and done the others. If the number falls, they are only slow.
func stallOfBacklog(m *model.Model, v history.Invariant) *Stall {
	match := emptyBacklog.FindStringSubmatch(strings.TrimSpace(v.Condition))
	broken, _ := v.Violation()
	workers := workerRoles(m.Roles)
	if match == nil || broken == nil || len(workers) == 0 {
		return nil
	}
	field := match[1]
	waiting := backlogIn(broken.Detail, field)
	calmFrom := lastCrashOrFault(m, broken.Ended)
	hasFallen := slices.ContainsFunc(v.Evaluations, func(e history.Evaluation) bool {
		return calmFrom < e.Began && e.Ended < broken.Ended && backlogIn(e.Detail, field) > waiting
	})
	var acknowledged []time.Duration
	sinceCalm := 0
	for _, op := range m.Operations {
		if op.Kind != history.Read && op.Outcome == history.OK && op.Returned < broken.Began {
			acknowledged = append(acknowledged, op.Returned)
			sinceCalm += countIf(op.Invoked > calmFrom)
		}
	}
	if hasFallen || sinceCalm < keptRun || waiting < sinceCalm {
		return nil
	}
	slices.Sort(acknowledged)
	at := acknowledged[max(0, len(acknowledged)-waiting)]
	return &Stall{Roles: workers, AtMS: Milliseconds(at), Text: fmt.Sprintf(
		"%s went quiet at about %.3f: %s rose to %d, and did not fall", nameWorkers(workers), at.Seconds(), field, waiting)}
}

// backlogIn returns the number or the length of the list at a path of a response, or 0.
func backlogIn(response, path string) int {
	var value any
	_ = json.Unmarshal([]byte(response), &value) // a history has only the beginning of a long one
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '.' }) {
		object, _ := value.(map[string]any)
		value = object[name]
	}
	if list, isList := value.([]any); isList {
		return len(list)
	}
	number, _ := value.(float64)
	return int(number)
}
