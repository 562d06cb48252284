package cycle_test

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
)

// shopWithUsers fails the orders of the second client with a status, from the first fault on.
type shopWithUsers struct {
	*fakeShop
	status     int
	needsLogin bool // a new session ends that
	isHit      atomic.Bool
}

func (s *shopWithUsers) Perform(ctx context.Context, n cluster.NodeConfig, c application.Call, sent func()) load.Result {
	r := s.fakeShop.Perform(ctx, n, c, sent)
	client, _ := load.ClientOf(ctx)
	if client == 1 && c.Name == "order" && s.isHit.Load() && (!s.needsLogin || !c.HasNewSession) {
		r.WriteResult = cluster.WriteResult{Outcome: cluster.Unknown, Code: s.status, Body: "the basket is locked"}
	}
	return r
}

func TestUserWhoStaysBrokenFails(t *testing.T) {
	for name, test := range map[string]struct {
		status     int
		needsLogin bool
		want       metrics.Verdict
	}{
		"a server error":         {http.StatusInternalServerError, false, metrics.Fail},
		"a broken session":       {http.StatusInternalServerError, true, metrics.Fail},
		"an unexpected response": {http.StatusOK, false, metrics.Fail},
		"a form for the login":   {http.StatusOK, true, metrics.Pass},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, "after 100ms pause(node=1,for=100ms) with(load=1s)", func(t *testing.T, f *fixture) {
				shop := &shopWithUsers{fakeShop: f.openShop(1), status: test.status, needsLogin: test.needsLogin}
				f.Server = shop
				f.on(event.FaultInjected, func(event.Event) { shop.isHit.Store(true) })
				o := f.run()
				o.want(test.want, metrics.RecoveryTimeCheck)
				if test.want == metrics.Fail && !strings.HasPrefix(o.Record.Failures()[0].Title, "Some users stay broken") {
					t.Errorf("failures: %+v", o.Record.Failures())
				}
			})
		})
	}
}
