package sweep_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/internal/network/reply"
	"chaosctl/metrics/history"
	"chaosctl/runner/suite"
	"chaosctl/runner/sweep"
)

// shopTests is a suite whose only test places one order.
type shopTests struct {
	shop *shop
	// hasFixedKey lets the test pass only once on the same data.
	hasFixedKey, hasIdempotencyKey bool
	// check is the rest of the test.
	check func(s *shop, key string) bool

	passes    int
	key       string
	hasCalled bool
	response  suite.Response
}

func (x *shopTests) Begin(context.Context) {
	x.passes++
	x.hasCalled = false
	if x.key = "order-first"; !x.hasFixedKey {
		x.key = fmt.Sprint("order-", 100_000+x.passes)
	}
}

func (x *shopTests) Stop() {}

func (x *shopTests) Next(time.Duration) (*suite.Call, *suite.Tests) {
	time.Sleep(50 * time.Millisecond)
	if !x.hasCalled {
		x.hasCalled = true
		return &suite.Call{Exchange: x, Route: "POST /orders", HasKey: x.hasIdempotencyKey, Fields: []suite.Field{{Name: "key", Value: x.key}}}, nil
	}
	if x.response.Shape.HasError || x.check != nil && !x.check(x.shop, x.key) {
		return nil, &suite.Tests{Failed: []string{"test_order"}}
	}
	return nil, &suite.Tests{}
}

func (x *shopTests) Send(context.Context) suite.Response {
	status := 500
	switch {
	case x.hasFixedKey && x.shop.stored["orders"+x.key]:
		status = 409
	case x.shop.order(x.shop, x.key):
		status = 201
	}
	return suite.Response{Status: status, Shape: reply.Of(status, "", nil)}
}

func (x *shopTests) Pass(ctx context.Context) (suite.Response, bool) { return x.Send(ctx), true }
func (x *shopTests) Respond(r suite.Response)                        { x.response = r }

// sweepCalls gives the tests new clusters until nothing is left. It returns the problems, the last result, and the number of clusters.
func sweepCalls(t *testing.T, tests *shopTests, order func(*shop, string) bool) (problems string, last sweep.Result, notes []string, clusters int) {
	t.Helper()
	var recording []byte
	var found []string
	for last.Left = 1; last.Left > 0 && clusters < 30; clusters++ {
		tests.shop = &shop{t: t, began: time.Now(), order: order, stored: map[string]bool{}}
		config := sweep.Config{ComparesRows: true, Limit: limit, Until: time.Hour, Cutoff: time.Hour}
		result, own, err := sweep.Calls(t.Context(), tests.shop, config, tests, orderOf(t), nil, recording)
		if err != nil {
			t.Fatal(err)
		}
		last, recording, notes = result, own.Recording, append(notes, own.Notes...)
		for _, p := range tests.shop.problems {
			found = append(found, describeCall(p))
		}
	}
	return strings.Join(found, "; "), last, notes, clusters
}

func describeCall(p sweep.Problem) string {
	kind := string(p.Call.Result)
	switch {
	case p.Effect != nil:
		kind = string(p.Effect.Kind())
	case p.Test != nil:
		kind = p.Test.Name
	}
	return p.Round.Fault.Param("request") + ": " + kind
}

func writesAtOnce(s *shop, key string) bool  { return s.write(key, "orders", "items") }
func writesInSteps(s *shop, key string) bool { return s.write(key, "orders") && s.write(key, "items") }

func insertsEachTime(s *shop, key string) bool {
	isDone, isAnswered := s.request("INSERT INTO orders")
	if isDone {
		s.insert(key, "orders", 0)
	}
	return isAnswered
}

func retriesBlindly(s *shop, key string) bool {
	for range 2 {
		if insertsEachTime(s, key) {
			return true
		}
	}
	return false
}

// keepsItsLock refuses each later attempt of an order whose insert was lost.
func keepsItsLock(s *shop, key string) bool {
	if s.stored["lock"+key] {
		return false
	}
	isAnswered := s.write(key, "orders")
	s.stored["lock"+key] = !s.stored["orders"+key]
	return isAnswered
}

