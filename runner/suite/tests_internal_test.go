package suite

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics/history"
)

func TestNamesAndAssertionsOfRunners(t *testing.T) {
	for _, test := range []struct{ output, name, assertion string }{
		{
			"___ test_a ___\nE   assert 1 == 2\n___ test_pay ___\n>  assert paid\nE   assert 2 == 1\n=== summary ===\n" +
				"FAILED tests/test_shop.py::test_a - assert 1...\nFAILED tests/test_shop.py::test_pay - assert 2...",
			"tests/test_shop.py::test_pay", "assert 2 == 1",
		},
		{"FAIL: test_pay (shop.Pay.test_pay)\nTraceback\nAssertionError: 409 != 201\nFAILED (failures=1)", "test_pay (shop.Pay.test_pay)", "AssertionError: 409 != 201"},
		{"--- FAIL: TestPay (0.10s)\n    api_test.go:12: got 2 charges\nFAIL", "TestPay", "api_test.go:12: got 2 charges"},
		{"  ● shop › pays\n\n    expect(received).toBe(expected)\n", "shop › pays", "expect(received).toBe(expected)"},
		{"  1.  AssertionError   Response has an article   \n   expected false to be truthy", "Response has an article", "expected false to be truthy"},
		{"curl: (22) The requested URL returned error: 500", unnamed, "curl: (22) The requested URL returned error: 500"},
	} {
		var tests Tests
		tests.Add(history.DriverRun{Detail: test.output})
		if got := tests.Describe(test.name); !slices.Contains(tests.Failed, test.name) || got.Assertion != test.assertion {
			t.Errorf("%q: got %q with %q", test.output, tests.Failed, got.Assertion)
		}
	}
}

func TestSilentCommandIsQuotedByItsStatus(t *testing.T) {
	var tests Tests
	tests.Add(history.DriverRun{Passed: true})
	if text := describeBroken(tests); text != "" {
		t.Errorf("after a pass: %s", text)
	}
	tests.Add(history.DriverRun{Error: "exit status 7"})
	if text := describeBroken(tests); !strings.HasSuffix(text, "exit status 7") {
		t.Errorf("got %s", text)
	}
}

func TestDrawnNamesLeaveTheRoute(t *testing.T) {
	n := names{}
	n.learn([]byte(`{"user": {"username": "harriet", "bio": "follow", "name": "profiles"}}`))
	if got := n.mask("POST /profiles/harriet/follow"); got != "POST /profiles/*/follow" {
		t.Errorf("got %s", got)
	}
}
