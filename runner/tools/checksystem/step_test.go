package checksystem

import (
	"errors"
	"fmt"
	"testing"

	"chaosctl/cluster"
	"chaosctl/internal/network/exchange"
	"chaosctl/metrics/history"
)

func TestFailedStartShowsNoRequestOfAnotherRole(t *testing.T) {
	roles := history.Roles{{Name: "web", Count: 1}, {Name: "worker", Count: 1}, {Name: "db", Count: 1}}
	ctx, log := exchange.Watch(t.Context())
	for _, path := range []string{"roles.web.ready", "roles.db.ready"} {
		exchange.Observe(ctx, func() exchange.Exchange { return exchange.Exchange{Path: path} })
	}
	for want, err := range map[string]error{
		"roles.web.ready": &cluster.NotReadyError{Node: 0, Roles: roles},
		"":                &cluster.ExitedError{Node: 1, Roles: roles},
		"roles.db.ready":  errors.New("no node is named"),
	} {
		got := log.Find(requestsOf("start", fmt.Errorf("start: %w", err))...)
		if got.Path != want {
			t.Errorf("%v: got the request %q, want %q", err, got.Path, want)
		}
	}
}
