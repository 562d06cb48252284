package liveness

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/internal/input/message"
	"chaosctl/metrics/history"
)

func TestCausesOfRefusals(t *testing.T) {
	const attempts = 100 // in the life of the cluster
	refusing := func(status int, selects func(call) bool) func(call) int {
		return func(c call) int {
			if selects(c) {
				return status
			}
			return 200
		}
	}
	for name, test := range map[string]struct {
		respond func(call) int
		want    history.RefusalCause
	}{
		"it accepts all":              {refusing(409, func(call) bool { return false }), history.RefusedByFault},
		"it sells out":                {refusing(409, func(c call) bool { return c.number > 30 }), history.RefusedByLoad},
		"it sells out a bit later":    {refusing(409, func(c call) bool { return c.number > 150 }), history.RefusedByLoad},
		"it has enough for both":      {refusing(409, func(c call) bool { return c.number > 2*attempts }), history.RefusedByFault},
		"it sells out in other words": {refusing(410, func(c call) bool { return c.number > 30 }), history.RefusedByFault},
		"it accepts few":              {refusing(409, func(c call) bool { return c.number%10 != 0 }), history.RefusedByLoad},
		"it refuses few":              {refusing(409, func(c call) bool { return c.number%10 == 0 }), history.RefusedByFault},
		"it accepts none":             {refusing(409, func(call) bool { return true }), history.RefusedUnknown},
		"it fails all":                {refusing(500, func(call) bool { return true }), history.RefusedUnknown},
		"it throttles":                {refusing(429, func(c call) bool { return c.number%2 == 0 }), history.RefusedByFault},
		"another node leads":          {refusing(421, func(c call) bool { return c.node == 0 }), history.RefusedByFault},
		"it closes by the clock":      {refusing(409, func(c call) bool { return c.since > 9*time.Second }), history.RefusedByLoad},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newService(test.respond)
			s.faultAt = 0
			life := Life{Requests: slices.Repeat([]Request{{Operation: "order"}}, attempts), Clients: 1}
			refusals := []history.Refusal{{Operation: "order", From: 10 * time.Second, Attempts: 40, Status: 409}}
			FindCauses(t.Context(), s.config(), life, refusals)
			if got := refusals[0]; got.Cause != test.want || got.Evidence == "" {
				t.Errorf("%s: got %+v, want the cause %s", name, got, test.want)
			}
		})
	}
}

func TestRefusalMustHaveTheWordsOfTheControl(t *testing.T) {
	for words, want := range map[string]history.RefusalCause{message.Normalize("status 409"): history.RefusedByLoad, "db gone": history.RefusedByFault} {
		synctest.Test(t, func(t *testing.T) {
			s := newService(func(c call) int { return map[bool]int{true: 409, false: 200}[c.number > 30] })
			refusals := []history.Refusal{{Operation: "order", Attempts: 40, Status: 409, Words: words}}
			FindCauses(t.Context(), s.config(), Life{Requests: slices.Repeat([]Request{{Operation: "order"}}, 100), Clients: 1}, refusals)
			if refusals[0].Cause != want {
				t.Errorf("got %+v, want the cause %s", refusals[0], want)
			}
		})
	}
}

func TestUnfinishedControlFindsNoCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		refusals := []history.Refusal{{Operation: "order", Attempts: 20}}
		life := Life{Requests: slices.Repeat([]Request{{Operation: "order"}}, 100), Clients: 1}
		FindCauses(ctx, newService(func(call) int { return hangs }).config(), life, refusals)
		if refusals[0].Cause != "" {
			t.Errorf("got %+v", refusals[0])
		}
	})
}

func TestRefusalOfOneUser(t *testing.T) {
	for quota, want := range map[int]history.RefusalCause{5: history.RefusedByLoad, 100: history.RefusedByFault} {
		synctest.Test(t, func(t *testing.T) {
			used := map[int]int{}
			s := newService(func(c call) int {
				used[c.user]++
				return map[bool]int{true: 409, false: 200}[c.user == 1 && used[1] > quota]
			})
			s.hasUsers = true
			life := Life{Requests: slices.Repeat([]Request{{Operation: "order"}, {Operation: "order", Client: 1}}, 20), Clients: 1}
			refusals := []history.Refusal{{Operation: "order", Attempts: 40, Status: 409, OfUser: true}}
			FindCauses(t.Context(), s.config(), life, refusals)
			if refusals[0].Cause != want {
				t.Errorf("quota %d: got %+v, want the cause %s", quota, refusals[0], want)
			}
		})
	}
}
