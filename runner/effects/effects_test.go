package effects_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/runner/effects"
)

// script is the code of an operation. The fault is only set for the attempt that meets it. It returns the status of the response.
type script func(s *shop, r request) (status int)

func signUp(refusesRetry bool) script {
	return func(s *shop, r request) int {
		if s.has("users", r.key) && refusesRetry {
			return 409
		}
		s.put("users", r.key, 0)
		if r.isHit {
			return 503
		}
		s.put("addresses", r.key, 0)
		return 200
	}
}

// deposit raises the balance so many times if it meets the fault.
func deposit(times, status int) script {
	return func(s *shop, r request) int {
		if !r.isHit {
			s.raise(100 * r.amount)
			return 200
		}
		s.raise(times * 100 * r.amount)
		return status
	}
}

// takeSeat takes the next free one, and a second one if it meets the fault.
func takeSeat(s *shop, r request) int {
	s.take()
	if r.isHit {
		s.take()
	}
	return 200
}

// order has a worker that needs half a second, or the given time after the fault.
func order(delay time.Duration) script {
	return func(s *shop, r request) int {
		s.put("orders", r.key, 0)
		after := 500 * time.Millisecond
		if r.isHit {
			after = delay
		}
		s.later(after, func() { s.put("payments", r.key, 0) })
		return 200
	}
}

// checkOut has two steps, each with work for later. The second one fails at once if it meets the fault.
func checkOut(s *shop, r request) int {
	s.put("orders", r.key, 0)
	s.later(500*time.Millisecond, func() { s.put("log", r.key+" ordered", 0) })
	s.beginStep()
	if r.isHit {
		return 503
	}
	s.put("payments", r.key, 0)
	s.later(500*time.Millisecond, func() { s.put("log", r.key+" paid", 0) })
	return 200
}

// draft adds a row and removes it in a second step. From the fault on, each new row gets another position.
func draft(s *shop, r request) int {
	if r.isHit {
		s.taken = 1
	}
	key := fmt.Sprint(r.key, r.isHit)
	s.put("orders", key, 1-s.taken)
	if r.isHit {
		return 503
	}
	s.beginStep()
	delete(s.tables["orders"], key)
	return 200
}

// loggedSignUp loses its log under the fault. It logs for the operations that the function selects.
func loggedSignUp(isLogged func(number int) bool) script {
	return func(s *shop, r request) int {
		s.put("users", r.key, 0)
		if !r.isHit && isLogged(r.number) {
			s.put("log", r.key, 0)
		}
		return 200
	}
}

// loggedOrder writes a log row before each attempt. A retried order therefore has two log rows.
func loggedOrder(s *shop, r request) int {
	s.put("log", fmt.Sprint(r.key, r.isHit), 0)
	if r.isHit {
		return 503
	}
	s.put("orders", r.key, 0)
	return 200
}

// countedOrder increments a counter for its product. The order under the fault is the first one for its product, so it inserts the
// counter instead. That order is complete, whichever status it returns.
func countedOrder(status int) script {
	return func(s *shop, r request) int {
		s.put("orders", r.key, 0)
		if r.isHit {
			s.put("accounts", "rare product", 1)
			return status
		}
		s.put("accounts", "usual product", s.tables["accounts"]["usual product"]+1)
		return 200
	}
}

// openAccount adds an account. Its first run also adds a shared account for fees.
func openAccount(s *shop, r request) int {
	s.put("accounts", "fees", 0)
	s.put("accounts", r.key, 0)
	return 200
}

// orderWithQuickWorker loses its job under the fault. The worker does the first job before anything is read.
func orderWithQuickWorker(s *shop, r request) int {
	s.put("orders", r.key, 0)
	delay := time.Duration(min(r.number, 1)) * 100 * time.Millisecond
	if !r.isHit {
		s.later(delay, func() { s.put("payments", r.key, 0) })
	}
	return 200
}

