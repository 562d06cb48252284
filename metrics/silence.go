package metrics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics/history"
)

// hangCounter explains the hangs after a connection has ended silently.
//
// Most drivers have no timeout by default, so the first search of an application often finds such a hang. A hang has no message, so
// a deadlock after a reset gets the same signature, and counts as the same failure. A second note names such a cycle.
type hangCounter struct {
	afterSilence map[Signature]bool
	firstOther   map[Signature]int // the first cycle in which no silent fault came before the hang
}

// add takes a new failure of a cycle.
func (c *hangCounter) add(r Record, s Symptom) {
	switch {
	case !s.isHang():
	case slices.ContainsFunc(faultsBefore(r, s), isSilent):
		c.afterSilence[s.Signature] = true
	default:
		c.firstOther[s.Signature] = min(r.Cycle, cmp.Or(c.firstOther[s.Signature], r.Cycle))
	}
}

func (c *hangCounter) summarize(s *Summary) {
	if len(c.afterSilence) == 0 {
		return
	}
	s.AddNote(AdviceNote, "a hang followed a silent connection: check that each client has a timeout, or TCP keep-alive and TCP_USER_TIMEOUT")
	for _, signature := range slices.Sorted(maps.Keys(c.afterSilence)) {
		if cycle, exists := c.firstOther[signature]; exists {
			s.AddNote(AdviceNote, fmt.Sprintf("a hang followed other faults in cycle %d, and may have another cause", cycle))
		}
	}
}

func isSilent(w history.FaultWindow) bool {
	f := faultexpr.Read(w.Fault)
	return f.Param("silent") == "true" || f.Param("response") == "never"
}

// isHang reports whether a node has stopped responding, or a worker has stopped working.
func (s Symptom) isHang() bool {
	return s.hasQuietRole() || s.Checker == RecoveryTimeCheck && strings.HasSuffix(string(s.Signature), ": no response")
}
