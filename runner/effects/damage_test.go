package effects_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// depositWith raises the balance once, and adds a row to a table: so many under the fault. The row may have the amount.
func depositWith(table string, rows int, hasAmount bool) script {
	return func(s *shop, r request) int {
		s.raise(r.amount)
		count, amount := 1, 0
		if r.isHit {
			count = rows
		}
		if hasAmount {
			amount = r.amount
		}
		for i := range count {
			s.put(table, fmt.Sprint(r.key, "/", i), amount)
		}
		return 200
	}
}

// failsAfter makes a first change, and fails before its order if it meets the fault.
func failsAfter(first func(s *shop, r request)) script {
	return func(s *shop, r request) int {
		first(s, r)
		if r.isHit {
			return 503
		}
		s.put("orders", r.key, 0)
		return 200
	}
}

func addRow(table string, factor int) func(*shop, request) {
	return func(s *shop, r request) { s.put(table, fmt.Sprint(r.key, r.isHit), factor*r.amount) }
}

// reversedOrder takes its debit back if it meets the fault, and then responds with a status.
func reversedOrder(status int) script {
	return func(s *shop, r request) int {
		addRow("ledger", -1)(s, r)
		if r.isHit {
			s.put("ledger", r.key+" reversed", r.amount)
			return status
		}
		s.put("orders", r.key, 0)
		return 200
	}
}

// signUpWithSession refuses a retry, although only the session is missing.
func signUpWithSession(s *shop, r request) int {
	if s.has("users", r.key) {
		return 409
	}
	s.put("users", r.key, 0)
	if r.isHit {
		return 503
	}
	s.put("sessions", r.key, 0)
	return 200
}

// depositWithLog fails after its work. It has no key for idempotency, so a retry deposits again.
func depositWithLog(s *shop, r request) int {
	s.raise(r.amount)
	if r.isHit {
		return 503
	}
	s.put("log", r.key, 0)
	return 200
}

// leasedSignUp refuses a retry for three seconds, and then completes it.
func leasedSignUp() script {
	var leasedUntil time.Time
	return func(s *shop, r request) int {
		if s.has("users", r.key) && time.Now().Before(leasedUntil) {
			return 409
		}
		leasedUntil = time.Now().Add(3 * time.Second)
		return signUp(false)(s, r)
	}
}

// declinedOrder logs each attempt. It would also decline the order that meets the fault without that fault.
func declinedOrder() script {
	declined := 0
	return func(s *shop, r request) int {
		s.put("log", fmt.Sprint(len(s.operations)), 0)
		switch {
		case r.isHit:
			declined = r.amount
			return 503
		case r.amount == declined:
			return 402
		}
		s.put("orders", r.key, 0)
		return 200
	}
}

// numberedOrder ends with the number 2, and with another one under the fault.
func numberedOrder(number int) script {
	return func(s *shop, r request) int {
		s.put("orders", r.key, 2)
		if r.isHit {
			s.put("orders", r.key, number)
		}
		return 200
	}
}

// purchase charges a price that no factor explains, so many times under the fault. A delay above 0 refunds the surplus.
func purchase(times int, refundAfter time.Duration) script {
	return func(s *shop, r request) int {
		price := 30 + r.amount*r.amount
		s.raise(-price)
		if r.isHit {
			s.raise(-price * (times - 1))
		}
		if r.isHit && refundAfter > 0 {
			s.later(refundAfter, func() { s.raise(price) })
		}
		return 200
	}
}

// randomBonus is mostly 1. It happens to be 2 under the fault.
func randomBonus() script {
	return func(s *shop, r request) int {
		s.raise(1)
		if r.isHit || r.number%3 == 0 {
			s.raise(1)
		}
		return 200
	}
}

// countIn changes a counter by a step, and twice under the fault.
func countIn(table string, step int) script {
	return func(s *shop, r request) int {
		s.put("orders", r.key, 0)
		s.tables[table]["only"] += step
		if r.isHit {
			s.tables[table]["only"] += step
		}
		return 200
	}
}

