package liveness

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
)

// after returns a service that responds with a status to the calls after the fault that a function selects.
func after(status int, selects func(call) bool) func(call) int {
	return func(c call) int {
		if c.since >= 0 && selects(c) {
			return status
		}
		return 200
	}
}

func orders(c call) bool { return c.operation == "order" }

func describeWaits(check history.LivenessCheck) string {
	var texts []string
	for _, w := range check.Waits {
		text := fmt.Sprintf("%s at %d", w.Operation, w.Node)
		if w.Node == cluster.AnyNode {
			text = w.Operation + " anywhere"
		}
		for _, mark := range []struct {
			isSet bool
			word  string
		}{{w.Until-w.From-w.Allowance > testLimit, "overdue"}, {w.Served, "served"}, {w.Declined, fmt.Sprint("declined ", w.Status)}, {w.Total, "total"},
			{w.OfUser, "user"}} {
			if mark.isSet {
				text += " " + mark.word
			}
		}
		texts = append(texts, text)
	}
	slices.Sort(texts)
	return strings.Join(texts, ", ")
}

func TestWaitsAfterAFault(t *testing.T) {
	for name, test := range map[string]struct {
		respond func(call) int
		want    string
	}{
		"a healthy service":  {func(call) int { return 200 }, ""},
		"one failed request": {after(500, func(c call) bool { return orders(c) && c.number == 3 }), ""},
		"a recovery in time": {
			after(500, func(c call) bool { return c.node == 1 && c.since < testLimit/2 }), "order at 1 served total",
		},
		"a late recovery": {
			after(500, func(c call) bool { return c.node == 1 && c.since < 3*testLimit/2 }), "order at 1 overdue served total",
		},
		"a node stays broken":       {after(500, func(c call) bool { return c.node == 1 }), "order at 1 overdue total"},
		"a node hangs":              {after(hangs, func(c call) bool { return c.node == 0 }), "order at 0 overdue total"},
		"an operation stays broken": {after(500, orders), "order at 0 overdue, order at 1 overdue"},
		"a read stays broken":       {after(503, func(c call) bool { return !orders(c) && c.node == 0 }), "browse at 0 overdue"},
		"most requests fail": {
			after(500, func(c call) bool { return orders(c) && c.node == 0 && c.since/latency%3 != 0 }), "order at 0 overdue",
		},
		"throttled for ever": {after(429, func(c call) bool { return orders(c) && c.node == 0 }), "order at 0 overdue"},
		"another node leads": {
			func(c call) int {
				return map[bool]int{true: 421, false: 200}[orders(c) && (c.since >= 0) == (c.node == 0)]
			}, "",
		},
		"no node leads": {
			func(c call) int {
				return map[bool]int{true: 421, false: 200}[orders(c) && (c.since >= 0 || c.node == 1)]
			}, "order anywhere overdue",
		},
		"a node never served it": {func(c call) int { return map[bool]int{true: 500, false: 200}[!orders(c) && c.node == 1] }, ""},

		"refused for ever":       {after(400, orders), "order at 0 overdue declined 400, order at 1 overdue declined 400"},
		"refused at one node":    {after(409, func(c call) bool { return orders(c) && c.node == 1 }), "order at 1 overdue declined 409"},
		"a page is gone":         {after(404, func(c call) bool { return !orders(c) && c.node == 0 }), "browse at 0 overdue declined 404"},
		"refused for a while":    {after(409, func(c call) bool { return orders(c) && c.node == 1 && c.since < time.Second }), "order at 1 served declined 409"},
		"a listed refusal":       {after(listed, orders), ""},
		"refused from the start": {func(c call) int { return map[bool]int{true: 400, false: 200}[orders(c)] }, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newService(test.respond)
			if got := describeWaits(s.checkAfterFault(t.Context())); got != test.want {
				t.Errorf("%s: got the waits %q, want %q", name, got, test.want)
			}
			if mustLogIn := strings.Contains(test.want, "declined"); mustLogIn != (s.logins > 0) {
				t.Errorf("%s: the logins expired %d times", name, s.logins)
			}
		})
	}
}

func TestDeclinedOperationIsUnserved(t *testing.T) {
	for status, want := range map[int]history.Unserved{
		400:    {Operation: "order", Error: "status 400"},
		listed: {Operation: "order", Error: "status 499", Listed: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			check := newService(after(status, orders)).checkAfterFault(t.Context())
			if !slices.Equal(check.Unserved, []history.Unserved{want}) || !slices.Equal(check.Served, []string{"browse"}) {
				t.Errorf("status %d: served %v, unserved %+v", status, check.Served, check.Unserved)
			}
		})
	}
}

func TestSurveyIsLeftUndisturbed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(always(200))
		config := s.config()
		config.IsSurvey = true
		m := Start(t.Context(), config)
		stop := m.Watch(t.Context())
		time.Sleep(testLimit)
		m.Await(t.Context())
		stop()
		if len(s.checks) != 2 || s.counts["order"] >= minCleanSize {
			t.Errorf("got %d checks with %d orders, want one before the load and one after it, and no sample", len(s.checks), s.counts["order"])
		}
	})
}
