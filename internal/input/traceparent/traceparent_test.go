package traceparent_test

import (
	"testing"

	"chaosctl/internal/input/traceparent"
)

func TestFind(t *testing.T) {
	const id = "4bf92f3577b34da6a3ce929d0e0e4700"
	for text, want := range map[string]string{
		"Traceparent: 00-" + id + "-00f067aa0ba902b7-01\r\n":          id,
		"2000-01-01 /*traceparent='00-" + id + "-00f067aa0ba902b7'*/": id,
		"00-" + id + "-00f067aa":                                      "",
		"00-" + id + "-0000000000000000-01":                           "",
		"00-" + id + "0-0f067aa0ba902b7-01":                           "",
		"00-hunter2577b34da6a3ce929d0e0e4700-00f067aa0ba902b7-01":     "",
	} {
		if got := traceparent.Find(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