// pointsAtLastOrder stores the number of its order in an older row. Under the fault, that row gets one more, and the order may too.
func pointsAtLastOrder(skipsNumber bool) script {
	return func(s *shop, r request) int {
		number := s.tables["accounts"]["only"] + 1
		s.raise(1)
		if r.isHit {
			s.raise(1)
		}
		if r.isHit && skipsNumber {
			number++
		}
		s.put("orders", r.key, number)
		return 200
	}
}

func TestDamageIsToldFromHarmlessDifferences(t *testing.T) {
	const listed = "listed"
	for name, c := range map[string]struct {
		script script
		reads  string
		want   string // the damage, or listed, or empty for no difference
	}{
		"an amount twice":                {script: deposit(2, 200), want: "[accounts.amount]"},
		"a price twice":                  {script: purchase(2, 0), want: "[accounts.amount]"},
		"a price once":                   {script: purchase(1, 0)},
		"a price that is refunded":       {script: purchase(2, 3*time.Second)},
		"a random amount":                {script: randomBonus()},
		"a payment event twice":          {script: depositWith("payment_events", 2, false), want: "[payment_events]"},
		"a stock in sessions":            {script: countIn("sessions", -1), want: "[sessions.amount]"},
		"a position skips an id":         {script: pointsAtLastOrder(true)},
		"a counter passes the ids":       {script: pointsAtLastOrder(false), want: "[accounts.amount]"},
		"a rate limit counts twice":      {script: countIn("rate_limits", 1), want: listed},
		"a job is lost":                  {script: order(time.Hour), want: "[payments]"},
		"a log twice":                    {script: depositWith("log", 2, true), want: listed},
		"a log is missing":               {script: depositWith("log", 0, false), want: listed},
		"a log that is read":             {script: depositWith("log", 0, false), reads: "log", want: "[log]"},
		"a session that is read":         {script: depositWith("sessions", 2, false), reads: "sessions", want: listed},
		"a table that no read needs":     {script: depositWith("breadcrumbs", 0, false), reads: "accounts", want: listed},
		"a table without any reads":      {script: depositWith("breadcrumbs", 0, false), want: "[breadcrumbs]"},
		"a ledger that no read needs":    {script: depositWith("ledger", 2, true), reads: "accounts", want: "[ledger]"},
		"a retry is refused":             {script: signUp(true), want: "[addresses]"},
		"refused for a while":            {script: leasedSignUp()},
		"refused in any case":            {script: declinedOrder()},
		"refused, without a session":     {script: signUpWithSession, want: listed},
		"an error after all but the log": {script: depositWithLog, want: listed},
		"an older row stays changed":     {script: failsAfter(func(s *shop, r request) { s.raise(r.amount) }), want: "[accounts.amount]"},
		"an unused leftover":             {script: failsAfter(addRow("addresses", 0)), reads: "addresses", want: listed},
		"a leftover that counts":         {script: failsAfter(addRow("ledger", 1)), reads: "ledger", want: "[ledger]"},
		"a debit is reversed":            {script: reversedOrder(503), reads: "ledger"},
		"reversed, yet a success":        {script: reversedOrder(200), reads: "ledger", want: "[ledger]"},
		"a number stays lower":           {script: numberedOrder(1), want: "[orders.amount]"},
		"a number counts attempts":       {script: numberedOrder(3)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				result := observe(t, func() *shop {
					s := newShop(c.script)
					if c.reads != "" {
						s.reads = strings.Fields(c.reads)
					}
					return s
				}, nil)
				got := ""
				if failing := result.Failing(); len(failing) > 0 {
					got = fmt.Sprint(failing[0].Damage)
				} else if len(result.Effects) > 0 {
					got = listed
				}
				if got != c.want {
					t.Errorf("got %q, want %q: %+v", got, c.want, result)
				}
			})
		})
	}
}
