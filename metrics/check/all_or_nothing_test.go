package check_test

import (
	"testing"

	"chaosctl/metrics/history"
)

func TestAllOrNothing(t *testing.T) {
	signUp := func(isAcknowledged bool, users, addresses history.PartState, leftOut ...history.LeftOut) func(*history.History) {
		parts := []history.Part{
			{Place: history.Place{Table: "users"}, State: users},
			{Place: history.Place{Table: "addresses"}, State: addresses},
		}
		effect := history.Effect{Operation: "signup", IsAcknowledged: isAcknowledged, Parts: parts}
		return func(h *history.History) {
			h.Expectations.Family = history.Applications
			h.Database = &history.Database{IsGuaranteed: true, Compared: 1, Effects: []history.Effect{effect}, LeftOut: leftOut}
		}
	}
	addresses := history.Place{Table: "addresses"}
	byDefault := func(damage []history.Place, leftOut ...history.LeftOut) func(*history.History) {
		return func(h *history.History) {
			signUp(true, history.PartTwice, history.PartMissing, leftOut...)(h)
			h.Database.IsGuaranteed = false
			h.Database.IsJudged = true
			h.Database.Effects[0].Damage = damage
		}
	}
	const done, missing = history.PartDone, history.PartMissing
	checkCases(t, "all_or_nothing", map[string]testCase{
		"all after an error":     {change: signUp(false, done, done), want: passes()},
		"nothing after an error": {change: signUp(false, missing, missing), want: passes()},
		"half after an error":    {change: signUp(false, done, missing), want: fails()},
		"nothing after success":  {change: signUp(true, missing, missing), want: fails()},
		"twice":                  {change: signUp(true, history.PartTwice, done), want: fails()},
		"damage":                 {change: byDefault([]history.Place{addresses}), want: fails()},
		"no damage":              {change: byDefault(nil), want: passes()},
		"damage that varies":     {change: byDefault([]history.Place{addresses}, history.LeftOut{Place: addresses}), want: passes()},
		"a table that varies":    {change: signUp(true, done, missing, history.LeftOut{Place: addresses}), want: passes()},
		"it varies for another":  {change: signUp(true, done, missing, history.LeftOut{Place: addresses, Operation: "move"}), want: fails()},
	})
}
