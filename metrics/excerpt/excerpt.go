// Package excerpt shortens the text of a long chain of faults to the rounds that matter.
package excerpt

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics/history"
)

// shownRounds is the length of an excerpt.
const shownRounds = 3

// round is the place of a round in the text and among the faults.
type round struct{ begin, end, endFault int }

// Of returns the last rounds of a chain that began by a time of the cycle, or at all if that is 0. It returns "" for any other
// schedule, and for a short chain.
func Of(schedule string, windows []history.FaultWindow, seenMS float64) string {
	parts := faultexpr.Split(schedule)
	rounds := roundsOf(parts)
	settings := schedule[rounds[len(rounds)-1].end:]
	if len(rounds) <= shownRounds || !parts.Settings().Has("burst") {
		return ""
	}
	seen := time.Duration(seenMS * float64(time.Millisecond))
	lastFault := 0
	for _, w := range windows {
		if w.InjectStarted != history.Never && (seen == 0 || w.InjectStarted <= seen) {
			lastFault = max(lastFault, positionOf(w))
		}
	}
	last := 0
	for last < len(rounds)-1 && rounds[last].endFault <= lastFault {
		last++
	}
	first := max(0, last+1-shownRounds)
	text := schedule[rounds[first].begin:rounds[last].end] + settings
	if first == last {
		return fmt.Sprintf("round %d of %d: %s", last+1, len(rounds), text)
	}
	return fmt.Sprintf("rounds %d to %d of %d%s: %s", first+1, last+1, len(rounds), describeEarlier(rounds[:first], windows), text)
}

// describeEarlier names the kinds that had an effect in the omitted rounds, because their damage may show much later.
func describeEarlier(omitted []round, windows []history.FaultWindow) string {
	var kinds []string
	for _, w := range windows {
		kind := faultexpr.Read(w.Fault).Kind
		isOmitted := len(omitted) > 0 && positionOf(w) < omitted[len(omitted)-1].endFault
		if isOmitted && w.Effective && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	if len(kinds) == 0 {
		return ""
	}
	return ", after " + strings.Join(kinds, ", ")
}

func roundsOf(parts faultexpr.Schedule) []round {
	var rounds []round
	for i, part := range parts {
		if part.Connector == faultexpr.With {
			break
		}
		if part.Connector != faultexpr.And {
			rounds = append(rounds, round{begin: part.Begin})
		}
		current := &rounds[len(rounds)-1]
		current.end = part.End
		current.endFault = i + 1
	}
	return rounds
}

// positionOf reads the position of a fault from an id such as f-0007-3. That of the first fault has no such part.
func positionOf(w history.FaultWindow) int {
	var cycle, number int
	_, _ = fmt.Sscanf(w.ID, "f-%d-%d", &cycle, &number)
	return max(0, number-1)
}
