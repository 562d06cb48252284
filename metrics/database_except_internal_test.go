package metrics

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics/history"
)

func TestFaultAtAWriteThatWasNotComparedIsNoPass(t *testing.T) {
	large := []history.LeftOut{{Place: history.Place{Table: "shop.addresses"}, IsLarge: true}}
	varying := []history.LeftOut{{Place: history.Place{Table: "addresses"}}}
	const write = "COMMIT after INSERT INTO addresses"
	for name, c := range map[string]struct {
		database history.Database
		request  string
		want     Verdict
	}{
		"a large table":        {history.Database{LeftOut: large}, write, Inconclusive},
		"a read of it":         {history.Database{LeftOut: large}, "SELECT FROM addresses FOR UPDATE", Pass},
		"another table":        {history.Database{LeftOut: large}, "UPDATE users", Pass},
		"a table that varies":  {history.Database{LeftOut: varying}, write, Pass},
		"no table can be read": {history.Database{Problem: "too large"}, write, Inconclusive},
		"it is excepted":       {history.Database{Problem: "too large", Except: []string{"public.addr*"}}, write, Pass},
	} {
		c.database.IsJudged = true
		h := &history.History{Database: &c.database, FaultWindows: []history.FaultWindow{{Requests: []history.RequestHit{{Name: c.request}}}}}
		var counter databaseCounter
		counter.add(Record{Database: databaseComparisonOf(h, 1)})
		s := Summary{Verdict: Pass}
		counter.summarize(&s)
		if s.Verdict != c.want || c.want == Inconclusive && !strings.HasSuffix(s.Reasons[0], "addresses, which could not be compared: too large") {
			t.Errorf("%s: got %v because of %q, want %v", name, s.Verdict, s.Reasons, c.want)
		}
	}
}

func TestAcceptingLineKeepsTheExceptionsAndTheMode(t *testing.T) {
	places := []history.Place{{Table: "accounts", Column: "balance"}, {Table: "odd*, name"}}
	s := Summary{
		Failures: []Failure{{Signature: "done twice: deposit"}},
		Database: &DatabaseComparison{
			Except:      []string{"log_*"},
			Differences: []DatabaseDifference{{Kind: history.DoneTwice, Operation: "deposit", Tables: places, Damage: places}},
		},
	}
	const list = `all_or_nothing: {except: ["log_*", accounts.balance, "odd\\*, name"]`
	for isGuaranteed, want := range map[bool]string{false: list + ", strict: false}", true: list + "}"} {
		s.Database.IsGuaranteed = isGuaranteed
		if got := s.AcceptingLines(); !slices.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	s.Failures[0].Known = true
	if got := s.AcceptingLines(); got != nil {
		t.Errorf("a known failure has the lines %q", got)
	}
}
