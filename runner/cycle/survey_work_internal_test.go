package cycle

import (
	"testing"
	"time"
)

func TestPaceTellsSlowJobsFromASlowPoll(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		poll, job time.Duration
		clients   int
	}{
		{poll: 3 * time.Second, clients: 32},
		{poll: 500 * time.Millisecond, job: 30 * time.Millisecond, clients: 32},
		{job: 500 * time.Millisecond, clients: 8},
	} {
		lag := func(changes int) time.Duration { return c.poll + time.Duration(changes)*c.job }
		var pace workPace
		pace.addAlone(namedRuns, lag(namedRuns))
		clients := 1
		for clients < 32 && pace.hasRoomFor(2*clients) {
			clients *= 2
			pace.unawaited = clients
			pace.addBacklog(lag(clients))
		}
		if clients != c.clients || pace.perChange < c.job/2 || pace.perChange > c.job+50*time.Millisecond {
			t.Errorf("%+v: got %d clients and %v for each change", c, clients, pace.perChange)
		}
	}
}
