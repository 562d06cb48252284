package sweep_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/load/application"
	"chaosctl/runner/sweep"
)

const limit = 5 * time.Second

// orderOf returns an order with lost responses, lost requests and some further faults.
func orderOf(t *testing.T, further ...string) *sweep.Order {
	t.Helper()
	o := &sweep.Order{Roles: map[string]sweep.Role{"web": {Name: "web", Selector: "0"}, "db": {Name: "db", Selector: "1"}}}
	for _, name := range append([]string{"drop_acks", "reset_connections"}, further...) {
		f, err := fault.Parse(faults.Builtin(), name)
		if err != nil {
			t.Fatal(err)
		}
		o.Outcomes = append(o.Outcomes, sweep.Outcome{Name: name, Target: fault.OnRequest, Fault: f})
	}
	return o
}

// search sweeps a shop until a time after which no try is judged.
func search(t *testing.T, cutoff time.Duration, order func(s *shop, key string) bool, further ...string) (*shop, sweep.Result) {
	t.Helper()
	s := &shop{t: t, began: time.Now(), order: order, stored: map[string]bool{}}
	result, err := sweep.Search(t.Context(), s, sweep.Config{
		Operations: []application.Operation{{Name: "order", Steps: 1}}, ComparesRows: true, HasWorkers: true,
		Limit: limit, Until: cutoff, Cutoff: cutoff,
	}, orderOf(t, further...))
	if err != nil {
		t.Fatal(err)
	}
	return s, result
}

func swallowsError(s *shop, key string) bool {
	if !s.write(key, "orders") {
		return false
	}
	s.write(key, "items")
	return true
}

// repairsAfter swallows the error too, but a reconciler adds the item.
func repairsAfter(delay time.Duration) func(*shop, string) bool {
	return func(s *shop, key string) bool {
		isAcknowledged := swallowsError(s, key)
		if isAcknowledged && !s.stored["items"+key] {
			s.insert(key, "items", delay)
		}
		return isAcknowledged
	}
}

func TestSearchFindsExactlyTheBugs(t *testing.T) {
	t.Parallel()
	const lostItem = "reset_connections at INSERT INTO items: acknowledged, but incomplete"
	for name, c := range map[string]struct {
		order func(s *shop, key string) bool
		want  string
	}{
		"a transaction":            {order: func(s *shop, key string) bool { return s.write(key, "orders", "items") }},
		"a retry that completes":   {order: func(s *shop, key string) bool { return s.write(key, "orders") && s.write(key, "items") }},
		"a swallowed error":        {swallowsError, lostItem},
		"a repair within its time": {order: repairsAfter(limit - time.Second)},
		"a repair that is late":    {repairsAfter(4 * limit), lostItem},
		"a refused retry": {
			func(s *shop, key string) bool {
				return !s.stored["users"+key] && s.write(key, "users") && s.write(key, "addresses")
			},
			"reset_connections at INSERT INTO addresses: half done; drop_acks at INSERT INTO users: half done",
		},
		"a blind retry": {
			func(s *shop, key string) bool {
				for !s.write(key, "orders") {
					delete(s.stored, "orders"+key)
				}
				return true
			},
			"drop_acks at INSERT INTO orders: done twice",
		},
		"a queue that updates an older row during a step": {order: func(s *shop, key string) bool {
			isNew := !s.stored["orders"+key]
			isAcknowledged := s.write(key, "orders")
			if isNew && s.stored["orders"+key] {
				s.resize(len(s.requests), 0, 30)
			}
			if !isAcknowledged {
				s.resize(-1, 0, 50)
			}
			return isAcknowledged
		}},
		"a worker that ends during later tries": {order: func(s *shop, key string) bool {
			isAcknowledged := s.write(key, "orders")
			if s.stored["orders"+key] && !s.stored["invoices"+key] {
				s.insert(key, "invoices", 700*time.Millisecond)
			}
			return isAcknowledged
		}},
		"a job that is lost": {
			func(s *shop, key string) bool {
				isAcknowledged := s.write(key, "orders")
				if isDone, _ := s.request("LPUSH jobs"); isDone && s.stored["orders"+key] && !s.stored["invoices"+key] {
					s.insert(key, "invoices", 700*time.Millisecond)
				}
				return isAcknowledged
			},
			"reset_connections at LPUSH jobs: acknowledged, but incomplete",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s, result := search(t, time.Minute, c.order)
				if s.found() != c.want || result.Left > 0 || result.Database.Compared < 2 || len(result.Database.Unproven) > 0 {
					t.Errorf("it finds %q with %+v, want %q", s.found(), result, c.want)
				}
			})
		})
	}
}

// The work for a user's first order must not join the next one, with which it shares a transaction.
func TestBatchOfAWorkerIsDivided(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, result := search(t, time.Minute, func(s *shop, key string) bool {
			isAcknowledged := s.write(key, "orders")
			if s.stored["orders"+key] && !s.stored["invoices"+key] {
				s.insert(key, "invoices", 40*time.Millisecond-s.Elapsed()%(40*time.Millisecond))
				s.changes[len(s.changes)-1].Transaction = "batch"
			}
			return isAcknowledged
		})
		if s.found() != "" || len(result.Database.LeftOut) > 0 {
			t.Errorf("it finds %q, and leaves out %v", s.found(), result.Database.LeftOut)
		}
	})
}

