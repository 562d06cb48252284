package check_test

import (
	"testing"

	"chaosctl/metrics/history"
)

func TestProviderDuplicates(t *testing.T) {
	with := func(repeats ...history.Repeat) func(*history.History) {
		return func(h *history.History) {
			h.Expectations.Family = history.Applications
			h.Providers = &history.Providers{Compared: 1, Repeats: repeats}
		}
	}
	mail := history.Repeat{Kind: history.RepeatedMessage}
	checkCases(t, "provider_duplicates", map[string]testCase{
		"once":            {change: with(), want: passes()},
		"a second mail":   {change: with(mail, history.Repeat{Kind: history.RepeatedRequest}), want: passes()},
		"a second charge": {change: with(mail, history.Repeat{Kind: history.RepeatedObject, Found: 2, Usual: 1}), want: fails()},
	})
}
