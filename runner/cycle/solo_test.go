package cycle_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/profile"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
	"chaosctl/runner/search"
)

func TestOperationRunsAloneDuringItsFault(t *testing.T) {
	const text = `on operation "browse" pause(node=2,for=300ms) then at once on operation "order" pause(node=2,for=300ms) with(burst=20)`
	simulate(t, text, func(t *testing.T, f *fixture) {
		f.openShop(1)
		o := f.run()
		o.want(metrics.Pass)
		for i, name := range []string{"browse", "order"} {
			w := o.h.FaultWindows[i]
			runs := 0
			for _, op := range o.h.Operations {
				if op.Invoked < w.InjectStarted || op.Invoked >= w.HealStarted {
					continue
				}
				runs++
				if op.ID != name || op.Process != 0 {
					t.Errorf("client %d has run %s during the fault at %s", op.Process, op.ID, name)
				}
			}
			if runs < 2 {
				t.Errorf("%s ran %d times during its fault", name, runs)
			}
		}
	})
}

// The liveness check starts a further attempt beside a slow one, and ends at the first response. The fault must not hit the other one.
func TestFaultOfALoneOperationWaitsForTheLivenessCheck(t *testing.T) {
	const round = `on operation "browse" pause(node=2,for=300ms)`
	simulate(t, strings.Repeat(round+" then at once ", 9)+round+" with(burst=1)", func(t *testing.T, f *fixture) {
		f.Server = queueingShop{f.openShop(1), make(chan struct{}, 100), 700 * time.Millisecond}
		o := f.run()
		o.want(metrics.Pass)
		for _, w := range o.h.FaultWindows {
			for _, op := range o.h.Operations {
				if op.ID == "order" && op.Invoked < w.InjectStarted && op.Returned > w.InjectStarted {
					t.Errorf("an order of client %d was in flight from %v to %v, and a fault began at %v", op.Process, op.Invoked, op.Returned, w.InjectStarted)
				}
			}
		}
	})
}

// queueingShop needs some time for an order, and works on a limited number at once.
type queueingShop struct {
	*fakeShop
	workers chan struct{}
	latency time.Duration
}

func (s queueingShop) Perform(ctx context.Context, n cluster.NodeConfig, c application.Call, sent func()) load.Result {
	if c.Name == "order" {
		s.workers <- struct{}{}
		sleep(ctx, s.latency)
		<-s.workers
	}
	return s.fakeShop.Perform(ctx, n, c, sent)
}

func TestSurveyMeasuresLatencyAndCapacity(t *testing.T) {
	const latency = 220 * time.Millisecond
	for name, test := range map[string]struct{ workers, most, want int }{
		"one worker":           {1, 32, 2},
		"four workers":         {4, 32, 8},
		"many workers":         {100, 32, 32},
		"the user has decided": {100, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, "none with(clients=1,burst=1)", func(t *testing.T, f *fixture) {
				f.Server = queueingShop{f.openShop(1), make(chan struct{}, test.workers), latency}
				f.Policy = search.Policy()
				f.Observes = profile.Operations
				f.Fitting.MostClients = test.most
				o := f.run()
				o.want(metrics.Pass)
				survey := o.Record.Profile.Survey
				order := time.Duration(survey.Operations[0].LatencyMS) * time.Millisecond
				if survey.Clients != test.want || order < latency || order > latency+20*time.Millisecond {
					t.Errorf("the survey is %+v", survey)
				}
			})
		})
	}
}