func TestDamageThatComesByChanceNeedsFurtherRepeats(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		// The first try differs, its repeat does not, and the next repeat does again.
		s, _ := search(t, time.Minute, func(s *shop, key string) bool {
			s.write(key, "orders")
			for !s.stored["orders"+key] {
				s.write(key, "orders")
			}
			if isChance := s.fault != nil && !s.stored["seen"+s.fault.window] && (s.rounds == 1 || s.rounds == 4); !isChance {
				s.insert(key, "items", 0)
			}
			if s.fault != nil {
				s.stored["seen"+s.fault.window] = true
			}
			return true
		})
		if s.found() != "" || s.rounds < 5 {
			t.Errorf("in %d rounds, it finds %q", s.rounds, s.found())
		}
	})
}

func TestSuspectsShareOneWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, _ := search(t, time.Minute, func(s *shop, key string) bool {
			for _, table := range []string{"orders", "items", "taxes", "coupons"} {
				s.write(key, table)
			}
			return true
		})
		if len(s.problems) != 4 || s.Elapsed() > 2*limit {
			t.Errorf("after %v, it has found %s", s.Elapsed(), s.found())
		}
	})
}

func TestCrashedNodeIsRestartedAlone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, _ := search(t, time.Minute, func(s *shop, key string) bool {
			_, isAnswered := s.request("SET session")
			s.isDown = !isAnswered
			return isAnswered && swallowsError(s, key)
		})
		want := "drop_acks at SET session: crash; reset_connections at INSERT INTO items: acknowledged, but incomplete"
		if s.found() != want || s.restarts != 1 {
			t.Errorf("with %d restarts, it finds %q", s.restarts, s.found())
		}
	})
}

func TestDamageWithoutItsTimeIsUnproven(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, result := search(t, limit, swallowsError)
		unproven := result.Database.Unproven
		if len(s.problems) > 0 || len(unproven) != 1 || unproven[0].Kind() != history.Incomplete {
			t.Errorf("it finds %q, and leaves %+v open", s.found(), unproven)
		}
	})
}

// completesInMemory repeats each write until it has an answer, so only the end of its process can leave half of an order.
func completesInMemory(s *shop, key string) bool {
	if s.stored["orders"+key] {
		return true
	}
	for _, table := range []string{"orders", "items"} {
		for !s.write(key, table) && !s.isKilled {
			time.Sleep(time.Millisecond)
		}
	}
	return true
}

func TestKillIsJudgedAfterTheRestart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, _ := search(t, time.Minute, completesInMemory, "kill")
		if want := "kill at INSERT INTO orders: half done"; s.found() != want {
			t.Errorf("found %q, want %q", s.found(), want)
		}
		s, _ = search(t, time.Minute, func(s *shop, key string) bool { return s.write(key, "orders", "items") }, "kill")
		if s.found() != "" || s.restarts != 1 {
			t.Errorf("with a transaction, found %q after %d restarts", s.found(), s.restarts)
		}
	})
}

func TestResultNamesTheWritesWithoutAFault(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		isSlow := func(s *shop, key string) bool {
			time.Sleep(time.Second)
			return s.write(key, "orders") && s.write(key, "items")
		}
		_, result := search(t, 6500*time.Millisecond, isSlow)
		if want := []string{"a fault at web → db: INSERT INTO orders in order"}; !slices.Equal(result.Untested, want) || result.Rest < time.Second {
			t.Errorf("%q need %v, want %q", result.Untested, result.Rest, want)
		}
		if _, result = search(t, time.Minute, isSlow); len(result.Untested) > 0 {
			t.Errorf("with enough time, %q are untested", result.Untested)
		}
	})
}

func TestWorkerThatPollsAfterTheLearningGetsItsFaults(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const firstPoll = 3 * time.Second
		s, result := search(t, time.Minute, func(s *shop, key string) bool {
			time.Sleep(100 * time.Millisecond)
			isAcknowledged := s.write(key, "orders") && s.write(key, "items") && s.write(key, "stock")
			if isAcknowledged && s.Elapsed() > firstPoll && !s.stored["invoices"+key] {
				if isDone, _ := s.request("INSERT INTO invoices"); isDone {
					s.insert(key, "invoices", time.Millisecond)
				}
				s.requests[len(s.requests)-1].IsOfWorker = true
			}
			return isAcknowledged
		})
		isAtInvoices := func(target string) bool { return strings.Contains(target, "INSERT INTO invoices") }
		if !slices.ContainsFunc(result.Tried, isAtInvoices) {
			t.Errorf("it has tried only %q, and found %q", result.Tried, s.found())
		}
	})
}

func TestWriteThatADeclinedRunHasMissedStillGetsAFault(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		_, result := search(t, time.Minute, func(s *shop, key string) bool {
			if s.rounds == 1 && s.fault != nil {
				s.fault = nil
				return false
			}
			return s.write(key, "orders")
		})
		if len(result.Tried) == 0 || len(result.Untested) > 0 {
			t.Errorf("it has tried %q, and not %q", result.Tried, result.Untested)
		}
	})
}
