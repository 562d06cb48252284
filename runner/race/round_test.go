package race_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/runner/effects"
	"chaosctl/runner/race"
)

// payChecked refuses an invoice that is paid, and otherwise calls a function.
func payChecked(act func(a *app, invoice int) int) handler {
	return func(a *app, invoice int) int {
		if a.get("invoices", invoice) != 0 {
			return 409
		}
		return act(a, invoice)
	}
}

func payBlindly(a *app, invoice int) int {
	a.insert("payments", 7)
	a.set("invoices", invoice, 1)
	return 200
}

// payOrFail notices the other payment only at its claim. It then leaves a row in a table, if that has a name.
func payOrFail(status int, leftover string) handler {
	return payChecked(func(a *app, invoice int) int {
		if a.claim(invoice) {
			a.insert("payments", 7)
			return 200
		}
		if leftover != "" {
			a.insert(leftover, 1)
		}
		return status
	})
}

func locked(h handler) handler {
	return func(a *app, object int) int {
		a.lock <- struct{}{}
		defer func() { <-a.lock }()
		return h(a, object)
	}
}

func skipIfRunning(a *app, object int) int {
	select {
	case a.lock <- struct{}{}:
		defer func() { <-a.lock }()
		return sell(a, object)
	default:
		return 202
	}
}

func sell(a *app, _ int) int {
	a.set("stock", 0, a.get("stock", 0)-1)
	return 200
}

func publish(a *app, _ int) int {
	var count int
	a.request("SELECT FROM posts", true, func() { count = len(a.tables["posts"]) })
	a.insert("posts", count+1)
	return 200
}

// sellFirstAndAsk lowers the stock before it knows whether it may, and does not undo that.
func sellFirstAndAsk(a *app, invoice int) int {
	a.request("UPDATE stock", false, func() { a.tables["stock"][0]-- })
	if !a.claim(invoice) {
		return 409
	}
	return 200
}

// payAndRefund removes a second payment three seconds later.
func payAndRefund(a *app, invoice int) int {
	a.insert("payments", 7)
	if !a.claim(invoice) {
		time.AfterFunc(3*time.Second, func() {
			a.mu.Lock()
			defer a.mu.Unlock()
			for key := range a.tables["payments"] {
				delete(a.tables["payments"], key)
				return
			}
		})
	}
	return 200
}

func sometimesTwice() handler {
	random := rand.New(rand.NewPCG(1, 2))
	return locked(func(a *app, _ int) int {
		for range 1 + random.IntN(2) {
			a.insert("payments", 7)
		}
		return 200
	})
}

// besideABacklog has the rows of a worker in its serial runs and in its second race. Then that worker is done.
func besideABacklog() handler {
	calls := 0
	return locked(func(a *app, _ int) int {
		a.insert("payments", 7)
		if slices.Contains([]int{0, 1, 3}, calls/2) {
			a.insert("posts", 7)
		}
		calls++
		return 200
	})
}

// run returns the differences, as in "done twice: payments, fails".
func run(t *testing.T, a *app, isOtherClient bool) (differences []string) {
	step := history.OperationStep{Operation: "pay", Number: 1}
	plan := race.Plan{Pair: history.Pair{First: step, Second: step, IsOtherClient: isOtherClient}, Holds: race.AllHolds}
	o := &effects.Observer{
		Service: database{app: a}, Knowledge: &effects.Knowledge{IsLearned: true}, Cluster: &effects.Cluster{},
		Config: effects.Config{Patience: 5 * time.Second, IsOver: a.IsOver, BeginProof: func(history.Effect) func() { return func() {} }},
	}
	compared := o.ComparePair(t.Context(), effects.PairOptions{Pair: plan.Pair})
	if err := (&race.Round{Service: a, Plan: plan, Database: compared}).Run(t.Context()); err != nil {
		t.Error(err)
	}
	for _, e := range o.Result().Effects {
		differences = append(differences, fmt.Sprintf("%s: %v, damage %v", e.Kind(), e.Parts[0].Place, e.Damage))
	}
	time.Sleep(time.Minute) // for the timers of the application
	return differences
}

