package repeat_test

import (
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner/repeat"
)

func TestAFixMustPassItsVariations(t *testing.T) {
	passes := func(*metrics.Record) {}
	for _, test := range []struct {
		whenVaried func(*metrics.Record)
		maxTries   int
		want       metrics.Recurrence
		reason     string
	}{
		{passes, 0, metrics.Fixed, "10 cycles passed, and 3 varied ones; it had failed in 10 of 10; the passes rule out that 26 % or more"},
		{passes, 9, metrics.Unproven, "9 cycles passed, which may be luck"},
		{passes, 10, metrics.Fixed, "10 cycles passed, and 3 varied ones"},
		{passes, 12, metrics.Fixed, "10 cycles passed, and 3 varied ones"},
		{func(r *metrics.Record) { r.Interrupted = true }, 10, metrics.Unproven, "must also pass with one client"},
		{func(r *metrics.Record) { fail(r, loss) }, 10, metrics.SameFailure, "again with one client"},
		{func(r *metrics.Record) { fail(r, loss) }, 0, metrics.SameFailure, "again with one client"},
		{func(r *metrics.Record) { fail(r, "crash") }, 0, metrics.OtherFailure, "with one client: crash"},
		{func(r *metrics.Record) { r.FaultWindows[0].Effective = false }, 0, metrics.Fixed, "10 cycles passed; "},
	} {
		varied := task(10, 10)
		varied.MaxTries = test.maxTries
		varied.Variations = []repeat.Variation{{Name: "with one client", Schedule: "kill with(clients=1)", Tries: 3}}
		got := replay(varied, func(r *metrics.Record) {
			if r.FaultSpec != varied.Schedule {
				test.whenVaried(r)
			}
		}).Result(false)
		if got.Outcome != test.want || !strings.Contains(got.Reason, test.reason) {
			t.Errorf("got %+v, want %s with %q", got, test.want, test.reason)
		}
	}
}
