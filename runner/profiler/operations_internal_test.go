package profiler

import (
	"slices"
	"testing"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
)

func TestCausedRequestsLeaveOutInvariantsAndTimers(t *testing.T) {
	roles := history.Roles{{Name: "web", Count: 1, Serves: true}, {Name: "worker", Count: 1}, {Name: "db", Count: 1}}
	web, worker := proxy.Link{From: 0, To: 2}, proxy.Link{From: 1, To: 2}
	afterwards := Mark{web: {Entries: []protocol.Entry{{Name: "INSERT INTO other", Count: 3}}}}
	sinceResponse := Mark{
		web: {Entries: []protocol.Entry{{Name: "INSERT INTO other", Count: 3}, {Name: "SELECT FROM audit", Count: 4, IsRead: true}}},
		worker: {Entries: []protocol.Entry{
			{Name: "SELECT FROM jobs", Count: 3, IsRead: true}, {Name: "SELECT FROM schedules", Count: 1, IsRead: true}, {Name: "UPDATE jobs", Count: 1},
		}},
	}
	sinceStart := Mark{
		web:    {Entries: append([]protocol.Entry{{Name: "UPDATE stock", Count: 6}, {Name: "VACUUM", Count: 1}}, sinceResponse[web].Entries...)},
		worker: sinceResponse[worker],
	}
	want := []profile.CausedRequest{
		{From: "web", To: "db", Name: "UPDATE stock", Times: 2},
		{From: "worker", To: "db", Name: "SELECT FROM jobs", Times: 1},
		{From: "worker", To: "db", Name: "UPDATE jobs", Times: 1}, // one batch for all runs
	}
	if got := caused(roles, 3, sinceStart, sinceResponse, afterwards); !slices.Equal(got, want) {
		t.Errorf("the operation causes %+v", got)
	}
}
