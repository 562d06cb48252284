package live_test

import (
	"net/http"
	"strings"
	"testing"

	"chaosctl/reports/live"
	"chaosctl/test/support/needs"
	"chaosctl/test/support/otheruser"
)

func TestOtherUsersNeedAToken(t *testing.T) {
	needs.Root(t)
	runs := newRuns(t, 1)
	private := start(t, live.Options{Runs: runs, Heal: func() { t.Error("another user has healed the faults") }})
	for _, request := range []string{"GET ", "GET events", "GET past/", "GET metrics", "POST heal"} {
		method, page, _ := strings.Cut(request, " ")
		if status, _ := get(t, otheruser.Client(), method, private.URL()+page, nil); status != http.StatusForbidden {
			t.Errorf("%s: another user gets status %d", request, status)
		}
	}
	shared := start(t, live.Options{Runs: runs, Token: "secret"})
	address, _, _ := strings.Cut(shared.URL(), "?")
	header := http.Header{"Authorization": {"Bearer secret"}}
	if status, _ := get(t, otheruser.Client(), http.MethodGet, address+"metrics", header); status != http.StatusOK {
		t.Errorf("with the token, another user gets status %d", status)
	}
}
