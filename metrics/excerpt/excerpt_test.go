package excerpt_test

import (
	"fmt"
	"testing"
	"time"

	"chaosctl/metrics/excerpt"
	"chaosctl/metrics/history"
)

func TestExcerptEndsWithTheRoundOfTheSymptom(t *testing.T) {
	const rounds = `a and b then at once on log "x and y then z" c then d then at once e and f then at once g`
	windows := []history.FaultWindow{{ID: "f-0009", Fault: "a(node=1)", Effective: true, InjectStarted: time.Second}}
	for i := 2; i <= 6; i++ { // g never began
		windows = append(windows, history.FaultWindow{ID: fmt.Sprint("f-0009-", i), InjectStarted: time.Duration(i) * time.Second})
	}
	for seenMS, want := range map[float64]string{
		0:    `rounds 2 to 4 of 5, after a: on log "x and y then z" c then d then at once e and f with(burst=4)`,
		2500: `round 1 of 5: a and b with(burst=4)`,
		3500: `rounds 1 to 2 of 5: a and b then at once on log "x and y then z" c with(burst=4)`,
	} {
		if got := excerpt.Of(rounds+" with(burst=4)", windows, seenMS); got != want {
			t.Errorf("seen at %v ms: got %s, want %s", seenMS, got, want)
		}
	}
	if got := excerpt.Of(rounds, windows, 0); got != "" {
		t.Errorf("a schedule without bursts is cut to %s", got)
	}
}
