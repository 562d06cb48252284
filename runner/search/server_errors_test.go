package search_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics/profile"
)

func TestRequestGetsOnlyTheErrorsOfItsProfile(t *testing.T) {
	c := application()
	c.usual.Requests = []profile.Request{
		{From: "worker", To: "db", Name: "DEL jobs", Errors: "read-only loading", Count: 50},
		{From: "worker", To: "db", Name: "MULTI", Count: 50},
	}
	result := c.run(t, thorough(t, 1, 5, applicationRoles()), 70)
	result.want(t, `server_error\([^)]*error=read-only`, `server_error\([^)]*error=loading`)
	got := slices.DeleteFunc(slices.Sorted(slices.Values(result.tried)), func(name string) bool { return !strings.Contains(name, "server_error") })
	const prefix = "request worker → db: DEL jobs: server_error, "
	if got = slices.Compact(got); !slices.Equal(got, []string{prefix + "loading", prefix + "read-only", prefix + "repeatedly"}) {
		t.Errorf("the targets are %q", got)
	}
}