func TestEffectOfAFault(t *testing.T) {
	always := func(int) bool { return true }
	for name, c := range map[string]struct {
		script       script
		except       []string
		want, varies string
	}{
		"a retry is refused":     {script: signUp(true), want: "half done: addresses, retry failed"},
		"a retry completes it":   {script: signUp(false)},
		"a retry adds to a part": {script: loggedOrder, want: "half done: orders, retry ok, surplus in [log]"},
		"an amount twice":        {script: deposit(2, 200), want: "done twice: accounts.amount"},
		"twice, and an error":    {script: deposit(2, 503), want: "done twice: accounts.amount"},
		"success without it":     {script: deposit(0, 200), want: "acknowledged, but incomplete: accounts.amount"},
		"an error without it":    {script: deposit(0, 503)},
		"an error with it":       {script: deposit(1, 503)},
		"a second row is taken":  {script: takeSeat, want: "done twice: seats.amount"},
		"a counter is inserted":  {script: countedOrder(200)},
		"inserted, and an error": {script: countedOrder(503)},
		"a first run does more":  {script: openAccount},
		"a job is lost":          {script: order(time.Hour), want: "acknowledged, but incomplete: payments"},
		"a quick job is lost":    {script: orderWithQuickWorker, want: "acknowledged, but incomplete: payments"},
		"a second step fails":    {script: checkOut},
		"a step varies later":    {script: draft, varies: "orders"},
		"a job is late":          {script: order(8 * time.Second)},
		"a log is missing":       {script: loggedSignUp(always), want: "acknowledged, but incomplete: log"},
		"a log varies":           {script: loggedSignUp(func(n int) bool { return n%2 == 0 }), varies: "log"},
		"a log varies only late": {script: loggedSignUp(func(n int) bool { return n < 12 }), varies: "log"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				result := observe(t, func() *shop { return newShop(c.script) }, c.except)
				if got := describe(result); got != c.want || result.Compared != 1 {
					t.Errorf("got %q after %d comparisons, want %q", got, result.Compared, c.want)
				}
				if got := leftOut(result); got != c.varies {
					t.Errorf("left out %q, want %q", got, c.varies)
				}
			})
		})
	}
}

func TestHeartbeatIsLeftOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := func() *shop {
			s := newShop(signUp(true))
			for beat := range 1000 {
				s.later(time.Duration(beat)*300*time.Millisecond, func() { s.put("log", "heart", beat) })
			}
			return s
		}
		result := observe(t, start, nil)
		if describe(result) != "half done: addresses, retry failed" || leftOut(result) != "log" {
			t.Errorf("got %+v", result)
		}
	})
}

func TestStoppedWorkerIsToldFromWorkThatHasNotBegun(t *testing.T) {
	for name, c := range map[string]struct {
		lastJob      int // on the second cluster
		hasOtherWork bool
		want         string
	}{
		"it stops at the fault":     {lastJob: 0, hasOtherWork: true, want: "acknowledged, but incomplete: payments"},
		"it stops at its first job": {lastJob: -1, want: "acknowledged, but incomplete: payments"},
		"it has not begun a part":   {lastJob: -1, hasOtherWork: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				clusters := 0
				result := observe(t, func() *shop {
					clusters++
					isSurveyed := clusters == 1
					return newShop(func(s *shop, r request) int {
						s.put("orders", r.key, 0)
						if c.hasOtherWork {
							s.later(200*time.Millisecond, func() { s.put("addresses", r.key, 0) })
						}
						if isSurveyed || r.number <= c.lastJob {
							s.later(200*time.Millisecond, func() { s.put("payments", r.key, 0) })
						}
						return 200
					})
				}, nil)
				if got := describe(result); got != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		})
	}
}

// Only the attempt under the fault is slow enough for the worker to change its order before the response.
func TestWorkThatTheBaselineHasMissedIsNoDamage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clusters := 0
		result := observe(t, func() *shop {
			clusters++
			hasWorker := clusters == 2
			return newShop(func(s *shop, r request) int {
				s.put("orders", r.key, 2)
				if hasWorker {
					s.later(200*time.Millisecond, func() { s.put("orders", r.key, 1) })
				}
				if r.isHit {
					time.Sleep(time.Second)
				}
				return 200
			})
		}, nil)
		if result.Compared != 1 || len(result.Effects) > 0 || leftOut(result) != "orders" {
			t.Errorf("got %+v", result)
		}
	})
}

