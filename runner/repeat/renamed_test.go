package repeat_test

import (
	"strings"
	"testing"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/repeat"
)

func TestHalfDoneWorkIsTriedAtEachPresentRequest(t *testing.T) {
	const (
		kept     = `on operation "order" drop_acks(request=BEGIN,count=1)`
		gone     = `on operation "order" drop_acks(request="COMMIT after INSERT INTO orders",nth=2,count=1)`
		settings = ` with(burst=1)`
		want     = kept + ` then at once on operation "order" drop_acks(request="INSERT INTO orders",count=1)` +
			` then at once on operation "order" drop_acks(request=COMMIT,count=1)` + settings
		varied = `on operation "order" reset_connections(request="INSERT INTO orders",count=1)` +
			` then at once on operation "order" reset_connections(request=COMMIT,count=1)`
	)
	for failing, outcome := range map[string]metrics.Recurrence{"": metrics.Fixed, want: metrics.SameFailure, varied: metrics.SameFailure} {
		half := task(1, 1)
		half.Checker = metrics.AllOrNothingCheck
		half.Schedule = kept + " then at once " + gone + " then at once " + gone + settings
		half.Substitutes = [][]string{{`on operation "order" drop_acks(request=*,each=true,count=1)` + settings}}
		half.Variations = []repeat.Variation{
			{Name: "if the request is lost", Schedule: `on operation "order" reset_connections(request=*,each=true,count=1)`, Tries: 1, IsOfSubstitutes: true},
		}
		tally := replay(half, func(r *metrics.Record) {
			r.Findings[0].Checker = metrics.AllOrNothingCheck
			r.FaultWindows = windowsWithout("COMMIT after", r.FaultSpec)
			if r.FaultSpec != half.Schedule && r.FaultSpec != want && r.FaultSpec != varied {
				t.Fatalf("got the substitute\n%s\nwant\n%s", r.FaultSpec, want)
			}
			if r.FaultSpec == failing {
				fail(r, loss)
				r.Symptoms[0].Checker = metrics.AllOrNothingCheck
			}
		})
		if got := tally.Result(false); got.Outcome != outcome {
			t.Errorf("got %+v, want %s", got, outcome)
		}
	}
}

// windowsWithout returns the windows of a schedule in a service that no longer sends some request.
func windowsWithout(request, schedule string) (windows []history.FaultWindow) {
	for _, f := range faultexpr.Split(schedule).Faults() {
		w := history.FaultWindow{Fault: f.String(), Effective: true}
		if strings.HasPrefix(f.Param("request"), request) {
			w.Effective = false
			w.Facts = map[string]int64{history.RequestUnseen: 1}
			w.PresentRequests = []string{"INSERT INTO orders", "COMMIT"}
		}
		windows = append(windows, w)
	}
	return windows
}
