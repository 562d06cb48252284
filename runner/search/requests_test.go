package search_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics/profile"
)

func applicationWithRequests() *campaign {
	c := application()
	c.usual.Requests = []profile.Request{
		{From: "web", To: "db", Name: "BEGIN", IsRead: true},
		{From: "web", To: "db", Name: "INSERT INTO orders"},
		{From: "web", To: "db", Name: "COMMIT after INSERT INTO orders"},
		{From: "web", To: "db", Name: "startup", IsHandshake: true},
		{From: "worker", To: "db", Name: "UPDATE orders with DELETE FROM jobs"},
		{From: "worker", To: "mail", Name: "POST /messages/*", Protocol: profile.HTTP},
		{From: "web", To: "web", Name: "POST /gossip", Protocol: profile.HTTP},
	}
	for i := range c.usual.Requests {
		c.usual.Requests[i].Count = 50
	}
	return c
}

func TestEachRequestGetsEachOutcomeEarly(t *testing.T) {
	config := thorough(t, 1, 5, applicationRoles())
	config.Elastic = true
	c := applicationWithRequests().run(t, config, 70)
	outcomes := []string{
		"reset_connections", "reset_connections, repeatedly", "delay_requests", "drop_acks", "drop_acks, repeatedly",
		"drop_acks(response=half)", "drop_acks(response=late)", "drop_acks(response=never)", "kill", "stop",
	}
	for _, request := range []string{"web → db: COMMIT after INSERT INTO orders", "worker → mail: POST /messages/*"} {
		for _, outcome := range outcomes {
			if name := "request " + request + ": " + outcome; !slices.Contains(c.tried, name) {
				t.Errorf("untried: %s", name)
			}
		}
	}
	c.want(t,
		`http_error\(node=worker,direction=out,[^)]*peers=mail,[^)]*request="POST /messages/\*"`,
		`stop\(node=worker,[^)]*request="POST /messages/\*"[^)]*peers=mail`,
		`request=startup,[^)]*reconnect=true`,
		`reset_connections\(node=web,[^)]*count=32`,
		`request="INSERT INTO orders"[^)]*\) and after 0s drop_acks`,
	)
	if strings.Contains(c.text(), "gossip") {
		t.Error("a request between replicas is a target")
	}
}

func TestSlowOutcomesStallOneRoleAndSilenceHasItsAllowance(t *testing.T) {
	slow := 0
	for _, s := range applicationWithRequests().run(t, thorough(t, 2, 5, applicationRoles()), 70).schedules {
		if strings.Contains(s.Text, "response=never") && s.Allowance == 0 {
			t.Errorf("no allowance: %s", s.Text)
		}
		for round := range strings.SplitSeq(s.Text, " then ") {
			if !strings.Contains(round, "response=late") {
				continue
			}
			slow++
			if strings.Contains(round, "node=web") && strings.Contains(round, "node=worker") {
				t.Errorf("two roles are stalled: %s", round)
			}
		}
	}
	if slow == 0 {
		t.Error("no response was late")
	}
}

func TestOneWayRequestGetsNoFaultAtAResponse(t *testing.T) {
	c := application()
	c.usual.Requests = []profile.Request{{From: "worker", To: "db", Name: "basic.ack jobs", IsOneWay: true, Count: 50}}
	var outcomes []string
	for _, name := range c.run(t, thorough(t, 1, 5, applicationRoles()), 70).tried {
		if outcome, ok := strings.CutPrefix(name, "request worker → db: basic.ack jobs: "); ok {
			outcomes = append(outcomes, strings.TrimSuffix(outcome, ", repeatedly"))
		}
	}
	slices.Sort(outcomes)
	if got := slices.Compact(outcomes); !slices.Equal(got, []string{"delay_requests", "reset_connections"}) {
		t.Errorf("the outcomes are %q", got)
	}
}