// Each message links to those that no other one follows. There are two of them after two messages at once.
func TestRunAfterOverlappingOnesIsNotCompared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ends := 1
		s := newShop(func(s *shop, r request) int {
			s.put("orders", r.key, 0)
			for link := range ends {
				s.put("addresses", fmt.Sprint(r.key, link), 0)
			}
			ends = 1
			return 200
		})
		o := &effects.Observer{Service: s, Config: patientConfig(), Knowledge: &effects.Knowledge{}, Cluster: &effects.Cluster{}}
		o.Learn(t.Context())
		for range 2 {
			round := o.Begin(t.Context(), "op")
			s.Send(t.Context(), "op")
			round.End(t.Context(), "window")

			first := s.Send(t.Context(), "op")
			s.operations[s.Send(t.Context(), "op").Index].Invoked = first.Invoked
			ends = 2
			o.Pause()
		}
		if result := o.Result(); result.Compared != 2 || len(result.Effects) > 0 || len(result.LeftOut) > 0 {
			t.Errorf("got %+v", result)
		}
	})
}

func TestDamageAtTheEndOfASearchIsUnproven(t *testing.T) {
	stopsItsWorker := func() script {
		isStopped := false
		return func(s *shop, r request) int {
			s.put("orders", r.key, 0)
			if isStopped = isStopped || r.isHit; !isStopped {
				s.later(200*time.Millisecond, func() { s.put("payments", r.key, 0) })
			}
			return 200
		}
	}
	for name, c := range map[string]struct {
		script    func() script
		rest      time.Duration
		want      history.EffectKind
		hasLasted bool
	}{
		"in the wait for a repair": {func() script { return signUp(true) }, 3 * time.Second, history.HalfDone, false},
		"in the wait for a worker": {stopsItsWorker, 3 * time.Second, history.Incomplete, false},
		"in the controls":          {stopsItsWorker, 15 * time.Second, history.Incomplete, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				result := observeFor(t, c.rest, func() *shop { return newShop(c.script()) }, nil)
				if len(result.Effects) > 0 || len(result.Unproven) != 1 {
					t.Fatalf("got %+v", result)
				}
				if e := result.Unproven[0]; e.Kind() != c.want || (e.Ended > 0) != c.hasLasted {
					t.Errorf("got %+v", e)
				}
			})
		})
	}
}

func patientConfig() effects.Config {
	return effects.Config{
		Operations: []string{"op"}, Patience: 10 * time.Second,
		IsOver:     func() bool { return false },
		LeavesOpen: func(history.Effect) bool { return false },
		BeginProof: func(history.Effect) func() { return func() {} },
	}
}

// observe learns on one shop and compares on a new one, as the clusters of a search do.
func observe(t *testing.T, start func() *shop, except []string) *history.Database {
	t.Helper()
	return observeFor(t, time.Hour, start, except)
}

// observeFor ends the search some time after the fault.
func observeFor(t *testing.T, rest time.Duration, start func() *shop, except []string) *history.Database {
	t.Helper()
	var hit time.Time
	config := patientConfig()
	config.Except = except
	config.IsOver = func() bool { return !hit.IsZero() && time.Since(hit) > rest }
	surveyed := start()
	if surveyed.reads != nil {
		config.Reads = []string{"read"}
	}
	first := &effects.Observer{Service: surveyed, Config: config, Knowledge: &effects.Knowledge{}, Cluster: &effects.Cluster{}}
	first.Learn(t.Context())
	text, err := json.Marshal(first.Knowledge)
	if err != nil {
		t.Fatal(err)
	}
	s := start()
	second := &effects.Observer{Service: s, Config: config, Knowledge: &effects.Knowledge{}, Cluster: &effects.Cluster{}}
	if err := json.Unmarshal(text, second.Knowledge); err != nil {
		t.Fatal(err)
	}
	round := second.Begin(t.Context(), "op")
	if round == nil {
		t.Fatalf("the round is not observed: %+v", second.Result())
	}
	s.hitsNext = true
	hit = time.Now()
	s.Send(t.Context(), "op")
	round.End(t.Context(), "window")
	return second.Result()
}

func describe(d *history.Database) (text string) {
	for _, e := range d.Effects {
		text += fmt.Sprintf("%s: %s", e.Kind(), e.Places(history.PartMissing, history.PartTwice)[0])
		if e.Retry != "" {
			text += ", retry " + e.Retry
		}
		if len(e.Surplus) > 0 {
			text += fmt.Sprint(", surplus in ", e.Surplus)
		}
	}
	return text
}

func leftOut(d *history.Database) string {
	var tables []string
	for _, l := range d.LeftOut {
		tables = append(tables, l.Table)
	}
	return strings.Join(slices.Compact(tables), " ")
}