// hidesFailedRead gives a wrong price, which it does not store.
func hidesFailedRead(s *shop, key string) bool {
	_, s.stored["discount"+key] = s.request("SELECT FROM discounts")
	s.requests[len(s.requests)-1].IsRead = true
	return s.write(key, "orders")
}

func TestCallsGetTheVerdictsOfOperations(t *testing.T) {
	hasDiscount := func(s *shop, key string) bool { return s.stored["discount"+key] }
	for name, test := range map[string]struct {
		tests shopTests
		order func(*shop, string) bool
		want  string
	}{
		"one transaction":            {shopTests{}, writesAtOnce, ""},
		"one transaction, new data":  {shopTests{hasFixedKey: true}, writesAtOnce, ""},
		"a retry that completes":     {shopTests{}, writesInSteps, ""},
		"a retry that is refused":    {shopTests{hasFixedKey: true}, writesInSteps, "INSERT INTO orders: " + string(history.HalfDone)},
		"a swallowed error":          {shopTests{}, swallowsError, "INSERT INTO items: " + string(history.Incomplete)},
		"a repair in time":           {shopTests{}, repairsAfter(limit / 2), ""},
		"a repair that is too late":  {shopTests{}, repairsAfter(time.Hour), "INSERT INTO items: " + string(history.Incomplete)},
		"only our retry doubles":     {shopTests{}, insertsEachTime, ""},
		"it doubles despite its key": {shopTests{hasIdempotencyKey: true}, insertsEachTime, "INSERT INTO orders: " + string(history.DoneTwice)},
		"a blind retry":              {shopTests{}, retriesBlindly, "INSERT INTO orders: " + string(history.DoneTwice)},
		"a lock that stays":          {shopTests{}, keepsItsLock, "INSERT INTO orders: " + string(history.CallRefused)},
		"only a test notices":        {shopTests{check: hasDiscount}, hidesFailedRead, "SELECT FROM discounts: test_order"},
		"no test notices":            {shopTests{}, hidesFailedRead, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				problems, last, _, _ := sweepCalls(t, &test.tests, test.order)
				if !strings.HasPrefix(problems, test.want) || test.want == "" && problems != "" {
					t.Errorf("found %q, want %q", problems, test.want)
				}
				if last.Left > 0 || len(last.Untested) > 0 {
					t.Errorf("%d plans are left, and untested: %q", last.Left, last.Untested)
				}
			})
		})
	}
}

func TestDrawnAmountStillShowsALostUpdate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		amount := 0
		problems, _, _, _ := sweepCalls(t, &shopTests{}, func(s *shop, key string) bool {
			amount += 7
			isAcknowledged := s.write(key, "orders")
			if isDone, _ := s.request("UPDATE orders"); isDone {
				s.resize(9999, 1000, 1000+amount)
			}
			return isAcknowledged
		})
		if !strings.Contains(problems, "UPDATE orders: "+string(history.Incomplete)) {
			t.Errorf("found %q", problems)
		}
	})
}

func TestOnlyTestsThatNeedNewDataGetNewClusters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, _, _, reused := sweepCalls(t, &shopTests{}, writesAtOnce)
		_, _, _, renewed := sweepCalls(t, &shopTests{hasFixedKey: true}, writesAtOnce)
		if reused != 1 || renewed < 3 {
			t.Errorf("%d clusters with random keys, and %d with a fixed one", reused, renewed)
		}
	})
}

func TestRowsOfOurOwnRetryAreListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, _, notes, _ := sweepCalls(t, &shopTests{}, insertsEachTime); !strings.Contains(fmt.Sprint(notes), "stores its rows again") {
			t.Errorf("notes: %q", notes)
		}
	})
}

func TestFlakyTestBlamesNoFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tests := &shopTests{}
		tests.check = func(*shop, string) bool { return tests.passes < 3 }
		if problems, _, _, _ := sweepCalls(t, tests, hidesFailedRead); problems != "" {
			t.Errorf("found %q", problems)
		}
	})
}