func TestVerdicts(t *testing.T) {
	for name, c := range map[string]struct {
		handle        handler
		isOtherClient bool
		want          string
		wantError     int
	}{
		"check, then act":  {handle: payChecked(payBlindly), want: "done twice: payments, damage [payments]"},
		"lost update":      {handle: sell, want: "acknowledged, but incomplete: stock.value, damage [stock.value]"},
		"duplicate number": {handle: publish, want: "stored with a duplicate value: posts.value, damage [posts.value]"},
		"refused too late": {handle: payChecked(sellFirstAndAsk), want: "half done: stock.value, damage [stock.value]"},
		"two winners": {
			handle: payOrFail(200, ""), isOtherClient: true, want: "acknowledged despite a conflict: invoices, damage [invoices payments]",
		},
		"one request, acknowledged twice": {handle: payOrFail(200, ""), want: "acknowledged despite a conflict: invoices, damage []"},
		"refusal with a row":              {handle: payOrFail(409, "posts"), want: "half done: posts, damage []"},
		"server error":                    {handle: payOrFail(500, ""), wantError: 500},
		"clean refusal":                   {handle: payOrFail(409, ""), isOtherClient: true},
		"already running":                 {handle: skipIfRunning},
		"lock":                            {handle: locked(payChecked(payBlindly))},
		"locked update":                   {handle: locked(sell), isOtherClient: true},
		"repair in time":                  {handle: payChecked(payAndRefund)},
		"changes that vary":               {handle: sometimesTwice()},
		"work that ends":                  {handle: besideABacklog()},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newApp(c.handle)
				got := run(t, a, c.isOtherClient)
				if c.want == "" && len(got) > 0 || c.want != "" && !slices.Equal(got, []string{c.want}) {
					t.Errorf("the differences are %q, want %q", got, c.want)
				}
				status := 0
				if len(a.races.Errors) > 0 {
					status = a.races.Errors[0].ServerError()
				}
				if status != c.wantError || len(a.races.Errors) > 1 {
					t.Errorf("the errors are %+v", a.races.Errors)
				}
			})
		})
	}
}

func TestWritesAfterAReadAreHeldFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newApp(locked(func(a *app, invoice int) int {
			a.insert("audit_log", 1)
			a.get("posts", 0)
			a.get("invoices", invoice)
			a.insert("payments", 7)
			a.set("invoices", invoice, 1)
			return 200
		}))
		run(t, a, false)
		if want := []string{"INSERT INTO payments", "INSERT INTO audit_log", "UPDATE invoices", "SELECT FROM posts"}; !slices.Equal(a.held, want) {
			t.Errorf("the holds are %q, want %q", a.held, want)
		}
	})
}

func TestBrokenInvariantEndsTheRoundAtItsHold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newApp(payChecked(payBlindly))
		a.isWrong = func(a *app) bool { return len(a.tables["payments"]) > len(a.tables["invoices"]) }
		if got := run(t, a, false); len(got) > 0 || len(a.held) != 1 || a.races.Last.Request != "web → db: INSERT INTO payments" {
			t.Errorf("differences %q after the holds %q, the last one at %q", got, a.held, a.races.Last.Request)
		}
	})
}

func TestLateRoundGetsOnlyItsFirstHold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newApp(payChecked(payBlindly))
		a.isOver = true
		got := run(t, a, false)
		if want := []string{"done twice: payments, damage []"}; !slices.Equal(got, want) { // it has had no time for a repair
			t.Errorf("the differences are %q, want %q", got, want)
		}
		if held := slices.Compact(a.held); !slices.Equal(held, []string{"INSERT INTO payments"}) {
			t.Errorf("the holds are %q", held)
		}
	})
}

func TestUserWhomASerialOrderBlocksIsReplacedAfterEachRace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newApp(locked(func(a *app, item int) int {
			if !a.claim(item) {
				a.isLoserBlocked = true
				return 409
			}
			return 200
		}))
		if got := run(t, a, true); len(got) > 0 || len(a.held) == 0 || a.isLoserBlocked {
			t.Errorf("differences %q after the holds %q; a user is left blocked: %v", got, a.held, a.isLoserBlocked)
		}
	})
}
