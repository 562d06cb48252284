package cycle_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/profile"
	"chaosctl/test/support/fakelab"
)

func TestNamedFaultGetsTheMeasuredLimit(t *testing.T) {
	const s = time.Second
	for name, test := range map[string]struct {
		start, restart time.Duration
		isStated       bool
		verdict        metrics.Verdict
		limit          time.Duration
		clusters       int
	}{
		"fast":                 {0, 0, false, metrics.Pass, 5 * s, 1},
		"always slow":          {6 * s, 6 * s, false, metrics.Pass, 12 * s, 2},
		"only slow to restart": {0, 7 * s, false, metrics.Fail, 5 * s, 1},
		"slower to restart":    {3 * s, 9 * s, false, metrics.Fail, 6 * s, 2},
		"the user's limit":     {6 * s, 6 * s, true, metrics.Fail, 5 * s, 1},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, "kill(node=all)", func(t *testing.T, f *fixture) {
				f.Settings.Nodes = 1
				f.Settings.Quorum = 1
				f.Fitting = profile.Fitting{MostClients: 8, Limits: !test.isStated}
				clusters := 0
				f.lab.OnStart = func(ctx context.Context, n *fakelab.Node) error {
					if len(n.Exits()) > 0 {
						return sleep(ctx, test.restart)
					}
					clusters++
					return sleep(ctx, test.start)
				}
				for number := 1; number <= 2; number++ { // the second cycle knows the fit
					o := f.runCycle(t.Context(), number)
					o.want(test.verdict)
					if limit := o.h.Expectations.MaxRecovery; limit != test.limit || clusters != test.clusters+number-1 {
						t.Errorf("cycle %d has the limit %v, after %d clusters", number, limit, clusters)
					}
				}
			})
		})
	}
}

func TestNamedFaultGetsTheMeasuredLoad(t *testing.T) {
	for text, want := range map[string]int{"none": 2, "none with(clients=4)": 4} {
		simulate(t, text, func(t *testing.T, f *fixture) {
			f.Server = queueingShop{f.openShop(1), make(chan struct{}, 1), 220 * time.Millisecond}
			f.Fitting = profile.Fitting{MostClients: 8}
			o := f.run()
			o.want(metrics.Pass)
			clients := map[int]bool{}
			for _, op := range o.h.Operations[:f.Settings.Writes] {
				clients[op.Process] = true
			}
			isNoted := slices.Contains(o.Record.Notes, "fitted to the measured speed: --concurrency 2")
			if len(clients) != want || isNoted != (want == 2) {
				t.Errorf("%s: %d clients, and the notes %q", text, len(clients), o.Record.Notes)
			}
		})
	}
}
