//go:build integration

package member

import (
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestContinues(t *testing.T) {
	t.Parallel()
	primary := []reign{{1, 100}, {3, 200}}
	for name, test := range map[string]struct {
		reigns []reign
		end    position
		want   bool
	}{
		"new":                                {nil, 100, true},
		"standby that lags":                  {[]reign{{1, 100}}, 150, true},
		"former primary that lost nothing":   {[]reign{{1, 100}}, 200, true},
		"former primary with records alone":  {[]reign{{1, 100}}, 201, false},
		"primary of a term that nobody knew": {[]reign{{1, 100}, {2, 200}}, 210, false},
		"elected but without a record":       {[]reign{{1, 100}, {2, 200}}, 200, true},
		"present standby":                    {primary, 250, true},
	} {
		if got := continues(primary, test.reigns, test.end); got != test.want {
			t.Errorf("%s: %v, want %v", name, got, test.want)
		}
	}
}

func TestIsBehind(t *testing.T) {
	t.Parallel()
	later := []reign{{1, 100}, {2, 200}}
	for name, test := range map[string]struct {
		a    []reign
		aEnd position
		want bool
	}{
		"the longer log of an earlier term": {[]reign{{1, 100}}, 900, true},
		"the shorter log of the same term":  {later, 250, true},
		"the same log":                      {later, 300, false},
		"the longer log":                    {later, 301, false},
	} {
		if got := isBehind(test.a, test.aEnd, later, 300); got != test.want {
			t.Errorf("%s: %v, want %v", name, got, test.want)
		}
	}
}
